// WatchedFile is a file in memory that knows which bytes are synced. Any append or sync may fail.
//
// Thread-safety: none.
#pragma once

#include <string>
#include <string_view>

#include "common/env/file_system.h"
#include "graders/track-engine/script.h"

namespace tinykv::lsm::track {

struct WatchedFile final : WritableFile {
  // In half of the runs, some of the first `expected_calls` calls fail.
  WatchedFile(Random& random, uint64_t expected_calls)
      : faults(random.OneIn(2) ? random.Next() : 0, expected_calls), error(DrawError(random)) {}

  absl::Status Append(std::string_view data) override {
    if (Fails()) return error;
    synced_before_append = synced_bytes;
    content.append(data);
    return absl::OkStatus();
  }
  absl::Status Sync() override {
    if (Fails()) return error;
    if (!is_temporary) synced_bytes = content.size();
    return absl::OkStatus();
  }
  void MakeTemporary() override { is_temporary = true; }
  absl::Status Close() override { return absl::OkStatus(); }

  // Checks the result of a call that has used the file. After a failure of the file, it must be
  // that error, and the same as in all calls since then. Counts the work "reported errors".
  Result CheckStatus(const absl::Status& status, std::string_view call) {
    if (!has_failed) return ExpectOk(status, call);
    TKV_RETURN_IF_FOUND(
        ExpectError(status, error.code(), Concat("at ", call, ", the file has failed")));
    reported.Update(status);
    if (status != reported) {
      return Wrong(Concat(call, " must return the first error again, not ", status.ToString()));
    }
    CountWork("reported errors");
    if (!was_used_after_failure) return {};
    return Wrong("after an error, the content of the file is unknown, so it must be left alone");
  }

  bool Fails() {
    ++calls;
    was_used_after_failure = has_failed;
    const bool fails = faults.HitsNext();
    has_failed |= fails;
    return fails;
  }

  CallFaults faults;
  const absl::Status error;
  std::string content;
  size_t synced_bytes = 0;
  size_t synced_before_append = 0;  // at the last one
  uint64_t calls = 0;
  bool is_temporary = false;
  bool has_failed = false;
  bool was_used_after_failure = false;
  absl::Status reported;
};

}  // namespace tinykv::lsm::track
