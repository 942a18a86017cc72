// A CommitRecord is what happened when a Committer ran on a FaultyCluster. The functions here
// compare it with the promises of committer.h.
#pragma once

#include <cstdint>
#include <vector>

#include "absl/status/statusor.h"
#include "common/client/txn/write_buffer.h"
#include "graders/task/finding.h"
#include "graders/txn/faulty_cluster.h"

namespace tinykv::grading {

struct CommitRecord {
  // At the time `seen`, the lock of the primary had been expired since `since`.
  struct Expiry {
    Duration since = {};
    Duration seen = {};
  };

  FaultyCluster& cluster;
  WriteBuffer writes = {};
  uint64_t start = 0;
  bool is_at_once = false;  // The call was CommitAtOnce().
  uint64_t other_locks = 0;
  Duration called = {};
  Duration returned = {};
  absl::StatusOr<uint64_t> result = absl::UnknownError("the call has not returned");
  std::vector<Expiry> expiries = {};
};

// Checks the content of all requests, and when they were sent (commit_requests.cc).
Result CheckCommitRequests(const CommitRecord& record);

// Checks the result at the time when the call returns (commit_results.cc).
Result CheckCommitResult(const CommitRecord& record);
// Checks the stores after the client has stopped, and all late requests have arrived.
Result CheckCommitEnd(const CommitRecord& record);

}  // namespace tinykv::grading
