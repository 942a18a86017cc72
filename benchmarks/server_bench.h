// `tinykv-bench server` compares the cost of our rpcs with that of an empty one.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"

namespace tinykv::bench {

struct ServerBenchOptions {
  uint32_t in_flight = 64;
  uint32_t rounds = 5;
  uint32_t seconds_per_workload = 2;
  uint32_t keys = 100000;
  uint32_t value_bytes = 100;
  uint32_t connections = 4;
  std::string json_file;  // none if empty
};

// Starts `tinykv-bench serve` as a child process: stage 1 without syncs, with an Echo service on
// the same gRPC server. Loads `keys` keys. Each round then measures echo, raw-get and raw-put in
// turn, so that changes of the machine's speed affect all three equally. Prints a table.
// Errors: the child does not start, or a call has failed.
absl::Status RunServerBench(const ServerBenchOptions& options);

// Runs the server in the child process until it is stopped. Returns the exit status.
int ServeForBench(int argc, char** argv);

}  // namespace tinykv::bench
