// These functions convert between records and the messages of proto/product/lockpb.proto.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "proto/lockpb.pb.h"
#include "stage4-txn/mvcc/mvcc_reader.h"

namespace tinykv::txn {

inline constexpr uint64_t kNewest = UINT64_MAX;

// Committed describes a version. Both timestamps are 0 if there is none.
struct Committed {
  uint64_t start = 0;
  uint64_t commit = 0;
  bool exists = false;  // whether it is a put
};

// Returns the newest put or delete of `key` up to `timestamp`.
absl::StatusOr<Committed> LastChange(StorageReader& reader, const std::string& key,
                                     uint64_t timestamp);
// Returns the newest commit of `key`, even if its transaction has only locked the key.
absl::StatusOr<Committed> LastCommit(StorageReader& reader, const std::string& key);

lockpb::ContextAdditions AdditionsOf(const kvrpcpb::Context& context);
lockpb::LockInfo InfoOf(const std::string& key, const LockRecord& lock);
lockpb::KeyError LockedBy(const std::string& key, const LockRecord& lock);

struct Conflict {
  const std::string& key;
  const std::string& primary;
  uint64_t start = 0;
  Committed winner = {};
  lockpb::WriteConflict::Reason reason = lockpb::WriteConflict::Optimistic;
};
lockpb::KeyError ErrorOf(const Conflict& conflict);

// Returns an error that tells the client to give up. The message ends with TiKV's `name` for the
// error, because programs search for it.
lockpb::KeyError AbortOf(const std::string& message, const char* name);

inline bool IsPessimisticLock(const lockpb::KeyError& error) {
  return error.locked().lock_type() == tikvpb::PessimisticLock;
}

// Returns `error` for TinyKV's own protocol. REQUIRES: !IsPessimisticLock(error).
kvrpcpb::KeyError TinyKvErrorOf(const lockpb::KeyError& error);

}  // namespace tinykv::txn
