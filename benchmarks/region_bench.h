// `tinykv-bench regions` measures puts to many regions, and puts while regions change. The command
// that starts the stores and passes their addresses is `./tinykv bench regions`.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"

namespace tinykv::bench {

struct RegionBenchOptions {
  // Rounds of puts to many regions and to one. With few, a flush of an engine decides the result.
  uint32_t rounds = 30;
  uint32_t seconds_per_workload = 3;
  uint32_t changes = 10;          // splits, and as many transfers of the leader
  uint32_t moves = 4;             // of a region to another store
  std::vector<std::string> only;  // workloads; all if empty
  std::string addresses;          // of the stores, separated by commas
  std::string json_file;          // none if empty
  bool only_check = false;        // Check the flags and exit.
};

// Returns the names of all workloads.
std::vector<std::string> RegionWorkloads();

// Measures one workload after the other, prints a table, and shows whether the goals are met.
//
//   put       64 regions, compared with one region
//   split     puts to the halves of a region that is split meanwhile
//   transfer  puts to a region that gets another leader
//   move      puts to other regions while a region of 96 MiB moves to another store
//
// The last three are compared with the same puts without a change ("quiet").
// REQUIRES: the cluster is new, and has one store more than its region has peers.
// Errors: those of RegionCluster. Failed puts are counted in the table.
absl::Status RunRegionBench(const RegionBenchOptions& options);

}  // namespace tinykv::bench
