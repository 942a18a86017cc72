#include "graders/stage4/planned_versions.h"

#include <algorithm>
#include <array>
#include <utility>

#include "common/base/strings.h"
#include "graders/task/weighted.h"

namespace tinykv::grading {
namespace planned_versions {

using txn::RecordKind;

// These are the defaults of TxnLimits.
constexpr uint64_t kKeyBytesMax = 4 << 10;
constexpr uint64_t kValueBytesMax = 8 << 20;

constexpr uint64_t kOriginMax = uint64_t{3} << 62;
constexpr uint64_t kMillisecondsMax = uint64_t{1} << 43;
constexpr uint64_t kRealTimeMs = 1'790'000'000'000;  // in the year 2026

// A plan with more keys or transactions than this is large.
constexpr size_t kSmallMax = 100;

std::vector<std::string> PlainKeys(size_t count) {
  std::vector<std::string> keys;
  for (size_t i = 0; i < count; ++i) {
    keys.push_back(count <= 26 ? std::string(1, static_cast<char>('a' + i))
                               : Concat('k', 100'000 + i));
  }
  return keys;
}

RecordKind AnyKind(Random& random) {
  using enum RecordKind;
  constexpr std::array kKinds = {kPut,    kPut,      kPut,      kPut,  kDelete,
                                 kDelete, kRollback, kRollback, kLock, kLock};
  return kKinds.at(random.Uniform(kKinds.size()));
}

// Draws how many of `count` things in a row are alike. Among many, long runs are common.
uint64_t AnyRun(Random& random, uint64_t count) {
  if (count > kSmallMax && random.OneIn(3)) return count;
  return Draw(random, {.low = 1, .high = count, .usual = 1, .rare = count > 20 ? 2U : 6U});
}

}  // namespace planned_versions

void PlannedRecord::AddTo(TxnModel& model) const {
  if (lock) {
    model.keys[key].lock = lock;
  } else {
    model.keys[key].Finish(end);
  }
}

PlannedVersions::PlannedVersions(uint64_t seed, bool is_plain, const PlanSizes& sizes)
    : random_(seed), is_plain_(is_plain) {
  namespace planned = planned_versions;
  const auto count = [&](uint64_t high, uint64_t usual) {
    const uint64_t most = random_.OneIn(10) ? 7 * usual : usual;
    return Draw(random_, {1, std::max<uint64_t>(high, 1), most, {256, 1024, 4096}, sizes.rare});
  };
  uint64_t keys = count(sizes.keys_max, 6);
  uint64_t txns = count(sizes.txns_max, 10);
  if (keys > 10) txns = random_.Between(2, 5);
  if (txns > 20) keys = std::min<uint64_t>(keys, 3);
  is_large_ = std::max(keys, txns) > planned::kSmallMax;
  value_sizes_ = {.high = 600, .limits = {txn::kShortValueBytesMax}, .rare = is_large_ ? 8U : 2U};
  if (!is_large_ && random_.OneIn(16)) value_sizes_.high = (1 << 16) + 1;
  if (keys * txns <= 4 && random_.OneIn(12)) {
    value_sizes_.high = planned::kValueBytesMax;
    is_large_ = true;
  }
  // The encoding of a key has groups of 8 bytes.
  const uint64_t key_bytes =
      keys <= 10 && !is_large_ && details_.OneIn(8) ? planned::kKeyBytesMax : 40;
  keys_ = is_plain ? planned::PlainKeys(keys)
                   : DrawKeys(details_, keys, {1, key_bytes, 9, {8, 16, 24}, 2});
  if (sizes.txns_max == 0) return;
  DrawTxns(txns);
  const uint32_t locked_percent = std::array<uint32_t, 4>{0, 15, 40, 90}.at(random_.Uniform(4));
  for (size_t i = 0; i < keys;) {
    const Random pattern = random_.Fork();
    // The first and the last key differ from their neighbours.
    const size_t run = i == 0 ? 1 : planned::AnyRun(random_, keys);
    const size_t end = std::max(i + 1, std::min<size_t>(i + run, keys - 1));
    for (; i < end; ++i) DrawRecords(keys_[i], pattern, locked_percent);
  }
}

size_t PlannedVersions::AnyStepCount() { return is_large_ ? 6 : random_.Between(5, 25); }

DrawnTxn PlannedVersions::AnyTxn() {
  if (!random_.OneIn(3)) return txns_[random_.Uniform(txns_.size())];
  return random_.OneIn(2) ? txns_.front() : txns_.back();
}

DrawnTxn PlannedVersions::NewTxn() {
  DrawnTxn& txn = txns_.emplace_back(BeginTxn());
  txn.commit = NextTimestamp();
  txn.late_commit = NextTimestamp();
  return txn;
}

uint64_t PlannedVersions::AnyTimestamp() {
  if (random_.OneIn(is_large_ ? 3 : 6)) return kLatest - random_.Uniform(2);
  if (random_.OneIn(10)) return Draw(random_, {.rare = 1});
  const DrawnTxn txn = AnyTxn();
  const uint64_t timestamp = random_.OneIn(2) ? txn.start : txn.commit;
  return random_.OneIn(2) ? timestamp : timestamp - 1 + 2 * random_.Uniform(2);
}

txn::KeyRange PlannedVersions::AnyRange() {
  if (is_large_ && random_.OneIn(2)) return {};
  txn::KeyRange range{.start = AnyBound(), .end = AnyBound()};
  // A few ranges end before they begin.
  if (!random_.OneIn(4) && !range.end.empty() && range.end < range.start) {
    std::swap(range.start, range.end);
  }
  return range;
}

uint64_t PlannedVersions::AnyLimit(uint64_t high) {
  if (is_large_ && random_.OneIn(2)) return random_.Between(keys_.size() / 2, 2 * keys_.size());
  return Draw(random_, {.high = high, .limits = {keys_.size()}, .rare = 3});
}

std::string PlannedVersions::AnyValue() {
  std::string value = DrawBytes(random_, Draw(random_, value_sizes_));
  if (!is_plain_) return value;
  const size_t size = value.size();
  value = Concat('v', ++values_);
  // Short values keep their whole names, so that they differ.
  if (size == 0 || size > value_sizes_.usual) value.resize(size, '_');
  return value;
}

uint64_t PlannedVersions::AnyMilliseconds() {
  return Draw(random_, {.high = planned_versions::kMillisecondsMax, .usual = 20, .rare = 2});
}

DrawnTxn PlannedVersions::BeginTxn() {
  return {.start = NextTimestamp(),
          .ttl_ms = AnyMilliseconds(),
          .primary = random_.Uniform(keys_.size())};
}

void PlannedVersions::DrawTxns(size_t count) {
  // The timestamps are in the same millisecond, or some milliseconds apart.
  gaps_ = {1, uint64_t{1} << 34, details_.OneIn(2) ? 2 : At(3), {At(1)}, 8};
  now_ = DrawOrigin(details_, count * gaps_.usual, planned_versions::kOriginMax);
  if (details_.OneIn(4)) now_ = At(planned_versions::kRealTimeMs, details_.Uniform(At(1)));
  if (is_plain_) now_ = At(5);
  std::vector<size_t> running;
  for (size_t i = 0; i < count; ++i) {
    txns_.push_back(BeginTxn());
    running.push_back(i);
    while (!running.empty() && (i + 1 == count || !random_.OneIn(4))) {
      std::swap(running[random_.Uniform(running.size())], running.back());
      txns_[running.back()].commit = NextTimestamp();
      running.pop_back();
    }
  }
  for (DrawnTxn& txn : txns_) txn.late_commit = NextTimestamp();
}

void PlannedVersions::DrawRecords(const std::string& key, Random pattern, uint32_t locked_percent) {
  using txn::RecordKind;
  const uint32_t percent = std::array<uint32_t, 5>{0, 40, 70, 100, 100}.at(pattern.Uniform(5));
  // Later transactions find the key locked, or leave it for the steps of the task.
  const size_t last = pattern.Between(txns_.size() / 2, txns_.size());
  const bool gets_lock = pattern.Percent(locked_percent);
  uint64_t committed = 0;
  bool is_locked = false;
  RecordKind kind = pattern.OneIn(2) ? RecordKind::kPut : planned_versions::AnyKind(pattern);
  for (uint64_t i = 0, run = 1; i < txns_.size(); ++i, --run) {
    if (run == 0) {
      kind = planned_versions::AnyKind(pattern);
      run = planned_versions::AnyRun(pattern, txns_.size());
    }
    const DrawnTxn& txn = txns_[i];
    const bool may_write = !is_locked && txn.start > committed;
    const bool locks = gets_lock && may_write && i + 1 >= last;
    const bool is_used = i < last ? pattern.Percent(percent) : pattern.OneIn(8);
    if (!locks && !is_used) continue;
    if (locks && kind == RecordKind::kRollback) kind = RecordKind::kPut;
    if (!may_write || kind == RecordKind::kRollback || (!locks && i >= last)) {
      records_.push_back({.key = key, .end = {RecordKind::kRollback, txn.start, txn.start}});
      continue;
    }
    std::string value = kind == RecordKind::kPut ? AnyValue() : "";
    if (locks) {
      const TxnModel::Lock lock = {kind, txn.start, txn.ttl_ms, keys_[txn.primary], value};
      records_.push_back({.key = key, .lock = lock});
      is_locked = true;
    } else {
      records_.push_back({.key = key, .end = {kind, txn.start, txn.commit, std::move(value)}});
      committed = txn.commit;
    }
  }
}

std::string PlannedVersions::AnyBound() {
  if (random_.OneIn(3)) return "";
  std::string key = AnyKey();
  enum KeyChange { kAddByte, kDropByte, kUnchanged };
  const KeyChange change =
      DrawWeighted<KeyChange>(random_, {{kAddByte, 1}, {kDropByte, 1}, {kUnchanged, 6}});
  if (change == kAddByte) key.push_back('\0');
  if (change == kDropByte) key.pop_back();
  return key;
}

}  // namespace tinykv::grading
