// These types have what the messages of TinyKV's protocol cannot say about a status check.
#pragma once

#include <optional>
#include <string>

#include "common/storage/txn_records.h"
#include "proto/kvrpcpb.pb.h"

namespace tinykv::txn {

// StatusProtocol says whose rules a status check follows. With TiKV's rules, a transaction whose
// primary is not locked yet runs until met_lock_ttl has passed, whatever has happened to that key.
enum class StatusProtocol {
  kTinyKv,
  kTikv,
  kOlderTikv,  // The client does not know the error primary_mismatch.
};

struct DetailedTxnStatus {
  // All findings but the first decide no transaction, and have an empty response.
  enum class Finding {
    kAnswered,
    kWrongKey,     // The lock names another primary key.
    kLockRemoved,  // The pessimistic lock has expired.
    kNoLock,       // The caller has met a pessimistic lock, and its primary has none.
  };

  Finding finding = Finding::kAnswered;
  kvrpcpb::CheckTxnStatusResponse response = {};
  // The transaction's lock at the key. A running transaction may have none yet.
  std::optional<LockRecord> lock = std::nullopt;
};

// Returns the message for kWrongKey.
std::string WrongPrimaryText(const std::string& key, const LockRecord& lock);

}  // namespace tinykv::txn
