#include "database/txn/locks/memory_locks.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "common/base/limit.h"
#include "common/base/status.h"
#include "stage4-txn/txn/extras/write_edits.h"

namespace tinykv::txn {
namespace {

using HeldLock = MemoryLocks::Entry;

// Returns the place of `key` in `table`, and whether it is there.
auto PlaceIn(auto& table, std::string_view key) {
  const auto at =
      std::ranges::partition_point(table, [key](const auto& held) { return held->key < key; });
  return std::pair(at, at != table.end() && (*at)->key == key);
}

// Returns whether `lock` was taken in the region and the term of `context`.
bool Counts(const HeldLock& lock, const kvrpcpb::Context& context) {
  return lock.region == context.region_id() && lock.term == context.term();
}

// MergedLockIterator shows the stored locks and those in memory.
class MergedLockIterator final : public StorageIterator {
 public:
  MergedLockIterator(std::unique_ptr<StorageIterator> stored, std::vector<const HeldLock*> held)
      : stored_(std::move(stored)), held_(std::move(held)) {}

  bool Valid() const override { return stored_->Valid() || (HasHeld() && status().ok()); }
  void SeekToFirst() override {
    stored_->SeekToFirst();
    Begin(0, 1);
  }
  void SeekToLast() override {
    stored_->SeekToLast();
    Begin(std::ssize(held_) - 1, -1);
  }
  void Seek(std::string_view target) override {
    stored_->Seek(target);
    Begin(std::ranges::lower_bound(held_, target, {}, KeyOf) - held_.begin(), 1);
  }
  void SeekForPrev(std::string_view target) override {
    stored_->SeekForPrev(target);
    Begin(std::ranges::upper_bound(held_, target, {}, KeyOf) - held_.begin() - 1, -1);
  }
  void Next() override {
    if (step_ < 0) Seek(std::string(key()));
    Step(&StorageIterator::Next);
  }
  void Prev() override {
    if (step_ > 0) SeekForPrev(std::string(key()));
    Step(&StorageIterator::Prev);
  }
  std::string_view key() const override { return IsAtHeld() ? KeyOf(held_[at_]) : stored_->key(); }
  std::string_view value() const override {
    return IsAtHeld() ? held_[at_]->record : stored_->value();
  }
  absl::Status status() const override { return stored_->status(); }

 private:
  static std::string_view KeyOf(const HeldLock* lock) { return lock->key; }

  bool HasHeld() const { return at_ >= 0 && at_ < std::ssize(held_); }
  bool IsAtHeld() const {
    if (!HasHeld() || !stored_->Valid()) return HasHeld();
    return step_ > 0 ? KeyOf(held_[at_]) < stored_->key() : KeyOf(held_[at_]) > stored_->key();
  }
  void Begin(ptrdiff_t at, int step) {
    at_ = at;
    step_ = step;
  }
  void Step(void (StorageIterator::*move)()) {
    if (!Valid()) return;  // The change of the direction has failed.
    const bool is_stored = !IsAtHeld();
    if (HasHeld() && KeyOf(held_[at_]) == key()) at_ += step_;
    if (is_stored) (*stored_.*move)();
  }

  const std::unique_ptr<StorageIterator> stored_;
  const std::vector<const HeldLock*> held_;  // sorted
  ptrdiff_t at_ = -1;
  int step_ = 1;
};

class MemoryLockReader final : public StorageReader {
 public:
  MemoryLockReader(std::unique_ptr<StorageReader> stored,
                   std::shared_ptr<const MemoryLocks::Table> table)
      : stored_(std::move(stored)), table_(std::move(table)) {}

  kvrpcpb::Context context() const override { return stored_->context(); }
  absl::Status Covers(std::string_view key) const override { return stored_->Covers(key); }

  absl::StatusOr<std::optional<std::string>> Get(ColumnFamily family,
                                                 std::string_view key) override {
    auto found = stored_->Get(family, key);
    if (family != ColumnFamily::kLock || !found.ok() || *found) return found;
    const auto [held, is_held] = PlaceIn(*table_, key);
    if (!is_held || !Counts(**held, context())) return found;
    return (*held)->record;
  }

  std::unique_ptr<StorageIterator> NewIterator(ColumnFamily family,
                                               const IterateOptions& options) override {
    auto stored = stored_->NewIterator(family, options);
    if (family != ColumnFamily::kLock) return stored;
    const kvrpcpb::Context read = context();
    std::vector<const HeldLock*> held;
    for (const auto& lock : *table_) {
      const std::string& key = lock->key;
      const bool is_wanted = (!options.lower_bound || key >= *options.lower_bound) &&
                             (!options.upper_bound || key < *options.upper_bound) &&
                             (!options.prefix || key.starts_with(*options.prefix));
      if (is_wanted && Counts(*lock, read) && Covers(key).ok()) held.push_back(lock.get());
    }
    if (held.empty()) return stored;
    return std::make_unique<MergedLockIterator>(std::move(stored), std::move(held));
  }

 private:
  const std::unique_ptr<StorageReader> stored_;
  const std::shared_ptr<const MemoryLocks::Table> table_;
};

}  // namespace

asio::awaitable<absl::Status> MemoryLocks::Write(const kvrpcpb::Context& context, WriteSet writes) {
  std::vector<std::string> keys;
  if (size_ > 0) {
    const auto table = Current();
    RemoveWritesIf(writes, [&](const Modify& modify) {
      if (modify.column_family != ColumnFamily::kLock) return false;
      const auto [at, is_held] = PlaceIn(*table, modify.key);
      if (!is_held) return false;
      keys.push_back(modify.key);
      if (modify.type == Modify::Type::kPut) (*at)->may_be_stored = true;
      return !(*at)->may_be_stored && Counts(**at, context);
    });
  }
  if (keys.empty()) return storage_.Write(context, std::move(writes));
  return WriteAndErase(context, std::move(writes), std::move(keys));
}

asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> MemoryLocks::Reader(
    const kvrpcpb::Context& context) {
  return size_ == 0 ? storage_.Reader(context) : ReaderWithLocks(context);
}

uint64_t MemoryLocks::Hold(const kvrpcpb::Context& read, const WriteSet& locks) {
  MutexLock lock(mutex_);
  const size_t locks_max = LimitOf("locks in memory", kLocksMax, 1);
  if (refuses_ || table_->size() + locks.modifies().size() > locks_max) return 0;
  const uint64_t group = ++groups_;
  Table table = *table_;
  for (const Modify& modify : locks.modifies()) {
    auto [at, is_held] = PlaceIn(table, modify.key);
    if (!is_held) at = table.emplace(at);
    auto entry = std::make_shared<Entry>();
    entry->key = modify.key;
    entry->record = modify.value;
    entry->region = read.region_id();
    entry->term = read.term();
    entry->group = group;
    *at = std::move(entry);
  }
  Publish(std::move(table));
  return group;
}

void MemoryLocks::RefuseMore() {
  MutexLock lock(mutex_);
  refuses_ = true;
}

bool MemoryLocks::Has(uint64_t group) const {
  const auto table = Current();
  return std::ranges::any_of(*table, [group](const auto& held) { return held->group == group; });
}

std::vector<std::string> MemoryLocks::Drop(uint64_t group) {
  std::vector<std::string> keys;
  Table kept;
  MutexLock lock(mutex_);
  for (const auto& held : *table_) {
    held->group == group ? keys.push_back(held->key) : kept.push_back(held);
  }
  Publish(std::move(kept));
  return keys;
}

std::shared_ptr<const MemoryLocks::Table> MemoryLocks::Current() const {
  MutexLock lock(mutex_);
  return table_;
}

void MemoryLocks::Erase(const std::vector<std::string>& keys) {
  MutexLock lock(mutex_);
  Table table = *table_;
  for (const std::string& key : keys) {
    if (const auto [at, is_held] = PlaceIn(table, key); is_held) table.erase(at);
  }
  Publish(std::move(table));
}

void MemoryLocks::Publish(Table table) {
  size_ = table.size();
  table_ = std::make_shared<Table>(std::move(table));
}

asio::awaitable<absl::Status> MemoryLocks::WriteAndErase(const kvrpcpb::Context& context,
                                                         WriteSet writes,
                                                         std::vector<std::string> keys) {
  if (!writes.empty()) TKV_CO_RETURN_IF_ERROR(co_await storage_.Write(context, std::move(writes)));
  Erase(keys);
  co_return absl::OkStatus();
}

asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> MemoryLocks::ReaderWithLocks(
    const kvrpcpb::Context& context) {
  // In this order, a lock that is being stored appears at least once.
  std::shared_ptr<const Table> table = Current();
  TKV_CO_ASSIGN_OR_RETURN(auto stored, co_await storage_.Reader(context));
  co_return std::make_unique<MemoryLockReader>(std::move(stored), std::move(table));
}

}  // namespace tinykv::txn
