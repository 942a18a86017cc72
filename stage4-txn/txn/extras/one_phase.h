// One-phase commit: if all keys of a transaction are in one region, its prewrite can commit them at
// once. This saves a request and an entry in the Raft log.
//
// The store requests the commit timestamp itself, after it has checked the keys. Until the write is
// done, the keys are PendingCommits, for which readers wait. So a reader with a later timestamp
// sees the new versions, as if it had found locks and waited for them.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <asio/awaitable.hpp>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/storage/storage.h"
#include "proto/kvrpcpb.pb.h"
#include "stage4-txn/mvcc/mvcc_reader.h"
#include "stage4-txn/txn/extras/committed.h"
#include "stage4-txn/txn/extras/pending_commits.h"
#include "stage4-txn/txn/extras/serializable_extension.h"

namespace tinykv::txn {

// TimestampSource returns a new timestamp of the scheduler. If there is none soon, it returns an
// error, because readers wait meanwhile.
using TimestampSource = std::function<asio::awaitable<absl::StatusOr<uint64_t>>()>;

// OnePhaseCommit is the step of a prewrite that turns its locks into committed versions. If there
// is no timestamp, the locks stay, and the client continues with the second phase.
//
// Thread-safety: none.
class OnePhaseCommit {
 public:
  // Plan may change until the write.
  struct Plan {
    bool may_commit = true;
    bool must_commit = false;  // Without a timestamp, nothing is written.
    // If the timestamp is outside of these bounds, the locks are written.
    uint64_t commit_min = 0;
    uint64_t commit_max = kAfterAllCommits;
    std::vector<std::string> replaced_locks = {};  // the storage keys of pessimistic locks
    SerializableExtension* reads = nullptr;  // checks the reads of the request, unless it is null
  };

  // All references must outlive this object. `new_timestamp` may be null.
  OnePhaseCommit(const kvrpcpb::PrewriteRequest& request, PendingCommits& commits,
                 const TimestampSource& new_timestamp)
      : commits_(commits), new_timestamp_(new_timestamp), request_(request) {}

  Plan& plan() { return plan_; }

  // Finds out whether an earlier copy of the request has committed the keys. `locks` is what this
  // request wants to write. The result counts only if the prewrite has succeeded at all its keys.
  absl::Status CheckEarlier(const MvccReader& reader, const WriteSet& locks);

  // Returns whether `locks` are those of all keys of the transaction, and may become versions.
  bool IsPossible(const WriteSet& locks) const;
  // Gets a commit timestamp, replaces the locks in `writes` by versions, and returns the timestamp.
  // Returns 0 if the locks stay. The caller must keep `pending` until it has written `writes`.
  // REQUIRES: IsPossible(); the keys are latched.
  asio::awaitable<absl::StatusOr<uint64_t>> ReplaceLocks(
      const kvrpcpb::Context& context, WriteSet& writes,
      std::optional<PendingCommits::Entry>& pending);

  // Returns the timestamp at which an earlier copy of the request has committed, or 0.
  uint64_t earlier_commit() const { return earlier_commit_; }
  // Returns the conflict at a key that was read, if there is one. Nothing may be written then.
  const std::optional<kvrpcpb::KeyError>& read_conflict() const { return read_conflict_; }

 private:
  uint32_t key_count() const {
    return plan_.reads != nullptr ? request_.reads().key_count() : request_.key_count();
  }

  PendingCommits& commits_;
  const TimestampSource& new_timestamp_;
  const kvrpcpb::PrewriteRequest& request_;
  Plan plan_;
  uint64_t earlier_commit_ = 0;
  std::optional<kvrpcpb::KeyError> read_conflict_;
};

}  // namespace tinykv::txn
