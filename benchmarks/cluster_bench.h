// `tinykv-bench cluster` compares three stores of stage 2 with other systems. The command that
// starts all servers and passes their addresses is `./tinykv bench cluster`.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"

namespace tinykv::bench {

struct ClusterBenchOptions {
  uint32_t rounds = 3;
  uint32_t seconds_per_workload = 5;
  uint32_t warm_up_seconds = 1;  // before each measurement
  uint32_t keys = 100000;
  uint32_t connections = 4;
  std::vector<std::string> only;     // workloads; all if empty
  std::vector<std::string> against;  // other systems: etcd, stage3, and tls for stores with TLS
  std::string earlier;               // the program of the system "earlier"; none if empty
  // Each element describes a system as "NAME,HOST:PORT,PID,PID…": the address of its leader, and
  // the processes of its servers. The system "echo" is one server that answers empty calls.
  std::vector<std::string> subjects;
  std::string certificates;  // the folder with the files of the client for tls
  std::string json_file;     // none if empty
  bool only_check = false;   // Check the flags and exit.
};

// Returns the names of all workloads.
std::vector<std::string> ClusterWorkloads();

// Loads `keys` keys into each cluster, and measures one workload after the other. Each round
// measures echo, the other systems and tinykv in turn, so that changes of the machine's speed
// affect all of them equally.
//
// Prints a table, and whether the performance targets are met. Each row compares the rate with that
// of echo for the same number of calls in flight, and shows the resources that all servers of the
// system have used. Rows of tinykv also show the ratio to etcd, and those of our other stores to
// tinykv. Errors: a subject is missing, or a call has failed (after the table is printed).
absl::Status RunClusterBench(const ClusterBenchOptions& options);

}  // namespace tinykv::bench
