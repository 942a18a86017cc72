// These functions handle the requests that change the state of a transaction. TxnHandlers has
// checked the sizes and the timestamps of a request before. proto/kvrpcpb.proto explains each
// field.
//
// A client repeats a request if it gets no answer, and old requests may arrive late. So each
// function may find that its work is done already, or that the transaction has ended meanwhile.
// These promises hold for all of them:
//   1. The end of a transaction at a key is final: if it was committed, it can't be rolled back,
//      and if it was rolled back, it can't commit. It gets no lock there again.
//   2. A request takes effect at all its keys or at none. After an error, nothing is written.
//   3. The locks and the records of other transactions stay as they are.
//   4. A request may name a key repeatedly.
// A Status is an error of Command::Run() or of the reader. The client gets it unchanged.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include <asio/awaitable.hpp>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "proto/kvrpcpb.pb.h"
#include "stage4-txn/txn/command_runner.h"

namespace tinykv::txn {

// Command is how a request changes the storage. It adds the features of the server to a
// CommandRunner, such as one-phase commits and the safe point. So a handler need not know them.
//
// Thread-safety: none.
class Command {
 public:
  // Runs in place of `decide`. It may refuse the command, or change its writes.
  using Around = absl::FunctionRef<absl::StatusOr<WriteSet>(const MvccReader& reader,
                                                            CommandRunner::Decide decide)>;

  // All arguments must outlive the command. `around` may also read the keys in `more_keys`.
  Command(CommandRunner& runner, const kvrpcpb::Context& context, Around around,
          std::vector<std::string> more_keys = {})
      : runner_(runner), context_(context), around_(around), more_keys_(std::move(more_keys)) {}

  // Does what CommandRunner::Run() does, in the region of the request. Call it even if there may be
  // nothing to write. `decide` returns no writes if the answer is an error of a key.
  asio::awaitable<absl::Status> Run(std::vector<std::string> keys,
                                    CommandRunner::Decide decide) const {
    keys.insert(keys.end(), more_keys_.begin(), more_keys_.end());
    const auto wrapped = [&](const MvccReader& reader) { return around_(reader, decide); };
    co_return co_await runner_.Run(context_, std::move(keys), wrapped);
  }

 private:
  CommandRunner& runner_;
  const kvrpcpb::Context& context_;
  const Around around_;
  const std::vector<std::string> more_keys_;
};

// Locks the keys, and stores their values. The last mutation of a key counts. A key that this
// transaction has locked or committed before stays as it is, and is no error.
// Errors, one for each key: `conflict` if another transaction has committed the key since this one
// began, or if this one was rolled back; `locked` if another transaction holds the lock. If both
// are true, it is `conflict`, because waiting for the lock would be useless.
asio::awaitable<absl::StatusOr<kvrpcpb::PrewriteResponse>> HandlePrewrite(
    const kvrpcpb::PrewriteRequest& request, const Command& command);

// Commits what the transaction has prewritten at the keys.
// Errors: `retryable` if the transaction was rolled back at a key, or has not prewritten it.
asio::awaitable<absl::StatusOr<kvrpcpb::CommitResponse>> HandleCommit(
    const kvrpcpb::CommitRequest& request, const Command& command);

// Rolls the transaction back at the keys, whether or not it has prewritten them.
// Errors: `abort` if the transaction has committed a key.
asio::awaitable<absl::StatusOr<kvrpcpb::BatchRollbackResponse>> HandleRollback(
    const kvrpcpb::BatchRollbackRequest& request, const Command& command);

// Returns how a transaction has ended, according to its primary key, or how long its lock lives. If
// the lock has expired or the key was never locked, the transaction is rolled back. A lock has
// expired as soon as its age in whole milliseconds (MillisecondsOf()) equals its ttl. A lock that
// is newer than `current_ts` has the age 0. A ttl may be as large as its type allows.
//
// Prewrites may arrive in any order. So a client may meet a lock while the prewrite of the primary
// is still on its way. If the client tells the ttl of that lock, and it has not expired, the
// transaction counts as running. But if another transaction has locked the primary, the prewrite
// would have to wait, and two transactions could wait for each other. And if another transaction
// has committed the primary since, the prewrite would fail. In both cases, this transaction is
// rolled back.
asio::awaitable<absl::StatusOr<kvrpcpb::CheckTxnStatusResponse>> HandleCheckStatus(
    const kvrpcpb::CheckTxnStatusRequest& request, const Command& command);

// TxnHandlers::KvResolveLock(), in resolve_lock.cc, commits or rolls back all locks of the
// transaction in the region, with the promises above. A region may have very many of them. So one
// write changes a limited number of keys, at most 4,096, and other tasks of the executor can run
// between two writes. Errors: kInvalidArgument from CheckCommit(), unless the request rolls the
// locks back; those of the storage.

}  // namespace tinykv::txn
