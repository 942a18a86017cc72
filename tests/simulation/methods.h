// The usual seeds must call each method that the servers register, with success. This file has the
// exceptions.
#pragma once

#include <string>
#include <vector>

namespace tinykv::simulation {

// Returns the paths of TiKV's calls that stores always refuse.
std::vector<std::string> RefusedMethods();

// Returns those of `paths` that have no reason to be missing.
std::vector<std::string> WithoutExcused(std::vector<std::string> paths);

}  // namespace tinykv::simulation
