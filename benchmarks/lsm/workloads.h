// Groups() lists the workloads of `./tinykv bench lsm`. Each one prepares the data that it needs,
// and reports its results to the Run. It checks what it reads; a wrong result ends the process.
#pragma once

#include <string>
#include <vector>

#include "benchmarks/lsm/run.h"

namespace tinykv::bench {

// Group is a list of workloads that run one after the other in one process.
struct Group {
  std::string name;
  std::vector<Workload> workloads;
};

// Returns the groups for data of normal or large size.
std::vector<Group> Groups(bool is_large);

}  // namespace tinykv::bench
