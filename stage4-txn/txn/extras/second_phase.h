// SecondPhaseStorage is the CommandStorage for one commit request in the product.
//
// A reader that meets a lock needs further requests, and often writes the same commit again. So the
// keys are PendingCommits until the write is done, and readers wait in the store instead.
//
// Thread-safety: safe.
#pragma once

#include <algorithm>
#include <utility>

#include <asio/awaitable.hpp>

#include "absl/status/status.h"
#include "common/storage/storage.h"
#include "proto/kvrpcpb.pb.h"
#include "stage4-txn/txn/extras/command_storage.h"
#include "stage4-txn/txn/extras/pending_commits.h"

namespace tinykv::txn {

class SecondPhaseStorage final : public CommandStorage {
 public:
  // A scan waits for all pending keys in its range, even after its last pair. So a larger request
  // is not added to them.
  static constexpr int kPendingKeysMax = 256;

  // All arguments must outlive this object. `locks` may be null.
  SecondPhaseStorage(Storage& storage, LockExtension* locks, PendingCommits& commits,
                     const kvrpcpb::CommitRequest& request)
      : CommandStorage(storage, locks), commits_(commits), request_(request) {}

  // REQUIRES: the caller holds the latches of the request's keys.
  asio::awaitable<absl::Status> Write(const kvrpcpb::Context& context, WriteSet writes) override {
    const PendingCommits::Entry pending =
        commits_.Add({request_.keys().begin(), request_.keys().end()}, request_.commit_version());
    // The engine inserts several records of one column family faster than alternating ones.
    std::ranges::stable_sort(writes.mutable_modifies(), {}, &Modify::column_family);
    co_return co_await CommandStorage::Write(context, std::move(writes));
  }

 private:
  PendingCommits& commits_;
  const kvrpcpb::CommitRequest& request_;
};

}  // namespace tinykv::txn
