#include "database/undo/undo.h"

#include <algorithm>
#include <set>
#include <utility>

#include "common/base/limit.h"
#include "common/base/status.h"
#include "common/client/txn/blocking.h"

namespace tinykv::ctl::undo {
namespace {

// An undo of at most this size is one transaction.
constexpr Limit<uint64_t> kAtomicKeysMax = {"keys of an atomic undo", 10'000, 2};
constexpr uint64_t kAtomicBytesMax = 16 << 20;
// A larger one has steps of this size, so that other writers wait only briefly.
constexpr Limit<uint64_t> kUndoStepKeysMax = {"keys of a step of an undo", 1000, 2};
constexpr uint64_t kUndoStepBytesMax = 2 << 20;

uint64_t BytesOf(const Item& item) {
  const auto size = [](const std::optional<std::string>& value) {
    return value ? value->size() : 0;
  };
  return item.key.size() + size(item.before) + size(item.current);
}

std::optional<std::string> TakeValue(Values& values, const std::string& key) {
  const auto found = values.find(key);
  return found == values.end() ? std::nullopt : std::optional(std::move(found->second));
}

// ItemReader turns sorted changes into items. Only some of them get `before`, and none `current`.
class ItemReader {
 public:
  ItemReader(backup::ChangeSorter::Source changes, const Request& request)
      : changes_(std::move(changes)), request_(request) {}

  // Returns at most `count` items, and none at the end.
  absl::StatusOr<std::vector<Item>> Next(size_t count) {
    if (!std::exchange(has_begun_, true)) {
      TKV_ASSIGN_OR_RETURN(next_, changes_());
    }
    std::vector<Item> items;
    for (uint64_t bytes = 0; next_ && items.size() < count && bytes < kUndoStepBytesMax;) {
      TKV_ASSIGN_OR_RETURN(std::optional<Item> item, ReadKey());
      if (!item) continue;
      bytes += BytesOf(*item) + (item->wrong ? item->wrong->size() : 0) +
               item->commits.size() * sizeof(uint64_t);
      items.push_back(*std::move(item));
    }
    return items;
  }

 private:
  // Reads the changes of one key, the newest first. Returns nullopt if none is part of the mistake.
  absl::StatusOr<std::optional<Item>> ReadKey() {
    Item item = {.key = next_->key()};
    bool is_in_mistake = false;
    while (next_ && next_->key() == item.key) {
      std::optional<std::string> value;
      if (next_->has_value()) value = std::move(*next_->mutable_value());
      const uint64_t commit = next_->commit_version();
      if (commit <= request_.until) {
        item.was_put = item.was_put || value.has_value();
        const bool counts = !request_.only_deletions || (!value && !is_in_mistake);
        if (counts && item.commits.size() < kCountedCommitsMax) item.commits.push_back(commit);
      }
      if (is_in_mistake) {
        if (request_.only_deletions && !item.before) item.before = std::move(value);
      } else if (commit > request_.until || (request_.only_deletions && value)) {
        item.has_later_commit = true;
      } else {
        is_in_mistake = true;
        item.wrong = std::move(value);
      }
      TKV_ASSIGN_OR_RETURN(next_, changes_());
    }
    return is_in_mistake ? std::optional(std::move(item)) : std::nullopt;
  }

  backup::ChangeSorter::Source changes_;
  const Request& request_;
  std::optional<kvextpb::Change> next_;
  bool has_begun_ = false;
};

// SplitCounter counts the transactions of which some changes are reverted, and others are kept. It
// takes all changes with one commit timestamp for one transaction.
class SplitCounter {
 public:
  void Revert(uint64_t commit) { Add(reverted_, commit); }
  void Keep(uint64_t commit) { Add(kept_, commit); }
  // Does the same as Keep(), but needs less memory. REQUIRES: Revert() is not called again.
  void KeepLast(uint64_t commit) {
    if (reverted_.contains(commit)) kept_.insert(commit);
  }

  uint64_t Count() const {
    return std::ranges::count_if(kept_, [this](uint64_t one) { return reverted_.contains(one); });
  }
  absl::Status status() const {
    return is_full_ ? ResourceExhausted("the period has too many transactions") : absl::OkStatus();
  }

 private:
  void Add(std::set<uint64_t>& commits, uint64_t commit) {
    is_full_ = is_full_ || commits.size() >= kCountedCommitsMax;
    if (commits.size() < kCountedCommitsMax) commits.insert(commit);
  }

  std::set<uint64_t> reverted_;
  std::set<uint64_t> kept_;
  bool is_full_ = false;
};

}  // namespace

Fate Item::fate() const {
  if (current == before) return Fate::kAsBefore;
  // The values differ without a known commit if the history has a gap.
  if (has_later_commit || current != wrong) return Fate::kWrittenAgain;
  if (!before) return Fate::kGoes;
  return wrong ? Fate::kReverts : Fate::kReturns;
}

absl::StatusOr<Plan> Undo::Preview(ItemVisitor visit) {
  TKV_RETURN_IF_ERROR(history_.CheckKnown(request_.after, request_.until));
  SplitCounter splits;
  TKV_RETURN_IF_ERROR(history_.ReadChanges(request_.after, [&](kvextpb::Change& change) {
    if (change.commit_version() > request_.until) change.clear_value();  // Only its key matters.
    if (request_.only_deletions && change.has_value()) splits.Keep(change.commit_version());
    return changes_.Add(change);
  }));
  Plan plan;
  uint64_t bytes = 0;
  TKV_RETURN_IF_ERROR(ForEachItem([&](Item& item) {
    if (item.before == item.wrong) {
      ++(!item.wrong && item.was_put ? plan.added_and_deleted : plan.same_after);
      return absl::OkStatus();
    }
    ++plan.keys[static_cast<size_t>(item.fate())];
    for (const uint64_t commit : item.commits) {
      if (Writes(item)) {
        splits.Revert(commit);
      } else if (item.fate() == Fate::kWrittenAgain) {
        splits.Keep(commit);
      }
    }
    if (Writes(item)) {
      ++plan.writes;
      bytes += BytesOf(item);
    }
    visit(item);
    return absl::OkStatus();
  }));
  plan.is_atomic = plan.writes <= 1 || (plan.writes <= kAtomicKeysMax && bytes <= kAtomicBytesMax);
  if (plan.writes == 0) return plan;
  // Another range may have lost its history. That must not prevent the undo of this one.
  plan.split_count_error =
      history_.ReadOtherChanges(request_.after, request_.until, [&](const kvextpb::Change& change) {
        splits.KeepLast(change.commit_version());
        return absl::OkStatus();
      });
  plan.split_count_error.Update(splits.status());
  plan.split_transactions = splits.Count();
  return plan;
}

absl::Status Undo::Apply(const Plan& plan, Outcome& outcome, ItemVisitor on_left_alone,
                         absl::FunctionRef<void()> on_progress) {
  std::vector<Item> step;
  uint64_t bytes = 0;
  const auto add = [&](Item& item) {
    if (item.before == item.wrong) return absl::OkStatus();
    item.commits = std::vector<uint64_t>();  // A step does not need their memory.
    if (Writes(item)) {
      bytes += BytesOf(item);
      step.push_back(std::move(item));
    } else if (item.fate() == Fate::kWrittenAgain) {
      ++outcome.left_alone;
      on_left_alone(item);
    }
    if (plan.is_atomic || (step.size() < kUndoStepKeysMax && bytes < kUndoStepBytesMax)) {
      return absl::OkStatus();
    }
    bytes = 0;
    TKV_RETURN_IF_ERROR(Commit(std::exchange(step, {}), outcome, on_left_alone));
    on_progress();
    return absl::OkStatus();
  };
  TKV_RETURN_IF_ERROR(ForEachItem(add));
  return step.empty() ? absl::OkStatus() : Commit(std::move(step), outcome, on_left_alone);
}

bool Undo::Writes(const Item& item) const {
  const Fate fate = item.fate();
  return fate == Fate::kWrittenAgain ? request_.overwrites : fate != Fate::kAsBefore;
}

absl::Status Undo::ForEachItem(absl::FunctionRef<absl::Status(Item&)> visit) {
  TKV_ASSIGN_OR_RETURN(ValueReader read_old, history_.ValuesAt(request_.after));
  TKV_ASSIGN_OR_RETURN(ValueReader read_current, history_.ValuesAt(history_.now()));
  ItemReader reader(changes_.Read(), request_);
  // The sizes of the old values are unknown, so the number of keys follows those read so far.
  for (uint64_t count = 1;;) {
    TKV_ASSIGN_OR_RETURN(std::vector<Item> items, reader.Next(count));
    if (items.empty()) return absl::OkStatus();
    std::vector<std::string> keys;
    for (const Item& item : items) keys.push_back(item.key);
    TKV_ASSIGN_OR_RETURN(Values old, read_old(keys));
    TKV_ASSIGN_OR_RETURN(Values current, read_current(keys));
    uint64_t bytes = 1;
    for (Item& item : items) {
      if (!item.before) item.before = TakeValue(old, item.key);
      item.current = TakeValue(current, item.key);
      bytes += BytesOf(item);
      TKV_RETURN_IF_ERROR(visit(item));
    }
    count = std::clamp<uint64_t>(kUndoStepBytesMax * items.size() / bytes, 1,
                                 std::min<uint64_t>(4 * count, kUndoStepKeysMax));
  }
}

absl::StatusOr<uint64_t> Undo::NoteLaterCommits(std::vector<Item>& items, uint64_t after) {
  if (request_.overwrites) return after;
  backup::ClusterHistory& cluster = history_.sources().cluster;
  TKV_ASSIGN_OR_RETURN(const uint64_t now, cluster.Now());
  const backup::Selection later = {items.front().key, items.back().key + '\0', after, now};
  TKV_RETURN_IF_ERROR(cluster.ReadChanges(later, [&](const kvextpb::Change& change) {
    const auto item = std::ranges::lower_bound(items, change.key(), {}, &Item::key);
    if (item != items.end() && item->key == change.key()) item->has_later_commit = true;
    return absl::OkStatus();
  }));
  return now;
}

absl::Status Undo::Commit(std::vector<Item> items, Outcome& outcome, ItemVisitor on_left_alone) {
  // The user may have thought for a long time. Those changes are read while no key is locked.
  TKV_ASSIGN_OR_RETURN(uint64_t checked, NoteLaterCommits(items, history_.now()));
  const auto revert = [&](blocking::Transaction& txn) -> absl::Status {
    std::vector<std::string> keys;
    for (const Item& item : items) {
      if (request_.overwrites || !item.has_later_commit) keys.push_back(item.key);
    }
    // Without these locks, a busy range would let a large transaction fail again and again.
    TKV_ASSIGN_OR_RETURN(Values current, txn.GetManyForUpdate(keys));
    TKV_ASSIGN_OR_RETURN(checked, NoteLaterCommits(items, checked));
    for (Item& item : items) {
      if (!std::ranges::binary_search(keys, item.key)) continue;
      item.current = TakeValue(current, item.key);
      if (Writes(item)) item.before ? txn.Put(item.key, *item.before) : txn.Delete(item.key);
    }
    return absl::OkStatus();
  };
  TKV_ASSIGN_OR_RETURN(const uint64_t commit,
                       blocking::Run(history_.sources().cluster.database(), revert));
  const uint64_t undone_before = outcome.undone;
  for (const Item& item : items) {
    if (Writes(item)) {
      ++outcome.undone;
    } else if (item.fate() == Fate::kWrittenAgain) {
      ++outcome.left_alone;
      on_left_alone(item);
    }
  }
  if (outcome.undone == undone_before) return absl::OkStatus();
  if (outcome.transactions++ == 0) outcome.first_commit = commit;
  outcome.last_commit = commit;
  return absl::OkStatus();
}

}  // namespace tinykv::ctl::undo
