// This file lets a test find data in the source tree. The tree's path is not compiled in, so that
// all checkouts can share the test's object in a compiler cache. The test must link child_process.
#pragma once

#include <filesystem>
#include <fstream>
#include <string>

#include "graders/process/child_process.h"

namespace tinykv {

// Returns the full path of `name`, which is relative to the root of the source tree.
inline std::string SourcePath(const std::string& name) {
  std::ifstream file(ProgramPath("../source-root.txt"));
  std::string root;
  std::getline(file, root);
  return std::filesystem::path(root) / name;
}

}  // namespace tinykv
