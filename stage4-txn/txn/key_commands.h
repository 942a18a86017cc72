// These functions decide what a command does to one key. They read the current state of the key,
// and add the necessary records to `writer`. The caller holds the latch of the key.
//
// A client repeats a request if it gets no answer, and old requests may arrive late. So each
// function may find that its work is done already, or that the transaction has ended meanwhile.
// The end of a transaction is final: if it was committed, it can't be rolled back, and if it was
// rolled back, it can't commit.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "proto/kvrpcpb.pb.h"
#include "stage4-txn/mvcc/mvcc_reader.h"
#include "stage4-txn/mvcc/mvcc_writer.h"

namespace tinykv::txn {

// KeyResult is the error of a command at one key, or nothing if it has succeeded. After an error,
// nothing is written. A Status means that the storage has failed.
using KeyResult = absl::StatusOr<std::optional<kvrpcpb::KeyError>>;

// Returns the kind of the records of a mutation.
inline RecordKind KindOf(kvrpcpb::Op op) {
  if (op == kvrpcpb::Op::Del) return RecordKind::kDelete;
  return op == kvrpcpb::Op::Lock ? RecordKind::kLock : RecordKind::kPut;
}

// Locks the key of `mutation`, which is part of `request`, and stores its value.
// Errors: `conflict` if another transaction has committed the key since this one began, or if this
// one was rolled back; `locked` if another transaction holds the lock. If both are true, returns
// `conflict`, because waiting for the lock would be useless.
KeyResult Prewrite(const MvccReader& reader, const kvrpcpb::PrewriteRequest& request,
                   const kvrpcpb::Mutation& mutation, MvccWriter& writer);

// Commits what the transaction has prewritten at `key`.
// Errors: `retryable` if the transaction was rolled back here, or has not prewritten the key.
KeyResult Commit(const MvccReader& reader, const std::string& key, uint64_t start,
                 uint64_t commit_timestamp, MvccWriter& writer);

// Rolls the transaction back at `key`, whether or not it has prewritten the key. Locks of other
// transactions stay.
// Errors: `abort` if the transaction has committed the key.
KeyResult RollBack(const MvccReader& reader, const std::string& key, uint64_t start,
                   MvccWriter& writer);

// Returns how a transaction has ended, according to its primary key, or how long its lock lives. If
// the lock has expired or the key was never locked, rolls the transaction back first. A lock has
// expired as soon as its age in whole milliseconds (MillisecondsOf()) equals its ttl.
//
// Prewrites may arrive in any order. So a client may meet a lock while the prewrite of the primary
// is still on its way. If the client tells the ttl of that lock, and it has not expired, the
// transaction counts as running. But if another transaction has locked the primary, the prewrite
// would have to wait, and two transactions could wait for each other. And if another transaction
// has committed the primary since, the prewrite would fail. In both cases, this transaction is
// rolled back.
absl::StatusOr<kvrpcpb::CheckTxnStatusResponse> CheckStatus(
    const MvccReader& reader, const kvrpcpb::CheckTxnStatusRequest& request, MvccWriter& writer);

}  // namespace tinykv::txn
