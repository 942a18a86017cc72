// One-phase commit: if all keys of a transaction are in one region, its prewrite can commit them at
// once. This saves a request and an entry in the Raft log.
//
// The store requests the commit timestamp itself, after it has checked the keys. Until the write is
// done, the keys are PendingCommits, for which readers wait. So a reader with a later timestamp
// sees the new versions, as if it had found locks and waited for them.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include <asio/awaitable.hpp>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/storage/storage.h"
#include "proto/kvrpcpb.pb.h"
#include "stage4-txn/mvcc/mvcc_reader.h"
#include "stage4-txn/txn/extras/command_storage.h"
#include "stage4-txn/txn/extras/pending_commits.h"
#include "stage4-txn/txn/extras/serializable_extension.h"
#include "stage4-txn/txn/extras/write_edits.h"

namespace tinykv::txn {

// TimestampSource returns a new timestamp of the scheduler. If there is none soon, it returns an
// error, because readers wait meanwhile.
using TimestampSource = std::function<asio::awaitable<absl::StatusOr<uint64_t>>()>;

// OnePhaseStorage is the CommandStorage for one prewrite. If the prewrite has all keys of its
// transaction, this storage writes committed versions instead of locks.
//
// If there is no timestamp, the locks are written, and the client continues with the second phase.
//
// Thread-safety: none.
class OnePhaseStorage final : public CommandStorage {
 public:
  // Plan may change until the write.
  struct Plan {
    bool may_commit = true;
    bool must_commit = false;  // Without a timestamp, nothing is written.
    // If the timestamp is outside of these bounds, the locks are written.
    uint64_t commit_min = 0;
    uint64_t commit_max = kAfterAllCommits;
    std::vector<std::string> replaced_locks = {};  // the storage keys of pessimistic locks
    LockTags tags = {};                            // for locks that are written
    SerializableExtension* reads = nullptr;  // checks the reads of the request, unless it is null
  };

  // All arguments must outlive this object. `locks` and `new_timestamp` may be null.
  OnePhaseStorage(Storage& storage, LockExtension* locks, PendingCommits& commits,
                  const TimestampSource& new_timestamp, const kvrpcpb::PrewriteRequest& request)
      : CommandStorage(storage, locks, &reader_),
        commits_(commits),
        new_timestamp_(new_timestamp),
        request_(request) {}

  Plan& plan() { return plan_; }
  // Returns the last reader. REQUIRES: it is open.
  StorageReader& reader() { return *reader_; }

  // Finds out whether an earlier copy of the request has committed the keys. `locks` is what this
  // request wants to write. The result counts only if the prewrite has succeeded at all its keys.
  absl::Status CheckEarlier(const MvccReader& reader, const WriteSet& locks);

  // Returns the commit timestamp of the transaction, or 0 if the keys are locked.
  uint64_t commit_timestamp() const { return commit_timestamp_; }
  // Returns whether this copy of the request has committed the transaction.
  bool has_committed() const { return has_committed_; }
  // Returns the conflict at a key that was read, if there is one. Nothing was written then.
  const std::optional<kvrpcpb::KeyError>& read_conflict() const { return read_conflict_; }

  asio::awaitable<absl::Status> Write(const kvrpcpb::Context& context, WriteSet locks) override;

 private:
  uint32_t key_count() const {
    return plan_.reads != nullptr ? request_.reads().key_count() : request_.key_count();
  }

  PendingCommits& commits_;
  const TimestampSource& new_timestamp_;
  const kvrpcpb::PrewriteRequest& request_;
  Plan plan_;
  StorageReader* reader_ = nullptr;  // null before the first reader
  uint64_t commit_timestamp_ = 0;
  bool has_committed_ = false;
  std::optional<kvrpcpb::KeyError> read_conflict_;
};

}  // namespace tinykv::txn
