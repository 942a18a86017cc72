// JepsenWriter writes a history in Jepsen's format, so that checkers of other projects can read it.
//
// Each line is one event: the call of an operation, or its outcome. The order of the lines is the
// order in time. docs/reference/histories.md describes the fields.
// Invariant: a process runs one operation at a time, and none after an unknown outcome.
//
// Thread-safety: safe.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <ostream>
#include <set>
#include <string>

#include "common/base/mutex.h"

namespace tinykv::check {

class JepsenWriter {
 public:
  enum class Outcome {
    kOk,
    kFailed,   // The operation has certainly had no effect.
    kUnknown,  // The operation may take effect at any time after its call, or never.
  };

  // Call is an operation that has begun.
  struct Call {
    uint64_t process = 0;
    std::string function = {};
    nlohmann::json value = {};
  };

  // `out` must outlive the writer. Each line is flushed, so a killed program loses no event.
  explicit JepsenWriter(std::ostream& out) : out_(out) {}

  // Writes the call of an operation. REQUIRES: its first request has not been sent yet.
  Call Begin(std::string function, nlohmann::json value);

  // Writes the outcome. The caller puts the results of reads into `call.value` first.
  void End(const Call& call, Outcome outcome);

 private:
  void Write(const char* type, const Call& call) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  Mutex mutex_;
  std::ostream& out_ ABSL_GUARDED_BY(mutex_);
  uint64_t events_ ABSL_GUARDED_BY(mutex_) = 0;
  uint64_t processes_ ABSL_GUARDED_BY(mutex_) = 0;
  std::set<uint64_t> idle_processes_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace tinykv::check
