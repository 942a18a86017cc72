// One-phase commit: if all keys of a transaction are in one region, its prewrite can commit them at
// once. This saves a request and an entry in the Raft log.
//
// The store requests the commit timestamp itself, after it has checked the keys. Until the write is
// done, the keys are PendingCommits, for which readers wait. So a reader with a later timestamp
// sees the new versions, as if it had found locks and waited for them.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include <asio/awaitable.hpp>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/storage/storage.h"
#include "proto/kvrpcpb.pb.h"
#include "stage4-txn/mvcc/mvcc_reader.h"
#include "stage4-txn/txn/extras/pending_commits.h"

namespace tinykv::txn {

// TimestampSource returns a new timestamp of the scheduler. If there is none soon, it returns an
// error, because readers wait meanwhile.
using TimestampSource = std::function<asio::awaitable<absl::StatusOr<uint64_t>>()>;

// OnePhaseStorage is the storage for one prewrite. If the prewrite has all keys of its transaction,
// this storage writes committed versions instead of locks.
//
// If there is no timestamp, the locks are written, and the client continues with the second phase.
//
// Thread-safety: none.
class OnePhaseStorage final : public Storage {
 public:
  // All arguments must outlive this object. `new_timestamp` may be null.
  OnePhaseStorage(Storage& storage, PendingCommits& commits, const TimestampSource& new_timestamp,
                  const kvrpcpb::PrewriteRequest& request)
      : storage_(storage), commits_(commits), new_timestamp_(new_timestamp), request_(request) {}

  // Finds out whether an earlier copy of the request has committed the keys. `locks` is what this
  // request wants to write. The result counts only if the prewrite has succeeded at all its keys.
  absl::Status CheckEarlier(const MvccReader& reader, const WriteSet& locks);

  // Returns the commit timestamp of the transaction, or 0 if the keys are locked.
  uint64_t commit_timestamp() const { return commit_timestamp_; }

  asio::awaitable<absl::Status> Write(const kvrpcpb::Context& context, WriteSet locks) override;
  asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> Reader(
      const kvrpcpb::Context& context) override {
    return storage_.Reader(context);
  }

 private:
  Storage& storage_;
  PendingCommits& commits_;
  const TimestampSource& new_timestamp_;
  const kvrpcpb::PrewriteRequest& request_;
  uint64_t commit_timestamp_ = 0;
};

}  // namespace tinykv::txn
