// AsyncExtension is what TxnHandlers needs for async commit. database/txn/async_commit/ implements
// it, and async_commits.h there has the invariants. Without one, no async lock exists.
//
// Thread-safety: safe.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include <asio/awaitable.hpp>

#include "absl/status/statusor.h"
#include "common/storage/storage.h"
#include "stage4-txn/mvcc/mvcc_reader.h"
#include "stage4-txn/txn/extras/one_phase.h"
#include "stage4-txn/txn/extras/pending_commits.h"
#include "stage4-txn/txn/extras/prewrite_rules.h"

namespace tinykv::txn {

// AsyncLocks is the step of a prewrite that makes its locks async, if that is possible.
//
// Thread-safety: none.
class AsyncLocks {
 public:
  virtual ~AsyncLocks() = default;

  // Finds out what earlier copies of the request have left at the keys that `locks` lack.
  virtual absl::Status CheckEarlier(const MvccReader& reader, const WriteSet& locks) = 0;
  // Gets a timestamp, makes the locks in `writes` async, and returns the timestamp. Returns 0 if
  // `writes` stay as they are. The caller must keep `pending` until it has written them.
  // REQUIRES: the keys are latched.
  virtual asio::awaitable<absl::StatusOr<uint64_t>> MakeAsync(
      WriteSet& writes, std::optional<PendingCommits::Entry>& pending) = 0;
  // Learns that the locks with this timestamp are written.
  virtual void NoteWritten(uint64_t timestamp) = 0;
  // Returns the min_commit_ts of the response. REQUIRES: the prewrite has succeeded at all keys.
  // Errors: kFailedPrecondition if it would be 0, and the client has no second phase.
  virtual absl::StatusOr<uint64_t> MinCommitTimestamp() const = 0;
};

class AsyncExtension {
 public:
  // All references must outlive the prewrite.
  struct PrewriteParts {
    const kvrpcpb::PrewriteRequest& request;
    const PrewriteRules& rules;
    PendingCommits& commits;
    const TimestampSource& new_timestamp;
  };

  virtual ~AsyncExtension() = default;

  // Returns null if the request gets ordinary locks.
  virtual asio::awaitable<absl::StatusOr<std::unique_ptr<AsyncLocks>>> BeginPrewrite(
      PrewriteParts parts) = 0;

  // Commits the async lock `primary` if all its secondaries have async locks, too. Otherwise, makes
  // sure that they never will. REQUIRES: the caller holds no latch.
  virtual asio::awaitable<absl::Status> CommitIfComplete(const kvrpcpb::Context& context,
                                                         const LockRecord& primary) = 0;

  // Ends the transaction `start` for its own client, which has not been told of a commit. Returns
  // its commit timestamp if a store has committed it before, and otherwise 0.
  virtual asio::awaitable<absl::StatusOr<uint64_t>> GiveUp(const std::string& primary,
                                                           uint64_t start) = 0;
};

}  // namespace tinykv::txn
