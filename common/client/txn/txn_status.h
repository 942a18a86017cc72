// These functions convert the errors of transactional requests into a Status, and mark the results
// of transactions whose outcome is unknown.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "common/client/refusal.h"
#include "proto/kvrpcpb.pb.h"

namespace tinykv {

// Returns whether a transaction may have been committed although it has returned this error. After
// all other errors, it has not written anything, and never will.
bool MayHaveCommitted(const absl::Status& status);

// Returns an error for which MayHaveCommitted() is true. Its code is kDeadlineExceeded. `reason` is
// the error of the last attempt to find out.
absl::Status OutcomeUnknown(const absl::Status& reason);

// Returns a kAborted error: another transaction has changed or locked `key`.
absl::Status Conflict(std::string_view key, std::string_view message);

// Returns a conflict for which IsDeadlock() is true.
absl::Status Deadlock(std::string_view key, std::string_view message);

// Returns whether a transaction was aborted because it and others were waiting for each other.
bool IsDeadlock(const absl::Status& status);

// Returns whether the reason for a conflict is a committed change, and not a lock.
bool IsOvertaken(const absl::Status& status);

// Returns the key of the conflict, or "" if it is unknown.
std::string ConflictKeyOf(const absl::Status& status);

// Returns the error of a request for a key: kUnavailable for `locked`, kAborted if the transaction
// may succeed with a new start timestamp, and otherwise kUnknown with its RefusalKind().
absl::Status StatusOf(const kvrpcpb::KeyError& error);

}  // namespace tinykv
