// OpenTinyKv() opens our own storage engine for a benchmark.
#pragma once

#include <memory>
#include <string>

#include "benchmarks/lsm/engine.h"

namespace tinykv::bench {

std::unique_ptr<Engine> OpenTinyKv(const std::string& folder, size_t column_families);

}  // namespace tinykv::bench
