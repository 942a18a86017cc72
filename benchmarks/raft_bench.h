// `tinykv-bench raft` measures the cost of the Raft core itself, without disk, network and threads.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"

namespace tinykv::bench {

struct RaftBenchOptions {
  uint32_t rounds = 5;
  uint32_t seconds_per_workload = 1;
  uint32_t value_bytes = 100;
  std::string json_file;  // none if empty
};

// Replicates batches of proposals among three cores in memory, one batch after the other. Each
// batch is proposed, sent, written (without a disk, so this costs nothing), acknowledged,
// committed, and applied by all members. In the same rounds, the baseline "plain-logs" copies the
// same entries into three plain logs, without consensus. The baseline is the best possible result,
// and the ratio shows how close the core comes to it.
//
// The result also contains, for each entry, how many bytes of data and of entry records (term,
// index, and the address of the data) are copied.
absl::Status RunRaftBench(const RaftBenchOptions& options);

}  // namespace tinykv::bench
