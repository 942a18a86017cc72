#include "lsm/table/merging_iterator.h"

#include <algorithm>
#include <string>
#include <utility>

#include "lsm/format/internal_key.h"

namespace tinykv::lsm {
namespace {

// SortedQueueMerge keeps its valid children in a queue, sorted by when their entries are due. After
// a step, the first child sinks to its new place. Usually, one level holds most of the entries, and
// then this takes one comparison.
class SortedQueueMerge final : public Iterator {
 public:
  explicit SortedQueueMerge(std::vector<std::unique_ptr<Iterator>> children)
      : children_(std::move(children)) {}

  bool Valid() const override { return !queue_.empty(); }

  void SeekToFirst() override {
    Restart(/*forward=*/true, [this](size_t i) { children_[i]->SeekToFirst(); });
  }
  void SeekToLast() override {
    Restart(/*forward=*/false, [this](size_t i) { children_[i]->SeekToLast(); });
  }
  void Seek(std::string_view target) override {
    target_.assign(target);
    Restart(/*forward=*/true, [this](size_t i) { children_[i]->Seek(target_); });
  }
  void SeekForPrev(std::string_view target) override {
    target_.assign(target);
    Restart(/*forward=*/false, [this](size_t i) { children_[i]->SeekForPrev(target_); });
  }

  void Next() override { forward_ ? Step() : TurnAround(); }
  void Prev() override { forward_ ? TurnAround() : Step(); }

  std::string_view key() const override { return queue_.front().key; }
  std::string_view value() const override { return children_[queue_.front().child]->value(); }
  absl::Status status() const override { return status_; }

 private:
  struct Head {
    std::string_view key;
    size_t child;
  };

  bool IsDueBefore(const Head& a, const Head& b) const {
    const int order = CompareInternalKeys(a.key, b.key);
    return (order != 0 ? order < 0 : a.child < b.child) == forward_;
  }

  void Advance(Iterator& child) const { forward_ ? child.Next() : child.Prev(); }

  // Calls `place` with the index of each child, and builds the queue from their new positions.
  template <typename Place>
  void Restart(bool forward, Place place) {
    forward_ = forward;
    status_ = absl::OkStatus();
    queue_.clear();
    for (size_t i = 0; i < children_.size(); ++i) {
      place(i);
      if (children_[i]->Valid()) {
        const Head head{children_[i]->key(), i};
        queue_.insert(
            std::ranges::partition_point(queue_, [&](auto& h) { return IsDueBefore(h, head); }),
            head);
      } else if (HasFailed(*children_[i])) {
        return;
      }
    }
  }

  void Step() {
    Iterator& child = *children_[queue_.front().child];
    Advance(child);
    if (!child.Valid()) {
      if (!HasFailed(child)) queue_.erase(queue_.begin());
      return;
    }
    queue_.front().key = child.key();
    for (size_t i = 1; i < queue_.size() && IsDueBefore(queue_[i], queue_[i - 1]); ++i) {
      std::swap(queue_[i], queue_[i - 1]);
    }
  }

  // Moves each child to its first entry that follows the current one in the opposite direction.
  void TurnAround() {
    target_.assign(key());
    const Head from{target_, queue_.front().child};
    Restart(!forward_, [&](size_t i) {
      Iterator& child = *children_[i];
      if (i == from.child) return Advance(child);
      forward_ ? child.Seek(target_) : child.SeekForPrev(target_);
      if (child.Valid() && IsDueBefore({child.key(), i}, from)) Advance(child);
    });
  }

  // Ends the merge if an invalid child has an error.
  bool HasFailed(const Iterator& child) {
    status_ = child.status();
    if (!status_.ok()) queue_.clear();
    return !status_.ok();
  }

  const std::vector<std::unique_ptr<Iterator>> children_;
  std::vector<Head> queue_;
  bool forward_ = true;
  std::string target_;  // a copy, because a target may be the key of a child that moves
  absl::Status status_;
};

class IteratorOverNothing final : public Iterator {
 public:
  explicit IteratorOverNothing(absl::Status status) : status_(std::move(status)) {}

  bool Valid() const override { return false; }
  void SeekToFirst() override {}
  void SeekToLast() override {}
  void Seek(std::string_view) override {}
  void SeekForPrev(std::string_view) override {}
  void Next() override {}
  void Prev() override {}
  std::string_view key() const override { return {}; }
  std::string_view value() const override { return {}; }
  absl::Status status() const override { return status_; }

 private:
  const absl::Status status_;
};

}  // namespace

std::unique_ptr<Iterator> NewMergingIterator(std::vector<std::unique_ptr<Iterator>> children) {
  return std::make_unique<SortedQueueMerge>(std::move(children));
}

std::unique_ptr<Iterator> NewEmptyIterator(absl::Status status) {
  return std::make_unique<IteratorOverNothing>(std::move(status));
}

}  // namespace tinykv::lsm
