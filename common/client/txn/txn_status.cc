#include "common/client/txn/txn_status.h"

#include "absl/strings/cord.h"
#include "common/base/status.h"

namespace tinykv {
namespace {

constexpr char kUnknownOutcome[] = "type.tinykv/unknown-outcome";
constexpr char kConflictKey[] = "type.tinykv/conflict-key";
constexpr char kOvertaken[] = "type.tinykv/overtaken";
constexpr char kDeadlock[] = "type.tinykv/deadlock";

}  // namespace

bool MayHaveCommitted(const absl::Status& status) {
  return status.GetPayload(kUnknownOutcome).has_value();
}

absl::Status OutcomeUnknown(const absl::Status& reason) {
  absl::Status status =
      DeadlineExceeded("it is unknown whether the transaction was committed: ", MessageOf(reason));
  status.SetPayload(kUnknownOutcome, absl::Cord());
  return status;
}

absl::Status Conflict(std::string_view key, std::string_view message) {
  absl::Status status = MakeStatus(absl::StatusCode::kAborted, message);
  status.SetPayload(kConflictKey, absl::Cord(std::string(key)));
  return status;
}

absl::Status Deadlock(std::string_view key, std::string_view message) {
  absl::Status status = Conflict(key, message);
  status.SetPayload(kDeadlock, absl::Cord());
  return status;
}

bool IsDeadlock(const absl::Status& status) { return status.GetPayload(kDeadlock).has_value(); }

bool IsOvertaken(const absl::Status& status) { return status.GetPayload(kOvertaken).has_value(); }

std::string ConflictKeyOf(const absl::Status& status) {
  const auto key = status.GetPayload(kConflictKey);
  return key ? std::string(*key) : "";
}

absl::Status StatusOf(const kvrpcpb::KeyError& error) {
  if (error.has_locked()) {
    return Unavailable("key ", Quote(error.locked().key()), " is locked by transaction ",
                       error.locked().lock_version());
  }
  if (error.has_conflict()) {
    const kvrpcpb::WriteConflict& conflict = error.conflict();
    if (conflict.conflict_ts() == conflict.start_ts()) {
      return Conflict(
          conflict.key(),
          Concat("transaction ", conflict.start_ts(), " was rolled back at key ",
                 Quote(conflict.key()), "; another one may hold its lock (see tinykv-ctl locks)"));
    }
    const bool is_lock = conflict.is_only_locked();
    absl::Status status = Conflict(
        conflict.key(),
        Concat("key ", Quote(conflict.key()), is_lock ? " was locked at " : " was changed at ",
               conflict.conflict_ts(), ", after transaction ", conflict.start_ts(), " had begun",
               is_lock ? "; locks exclude each other" : ""));
    status.SetPayload(kOvertaken, absl::Cord());
    return status;
  }
  if (!error.retryable().empty()) return MakeStatus(absl::StatusCode::kAborted, error.retryable());
  return RefusalStatus(error.refusal(), error.abort());
}

}  // namespace tinykv
