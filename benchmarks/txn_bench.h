// `tinykv-bench txn` compares transactions with raw puts and gets, and with the transactions of
// etcd and PostgreSQL. The command that starts all servers and passes their addresses is
// `./tinykv bench txn`.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"

namespace tinykv::bench {

struct TxnBenchOptions {
  uint32_t rounds = 3;
  uint32_t seconds_per_workload = 1;
  uint32_t transactions = 1000000;   // before the scans of the workload "history"
  std::vector<std::string> only;     // workloads; all if empty
  std::vector<std::string> against;  // other systems: etcd and postgres
  // Each element describes a system, as FindServers() expects it:
  //   tinykv     three stores of stage 4
  //   one-store  a standalone server of stage 4
  //   raw        three stores of stage 3, for raw puts and gets
  //   etcd       three servers
  //   postgres   one server without tables; its address is the folder of its socket
  std::vector<std::string> subjects;
  std::string pgbench;      // the path of pgbench
  std::string folder;       // for temporary files
  std::string json_file;    // none if empty
  bool only_check = false;  // Check the flags and exit.
};

// Returns the names of all workloads.
std::vector<std::string> TxnWorkloads();

// Loads all systems, and measures one workload after the other. Each round measures all systems in
// turn. Prints a table, and whether the performance targets are met.
// Errors: a subject is missing, or a call has failed (after the table is printed).
absl::Status RunTxnBench(const TxnBenchOptions& options);

}  // namespace tinykv::bench
