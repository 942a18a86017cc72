// These types have what the messages of TinyKV's protocol cannot say about a prewrite.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/storage/txn_records.h"
#include "proto/kvrpcpb.pb.h"
#include "stage4-txn/txn/extras/committed.h"

namespace tinykv::txn {

// KeyRule is what a prewrite demands of one key.
struct KeyRule {
  uint64_t conflicts_after = 0;  // Later commits are conflicts. 0 means the start timestamp.
  bool needs_lock = false;       // The transaction has taken a pessimistic lock.
  uint64_t for_update_ts = 0;    // If it is not 0, that lock must have this value.
  bool must_be_new = false;
  std::optional<bool> exists = std::nullopt;  // what the client asserts

  // Returns whether the key has the conflicts that commands.h describes.
  bool is_optimistic() const { return !needs_lock && conflicts_after == 0; }
};

struct PrewriteRules {
  std::vector<KeyRule> mutations = {};  // one for each mutation, or none if all have the defaults
  std::vector<std::pair<std::string, KeyRule>> only_checked = {};  // keys that get no lock
  uint64_t txn_size = 0;
  uint64_t max_commit_ts = kAfterAllCommits;  // for a one-phase or an async commit
  bool needs_one_phase = false;               // The client has no second phase.
  // In these cases, the prewrite rolls its transaction back, and reports a conflict. No late copy
  // of the request can succeed after that.
  bool ends_if_lock_is_lost = false;
  bool ends_at_pessimistic_lock = false;
  uint64_t for_update_ts =
      kAfterAllCommits;             // The transaction has taken its locks up to this time.
  bool is_optimistic = false;       // It is an error if the transaction has a pessimistic lock.
  bool asserts_always = true;       // Otherwise, only keys with a check for conflicts are asserted.
  bool needs_async_commit = false;  // The client would take ordinary locks for a commit.
};

// KeyRefusal says why a prewrite has failed at a key.
struct KeyRefusal {
  enum class Reason {
    kLocked,          // by the transaction of `lock`
    kConflict,        // with `version`, which may be the transaction's own rollback
    kLostLock,        // The pessimistic lock is gone.
    kUnexpectedLock,  // An optimistic transaction has a pessimistic lock.
    kExists,          // The key must be new.
    kAssertion,       // `version` contradicts the client.
  };

  Reason reason = Reason::kConflict;
  std::string key = {};
  LockRecord lock = {};
  CommitSummary version = {};
  std::optional<kvrpcpb::KeyError> error = std::nullopt;  // if HandlePrewrite() has refused the key
};

struct DetailedPrewrite {
  std::vector<KeyRefusal> refusals = {};
  uint64_t commit_timestamp = 0;  // after a one-phase commit
  uint64_t min_commit_ts = 0;     // if all keys have async locks
};

}  // namespace tinykv::txn
