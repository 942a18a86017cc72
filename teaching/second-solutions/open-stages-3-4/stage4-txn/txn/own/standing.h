// Standing is where a transaction stands at one key. Each command is a table over these states.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "common/base/status.h"
#include "stage4-txn/mvcc/mvcc_reader.h"

namespace tinykv::txn {

struct Standing {
  // If several states are true, the first one counts.
  enum State { kHolding, kCommitted, kRolledBack, kOvertaken, kBlocked, kFree };

  static absl::StatusOr<Standing> Of(const MvccReader& reader, const std::string& key,
                                     uint64_t start) {
    TKV_ASSIGN_OR_RETURN(const auto lock, reader.GetLock(key));
    if (lock && lock->start == start) return Standing{.state = kHolding, .lock = lock};
    TKV_ASSIGN_OR_RETURN(const History history, reader.GetHistory(key, start));
    if (history.own) {
      const State end = history.own->kind == RecordKind::kRollback ? kRolledBack : kCommitted;
      return Standing{.state = end, .timestamp = history.own->timestamp};
    }
    if (history.conflict != 0) return Standing{.state = kOvertaken, .timestamp = history.conflict};
    return Standing{.state = lock ? kBlocked : kFree, .lock = lock};
  }

  std::optional<LockRecord> own_lock() const { return state == kHolding ? lock : std::nullopt; }

  State state = kFree;
  std::optional<LockRecord> lock = std::nullopt;  // for kHolding and kBlocked
  uint64_t timestamp = 0;  // of the record, for kCommitted, kRolledBack and kOvertaken
};

}  // namespace tinykv::txn
