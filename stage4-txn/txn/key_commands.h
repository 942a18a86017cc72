// These functions decide what a command does to one key. They read the current state of the key,
// and add the necessary records to `writer`. The caller holds the latch of the key.
//
// commands.h says what each request promises, and which errors it has.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "proto/kvrpcpb.pb.h"
#include "stage4-txn/mvcc/mvcc_reader.h"
#include "stage4-txn/mvcc/mvcc_writer.h"
#include "stage4-txn/txn/commands.h"

namespace tinykv::txn {

// KeyResult is the error of a command at one key, or nothing if it has succeeded. After an error,
// nothing is written. A Status means that the storage has failed.
using KeyResult = absl::StatusOr<std::optional<kvrpcpb::KeyError>>;

// Returns the kind of the records of a mutation.
inline RecordKind KindOf(kvrpcpb::Op op) {
  if (op == kvrpcpb::Op::Del) return RecordKind::kDelete;
  return op == kvrpcpb::Op::Lock ? RecordKind::kLock : RecordKind::kPut;
}

// Does the work of HandlePrewrite() at the key of `mutation`, which is part of `request`.
KeyResult Prewrite(const MvccReader& reader, const kvrpcpb::PrewriteRequest& request,
                   const kvrpcpb::Mutation& mutation, MvccWriter& writer);

// Does the work of HandleCommit() at one key.
KeyResult Commit(const MvccReader& reader, const std::string& key, uint64_t start,
                 uint64_t commit_timestamp, MvccWriter& writer);

// Does the work of HandleRollback() at one key.
KeyResult RollBack(const MvccReader& reader, const std::string& key, uint64_t start,
                   MvccWriter& writer);

// Does the work of HandleCheckStatus().
absl::StatusOr<kvrpcpb::CheckTxnStatusResponse> CheckStatus(
    const MvccReader& reader, const kvrpcpb::CheckTxnStatusRequest& request, MvccWriter& writer);

using KeyCommand = absl::FunctionRef<KeyResult(const MvccReader& reader, const std::string& key,
                                               MvccWriter& writer)>;

// Runs `change` for each key, as one atomic command. Returns the first error of a key. Nothing is
// written then.
asio::awaitable<KeyResult> ChangeKeys(const Command& command, std::vector<std::string> keys,
                                      KeyCommand change);

}  // namespace tinykv::txn
