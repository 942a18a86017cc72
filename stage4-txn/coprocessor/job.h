// Job is a request to the coprocessor that is being processed. It works in small steps, so that
// other requests can run in between.
//
// Thread-safety: none.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "common/storage/storage.h"
#include "proto/coprocessor.pb.h"

namespace tinykv::sql {

class Job {
 public:
  virtual ~Job() = default;

  // Processes the next rows. Returns false when the result is complete. Errors: those of the
  // storage; those of expressions (EvaluationCodeOf()); kResourceExhausted; any, if lock() is set.
  virtual absl::StatusOr<bool> Step() = 0;

  // Returns the encoded result. REQUIRES: Step() has returned false.
  virtual std::string Take() = 0;

  // Returns the lock that has stopped the job, if there is one.
  virtual std::optional<kvrpcpb::LockInfo> lock() const { return std::nullopt; }
};

// These functions create a job. The arguments must outlive it. Errors: kInvalidArgument, naming
// what the coprocessor does not support.

// Runs a query (tipb::DAGRequest).
absl::StatusOr<std::unique_ptr<Job>> MakeQuery(StorageReader& reader,
                                               const coprocessor::Request& request);
// Computes statistics, with which the SQL layer chooses its plans (tipb::AnalyzeReq). Histograms
// are exact. There are no sketches, because the SQL layer can do without them.
absl::StatusOr<std::unique_ptr<Job>> MakeAnalysis(StorageReader& reader,
                                                  const coprocessor::Request& request);

}  // namespace tinykv::sql
