// These functions check a cluster against the performance targets.
#pragma once

#include <string>
#include <vector>

#include "benchmarks/report.h"

namespace tinykv::bench {

// Returns one line for each target relative to etcd or to stage 2, which says whether `rows` meet
// it. Skips targets whose workloads were not measured with both systems.
std::string ToBars(const std::vector<Row>& rows);

// Returns one line for each target of `tinykv-bench regions`. Skips workloads that are not in
// `rows`.
std::string ToRegionBars(const std::vector<Row>& rows);

// Returns one line for each target of `tinykv-bench txn`. Skips workloads that are not in `rows`.
std::string ToTxnBars(const std::vector<Row>& rows);

}  // namespace tinykv::bench
