// These functions convert between records and the messages of database/proto/lockpb.proto.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "common/server/server.h"
#include "proto/lockpb.pb.h"
#include "stage4-txn/mvcc/mvcc_reader.h"
#include "stage4-txn/txn/extras/committed.h"

namespace tinykv::txn {

template <typename Response>
using TikvAnswer = asio::awaitable<absl::StatusOr<Response>>;
using StatusHandler = Handler<kvrpcpb::CheckTxnStatusRequest, kvrpcpb::CheckTxnStatusResponse>;
using ResolveHandler = Handler<kvrpcpb::ResolveLockRequest, kvrpcpb::ResolveLockResponse>;

// A store without a LockExtension refuses pessimistic transactions with this text.
inline constexpr char kNoPessimisticLocks[] =
    "TinyKV has no pessimistic transactions; begin an optimistic one, and repeat it after a "
    "conflict";

// A store without an AsyncExtension has this text for clients that cannot do without one.
inline constexpr char kNoAsyncCommit[] = "TinyKV has no async commit; switch it off in the client";

lockpb::ContextAdditions AdditionsOf(const kvrpcpb::Context& context);
lockpb::LockInfo InfoOf(const std::string& key, const LockRecord& lock);
lockpb::KeyError LockedBy(const std::string& key, const LockRecord& lock);

struct Conflict {
  const std::string& key;
  const std::string& primary;
  uint64_t start = 0;
  CommitSummary winner = {};
  lockpb::WriteConflict::Reason reason = lockpb::WriteConflict::Optimistic;
};
lockpb::KeyError ErrorOf(const Conflict& conflict);

// Returns an error that tells the client to give up. The message ends with TiKV's `name` for the
// error, because programs search for it.
lockpb::KeyError AbortOf(const std::string& message, const char* name);

}  // namespace tinykv::txn
