#include "graders/stage4/reader_calls.h"

#include <algorithm>
#include <array>
#include <limits>
#include <optional>
#include <utility>
#include <vector>

#include "common/base/status.h"
#include "common/base/strings.h"
#include "common/base/your_code_here.h"
#include "graders/stage4/faulty_storage.h"
#include "graders/stage4/record_text.h"
#include "graders/task/finding.h"
#include "graders/task/weighted.h"
#include "stage4-txn/mvcc/mvcc_scanner.h"

namespace tinykv::grading {
namespace reader_calls {

using Subject = ReaderCall::Subject;
using Compared = absl::StatusOr<std::string>;

std::string ResultText(const std::string& value) { return Shown(value); }
std::string ResultText(const txn::LockRecord& lock) { return RecordText(lock); }
std::string ResultText(const txn::WriteRecord& write) { return RecordText(write); }
std::string ResultText(const txn::Pair& pair) {
  return Concat(Shown(pair.key), " = ", Shown(pair.value));
}

template <typename Value>
std::string Mismatch(const std::optional<Value>& found, const std::optional<Value>& right) {
  if (found == right) return "";
  return Concat("returned ", found ? ResultText(*found) : "nothing", " instead of ",
                right ? ResultText(*right) : "nothing");
}

std::string RangeText(const txn::KeyRange& range) {
  return Concat("from ", Shown(range.start), " to ", Shown(range.end));
}

const TxnModel::End* EndAt(const TxnModel::Key& key, uint64_t timestamp) {
  for (const auto& [start, end] : key.ends) {
    if (end.timestamp == timestamp) return &end;
  }
  return nullptr;
}

Compared CompareValue(const std::string& name, uint64_t timestamp, const Subject& subject) {
  TKV_ASSIGN_OR_RETURN(const auto found, subject.reader.GetValue(name, timestamp));
  const TxnModel::End* visible = subject.model.Of(name).VisibleAt(timestamp);
  if (visible == nullptr) return Mismatch(found, {});
  CountWork("values");
  return Mismatch(found, std::optional(visible->value));
}

Compared CompareLock(const std::string& name, const Subject& subject) {
  TKV_ASSIGN_OR_RETURN(const auto found, subject.reader.GetLock(name));
  const auto& lock = subject.model.Of(name).lock;
  if (!lock) return Mismatch(found, {});
  CountWork("locks");
  return Mismatch(found, std::optional(lock->ToRecord()));
}

Compared CompareBlocking(const std::string& name, uint64_t timestamp, const Subject& subject) {
  const TxnModel::Key& key = subject.model.Of(name);
  if (!key.lock) return "";
  const bool blocks = BlocksRead(txn::LockedKey{name, key.lock->ToRecord()}, timestamp);
  if (blocks ? key.MayBlockReadAt(timestamp) : !key.BlocksReadAt(timestamp, name)) return "";
  return blocks ? "returned true, but the lock cannot change what the read returns"
                : "returned false, but the lock may hide a commit before the read";
}

Compared CompareRecord(const std::string& name, uint64_t timestamp, const Subject& subject) {
  TKV_ASSIGN_OR_RETURN(const auto found, subject.reader.GetRecord({name, timestamp}));
  const TxnModel::End* end = EndAt(subject.model.Of(name), timestamp);
  return Mismatch(found, end == nullptr ? std::nullopt : std::optional(end->ToRecord()));
}

Compared CompareValueOf(const std::string& name, uint64_t timestamp, const Subject& subject) {
  const TxnModel::End* put = subject.model.Of(name).VisibleAt(timestamp);
  if (put == nullptr) return "";
  TKV_ASSIGN_OR_RETURN(const auto found, txn::ValueOf(subject.storage, name, put->ToRecord()));
  return Mismatch(std::optional(found), std::optional(put->value));
}

// The choice depends on all fields of the lock that the course uses.
bool IsWanted(const txn::LockedKey& locked, uint64_t percent) {
  const txn::LockRecord& lock = locked.lock;
  const uint64_t sum = lock.start + lock.ttl_ms + lock.primary.size() + locked.key.size() +
                       static_cast<uint64_t>(lock.kind) + lock.short_value.value_or("").size();
  return Random(sum).Uniform(100) < percent;
}

Compared CompareLocks(const txn::KeyRange& range, const txn::MvccReader::LockOptions& options,
                      const LockFilter& filter, const Subject& subject) {
  const auto is_wanted = [&](const txn::LockedKey& locked) { return !filter || filter(locked); };
  TKV_ASSIGN_OR_RETURN(const auto found, subject.reader.GetLocks(range, options, is_wanted));
  std::vector<txn::LockedKey> right;
  for (const auto& [name, key] : subject.model.keys) {
    if (!key.lock || !IsInside(name, range)) continue;
    txn::LockedKey locked = {name, key.lock->ToRecord()};
    if (is_wanted(locked)) right.push_back(std::move(locked));
  }
  if (options.is_reverse) std::ranges::reverse(right);
  right.resize(std::min(right.size(), options.limit));
  for (size_t i = 0; i < std::max(found.size(), right.size()); ++i) {
    const bool has_both = i < std::min(found.size(), right.size());
    if (has_both && found[i].key == right[i].key && found[i].lock == right[i].lock) continue;
    const auto text = [i](const std::vector<txn::LockedKey>& locks) {
      if (i >= locks.size()) return std::string("nothing");
      return Concat("the lock of key ", Shown(locks[i].key), ' ', RecordText(locks[i].lock));
    };
    return Concat("returned ", text(found), " as result ", i + 1, ", instead of ", text(right));
  }
  return "";
}

std::string HistoryText(const txn::History& history) {
  constexpr std::array kEnds = {"", "a put", "a deletion", "a rollback", "a lock"};
  const std::string own =
      !history.own ? "no end of its own"
                   : Concat("as its own end ", kEnds.at(static_cast<size_t>(history.own->kind)),
                            " at ", TimeText(history.own->timestamp));
  return Concat(own, history.conflict == 0
                         ? " and no conflict"
                         : Concat(" and a conflict at ", TimeText(history.conflict)));
}

Compared CompareHistory(const std::string& name, uint64_t start, const Subject& subject) {
  TKV_ASSIGN_OR_RETURN(const txn::History found, subject.reader.GetHistory(name, start));
  const TxnModel::Key& key = subject.model.Of(name);
  txn::History right{.conflict = key.ConflictOf(start)};
  if (const TxnModel::End* own = key.EndOf(start)) right.own = {own->kind, own->timestamp};
  // The contract leaves open whether a commit at the start timestamp counts.
  const bool may_count = right.conflict == 0 && !right.own && EndAt(key, start) != nullptr;
  if (may_count && found.conflict == start) right.conflict = start;
  if (right.own) CountWork("own ends");
  if (right.conflict != 0) CountWork("conflicts");
  if (HistoryText(found) == HistoryText(right)) return "";
  return Concat("returned ", HistoryText(found), ", but the history has ", HistoryText(right));
}

template <typename Scanner>
Compared ComparePairs(const txn::KeyRange& range, uint64_t timestamp, const Subject& subject,
                      const std::vector<txn::Pair>& pairs) {
  txn::KeyRange passed = range;
  Scanner scanner(subject.storage, passed, timestamp);
  passed = {"*", "*"};  // Only the reader must outlive a scanner.
  // A scanner stays at the end of its range, so the last call is repeated.
  for (size_t i = 0; i < pairs.size() + 2; ++i) {
    TKV_ASSIGN_OR_RETURN(const auto found, scanner.Next());
    const auto right = i < pairs.size() ? std::optional(pairs[i]) : std::nullopt;
    if (found != right) return Concat(Mismatch(found, right), " in call ", i + 1, " of Next()");
  }
  CountWork("scanned pairs", pairs.size());
  return "";
}

Compared CompareScan(const txn::KeyRange& range, uint64_t timestamp, bool is_reverse,
                     const Subject& subject) {
  std::vector<txn::Pair> pairs;
  for (const auto& [name, key] : subject.model.keys) {
    const TxnModel::End* visible = IsInside(name, range) ? key.VisibleAt(timestamp) : nullptr;
    if (visible != nullptr) pairs.push_back({name, visible->value});
  }
  if (!is_reverse) return ComparePairs<txn::MvccScanner>(range, timestamp, subject, pairs);
  std::ranges::reverse(pairs);
  try {
    return ComparePairs<txn::ReverseScanner>(range, timestamp, subject, pairs);
  } catch (const NotStarted& missing) {
    // The given ReverseScanner needs this hole, which has its own task.
    if (missing.hole() != "4A-value") throw;
    return "";
  }
}

}  // namespace reader_calls

ReaderCall DrawValueCall(PlannedVersions& plan) {
  namespace calls = reader_calls;
  const std::string& key = plan.AnyKey();
  const uint64_t timestamp = plan.AnyTimestamp();
  const std::string at = Concat(" of key ", Shown(key), " at ", TimeText(timestamp));
  enum Method { kGetLock, kBlocksRead, kGetRecord, kValueOf, kGetValueOrLocks };
  switch (DrawWeighted<Method>(
      plan.random(),
      {{kGetLock, 1}, {kBlocksRead, 1}, {kGetRecord, 1}, {kValueOf, 1}, {kGetValueOrLocks, 6}})) {
    case kGetLock:
      return {Concat("GetLock() of key ", Shown(key)), std::bind_front(calls::CompareLock, key)};
    case kBlocksRead:
      return {"BlocksRead() for a read" + at,
              std::bind_front(calls::CompareBlocking, key, timestamp)};
    case kGetRecord:
      return {"GetRecord()" + at, std::bind_front(calls::CompareRecord, key, timestamp)};
    case kValueOf:
      return {"ValueOf() for the version" + at,
              std::bind_front(calls::CompareValueOf, key, timestamp), /*needs_data_loss=*/true};
    case kGetValueOrLocks:
      break;
  }
  // Among many keys, single ones show little.
  if (plan.random().Percent(plan.keys().size() > 20 ? 20 : 70)) {
    return {"GetValue()" + at, std::bind_front(calls::CompareValue, key, timestamp)};
  }
  const txn::MvccReader::LockOptions options = {
      .limit = plan.AnyLimit(std::numeric_limits<size_t>::max()),
      .is_reverse = plan.random().OneIn(2)};
  const uint64_t percent = std::array<uint64_t, 4>{10, 50, 100, 100}.at(plan.random().Uniform(4));
  if (percent == 100) return LocksCall(plan.AnyRange(), options);
  return LocksCall(plan.AnyRange(), options, [percent](const txn::LockedKey& locked) {
    return reader_calls::IsWanted(locked, percent);
  });
}

ReaderCall DrawHistoryCall(PlannedVersions& plan) {
  const std::string& key = plan.AnyKey();
  const uint64_t start = plan.random().OneIn(3) ? plan.AnyTimestamp() : plan.AnyTxn().start;
  return {Concat("GetHistory() of key ", Shown(key), " for transaction ", TimeText(start)),
          std::bind_front(reader_calls::CompareHistory, key, start)};
}

ReaderCall DrawScanCall(PlannedVersions& plan) {
  const txn::KeyRange range = plan.AnyRange();
  const uint64_t timestamp = plan.AnyTimestamp();
  return ScanCall(range, timestamp, plan.random().OneIn(2));
}

ReaderCall ScanCall(const txn::KeyRange& range, uint64_t timestamp, bool is_reverse) {
  return {Concat(is_reverse ? "the reverse scan " : "the scan ", reader_calls::RangeText(range),
                 " at ", TimeText(timestamp)),
          std::bind_front(reader_calls::CompareScan, range, timestamp, is_reverse)};
}

ReaderCall LocksCall(const txn::KeyRange& range, const txn::MvccReader::LockOptions& options,
                     const LockFilter& filter) {
  return {
      Concat("GetLocks() ", reader_calls::RangeText(range), " with the limit ", options.limit,
             options.is_reverse ? " in reverse" : "", filter ? " that wants only some locks" : ""),
      std::bind_front(reader_calls::CompareLocks, range, options, filter)};
}

}  // namespace tinykv::grading
