#include "tests/fuzz/txn_oracle.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "common/base/check.h"
#include "common/base/key_codec.h"
#include "common/base/status.h"
#include "common/storage/timestamp.h"

namespace tinykv::fuzz {
namespace {

using txn::LockRecord;
using txn::RecordKind;
using txn::WriteRecord;
using Key = TxnOracle::Key;
using Keys = TxnOracle::Keys;

constexpr uint64_t kFarFutureMs = 10'000;

Keys ParseKeys(const grading::Content& content) {
  Keys keys;
  for (const auto& [place, bytes] : content) {
    if (place.first == ColumnFamily::kLock) {
      std::string_view encoded = place.second;
      std::string name;
      TKV_CHECK(GetEncodedBytes(&encoded, &name));
      keys[name].lock = txn::DecodeLock(bytes).value();
    } else if (place.first == ColumnFamily::kWrite) {
      const txn::VersionKey version = txn::DecodeVersionKey(place.second).value();
      WriteRecord record = txn::DecodeWrite(bytes).value();
      const auto value = content.find(
          {ColumnFamily::kDefault, Encode(txn::VersionKey{version.key, record.start})});
      if (!record.short_value && value != content.end()) record.short_value = value->second;
      keys[version.key].records[version.timestamp] = std::move(record);
    }
  }
  return keys;
}

const Key& At(const Keys& keys, const std::string& name) {
  static const Key kEmpty;
  const auto found = keys.find(name);
  return found == keys.end() ? kEmpty : found->second;
}

bool HasRecord(const Key& key, uint64_t timestamp, const WriteRecord& record) {
  const auto found = key.records.find(timestamp);
  return found != key.records.end() && found->second == record;
}

std::optional<std::string> ValueAt(const Key& key, uint64_t timestamp) {
  std::optional<std::string> value;
  for (const auto& [committed, record] : key.records) {
    const bool is_data = record.kind == RecordKind::kPut || record.kind == RecordKind::kDelete;
    if (is_data && committed <= timestamp) value = record.short_value;
  }
  return value;
}

absl::Status CheckVersions(const Keys& before, const Keys& after, uint64_t safe_point) {
  for (const auto& [name, old] : before) {
    const Key& key = At(after, name);
    for (const auto& [timestamp, record] : old.records) {
      if (record.kind == RecordKind::kRollback || HasRecord(key, timestamp, record)) continue;
      const std::string what = Concat("version ", timestamp, " of key ", Quote(name));
      if (key.records.contains(timestamp)) return Internal(what, " was overwritten");
      if (timestamp > safe_point || ValueAt(old, safe_point) != ValueAt(key, safe_point)) {
        return Internal(what, " was deleted, but readers need it");
      }
      for (const auto& [other, locked] : after) {
        if (!locked.lock || locked.lock->start != record.start) continue;
        return Internal(what, " was deleted, but its transaction still locks ", Quote(other));
      }
    }
  }
  return absl::OkStatus();
}

absl::Status CheckWritable(const std::string& name, const Key& key, uint64_t now,
                           size_t key_bytes_max) {
  uint64_t newest = key.records.empty() ? 0 : key.records.rbegin()->first;
  if (key.lock) {
    newest = std::max(newest, key.lock->start);
    if (key.lock->primary.empty() || key.lock->primary.size() > key_bytes_max) {
      return Internal("the lock of key ", Quote(name), " has an invalid primary key");
    }
  }
  if (MillisecondsOf(newest) <= MillisecondsOf(now) + kFarFutureMs) return absl::OkStatus();
  return Internal("key ", Quote(name), " has timestamp ", newest, ", which is in the future");
}

// Returns `lock` without what heartbeats and readers may raise.
LockRecord WithoutTimes(LockRecord lock) {
  lock.ttl_ms = 0;
  lock.min_commit_ts = 0;
  return lock;
}

// Checks what has become of the lock `old`.
absl::Status CheckLock(const std::string& name, const LockRecord& old, const Key& key) {
  const std::string what = Concat("the lock of transaction ", old.start, " at key ", Quote(name));
  if (key.lock && key.lock->start == old.start) {
    // Even without a minimum, a transaction commits after its start.
    const uint64_t minimum = std::max(key.lock->min_commit_ts, old.start + 1);
    if (minimum < old.min_commit_ts) return Internal(what, " has a lower minimum");
    const bool is_kept = old.is_pessimistic() || WithoutTimes(old) == WithoutTimes(*key.lock);
    return is_kept ? absl::OkStatus() : Internal(what, " has changed");
  }
  for (const auto& [timestamp, record] : key.records) {
    if (record.start != old.start || record.kind == RecordKind::kRollback) continue;
    const bool is_early = old.primary == name && timestamp < old.min_commit_ts;
    return is_early ? Internal(what, " was committed below its minimum") : absl::OkStatus();
  }
  const bool has_ended = old.is_pessimistic() || key.records.contains(old.start);
  return has_ended ? absl::OkStatus() : Internal(what, " has left no record");
}

// Returns whether a reader may turn `old` into `lock`.
bool MayPush(std::optional<LockRecord> old, const LockRecord& lock, uint64_t now) {
  if (old && old->min_commit_ts != 0 && lock.min_commit_ts <= now + 1) {
    old->min_commit_ts = lock.min_commit_ts;
  }
  return old == lock;
}

// Returns how a reader who meets `lock` may end its transaction: with a commit timestamp, with 0
// for a rollback, or not at all.
std::optional<uint64_t> EndOf(const LockRecord& lock, const Keys& keys, uint64_t now) {
  const auto unless_alive = [now](const LockRecord& held) -> std::optional<uint64_t> {
    const uint64_t begin_ms = MillisecondsOf(held.start);
    const uint64_t age_ms = std::max(begin_ms, MillisecondsOf(now)) - begin_ms;
    return age_ms < held.ttl_ms ? std::nullopt : std::optional<uint64_t>(0);
  };
  const Key& primary = At(keys, lock.primary);
  if (primary.lock && primary.lock->start == lock.start) return unless_alive(*primary.lock);
  bool is_blocked = primary.lock.has_value();
  for (const auto& [timestamp, record] : primary.records) {
    const bool is_commit = record.kind != RecordKind::kRollback;
    if (record.start == lock.start) return is_commit ? timestamp : 0;
    is_blocked |= is_commit && timestamp >= lock.start;
  }
  return is_blocked ? 0 : unless_alive(lock);
}

// Returns whether some lock allows a reader to end the transaction `start` at the key `name` in
// this way. `end` is as in EndOf().
bool MayEnd(const Keys& keys, const std::string& name, uint64_t start, uint64_t end, uint64_t now) {
  const std::optional<LockRecord>& own = At(keys, name).lock;
  const bool is_locked = own && own->start == start;
  return std::ranges::any_of(keys, [&](const auto& other) {
    const std::optional<LockRecord>& lock = other.second.lock;
    return lock && lock->start == start && (is_locked || lock->primary == name) &&
           EndOf(*lock, keys, now) == end;
  });
}

absl::Status CheckReader(const Keys& before, const Keys& after,
                         const TxnOracle::Primaries& primaries, uint64_t now) {
  for (const auto& [name, key] : after) {
    const Key& old = At(before, name);
    if (key.lock && !MayPush(old.lock, *key.lock, now)) {
      return Internal("a reader has locked ", Quote(name));
    }
    for (const auto& [timestamp, record] : key.records) {
      const auto named = primaries.find(record.start);
      if (named != primaries.end() && named->second.size() > 1) continue;
      const uint64_t end = record.kind == RecordKind::kRollback ? 0 : timestamp;
      if (HasRecord(old, timestamp, record) || MayEnd(before, name, record.start, end, now)) {
        continue;
      }
      return Internal("a reader has ", end == 0 ? "rolled back" : "committed", " transaction ",
                      record.start, " at key ", Quote(name));
    }
  }
  return absl::OkStatus();
}

}  // namespace

TxnOracle::TxnOracle(const grading::Content& content, size_t key_bytes_max)
    : key_bytes_max_(key_bytes_max), keys_(ParseKeys(content)) {}

absl::Status TxnOracle::Check(const grading::Content& content, const Moment& moment) {
  const Keys before = std::exchange(keys_, ParseKeys(content));
  TKV_RETURN_IF_ERROR(CheckVersions(before, keys_, moment.safe_point));
  for (const auto& [name, old] : before) {
    if (!old.lock) continue;
    if (!old.lock->is_pessimistic()) primaries_[old.lock->start].insert(old.lock->primary);
    TKV_RETURN_IF_ERROR(CheckLock(name, *old.lock, At(keys_, name)));
  }
  for (const auto& [name, key] : keys_) {
    TKV_RETURN_IF_ERROR(CheckWritable(name, key, moment.now, key_bytes_max_));
  }
  return moment.has_only_readers ? CheckReader(before, keys_, primaries_, moment.now)
                                 : absl::OkStatus();
}

}  // namespace tinykv::fuzz
