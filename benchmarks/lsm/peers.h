// These functions open the engines that ours is compared with. `library` is the file of the shared
// library.
#pragma once

#include <memory>
#include <string>

#include "benchmarks/lsm/engine.h"

namespace tinykv::bench {

std::unique_ptr<Engine> OpenRocksDb(const std::string& library, const std::string& folder,
                                    size_t column_families);

std::unique_ptr<Engine> OpenLevelDb(const std::string& library, const std::string& folder);

}  // namespace tinykv::bench
