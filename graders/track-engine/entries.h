// This file draws sorted entries, and compares a student's iterators with them.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "graders/fakes/iterator_model.h"
#include "graders/track-engine/script.h"
#include "lsm/iterator.h"

namespace tinykv::lsm::track {

using Entries = std::vector<ModelEntry>;

// Shape holds the choices that all data of a run has in common.
struct Shape {
  // A run may have one burst of up to `burst_max` similar writes.
  explicit Shape(Random& random, uint64_t burst_max = 300);

  const std::string& DrawKey(Random& random) const;
  std::string DrawValue(Random& random) const;
  std::string DrawInternalKey(Random& random) const;
  // Returns the user keys of the write with this index among `count`. That is one key, except for
  // the burst, which either repeats its key or appends a counter to it.
  std::vector<std::string> DrawWrittenKeys(Random& random, size_t index, size_t count) const;

  std::vector<std::string> keys;  // ascending; they have any size, and many are neighbours
  Values value_sizes;
  SequenceNumber origin = 0;  // Sequence numbers begin after it.
  uint64_t burst = 1;
  std::vector<ColumnFamilyId> families = {0};  // Writes go to these.
};

// Returns one entry for each number, and those of the burst, but no key twice. Adds a line for each
// number to `done`.
Entries DrawEntries(const Shape& shape, std::span<const uint64_t> numbers, Lines& done);
// Sorts the entries. Those with equal keys keep their order.
Entries Sorted(Entries entries);

// Returns the bytes that `hex` stands for.
std::string BytesOf(std::string_view hex);

std::string ShowUserKey(std::string_view key);
std::string ShowInternalKey(std::string_view key);

// Source is what several ListIterator objects have in common.
struct Source {
  uint64_t moves = 0;
  uint64_t errors = 0;
  CallFaults faults{0, 0};  // decides which moves fail
  absl::Status error = {};  // of these moves
  // An input returns `malformed` instead of the internal key `replaced`.
  std::string replaced = {};
  std::string malformed = {};
  std::function<void()> on_destruction = {};
};

// ListIterator is the input of a student's iterator. It promises no more than Iterator does: each
// move overwrites the bytes of key() and value().
class ListIterator final : public Iterator {
 public:
  // `source` must outlive the iterator.
  ListIterator(Entries sorted, Source& source) : model_(std::move(sorted)), source_(source) {}
  ~ListIterator() override;

  bool Valid() const override { return status_.ok() && model_.Valid(); }
  void SeekToFirst() override { Move({IteratorStep::kSeekToFirst, ""}); }
  void SeekToLast() override { Move({IteratorStep::kSeekToLast, ""}); }
  void Seek(std::string_view target) override { Move({IteratorStep::kSeek, std::string(target)}); }
  void SeekForPrev(std::string_view target) override {
    Move({IteratorStep::kSeekForPrev, std::string(target)});
  }
  void Next() override { Move({IteratorStep::kNext, ""}); }
  void Prev() override { Move({IteratorStep::kPrev, ""}); }
  std::string_view key() const override;
  std::string_view value() const override;
  absl::Status status() const override { return status_; }

 private:
  void Move(const IteratorStep& step);

  IteratorModel model_;
  Source& source_;
  std::string key_;
  std::string value_;
  absl::Status status_;
};

// AsIterator gives a cursor without virtual methods the interface of an Iterator.
template <typename Cursor>
class AsIterator final : public Iterator {
 public:
  explicit AsIterator(Cursor& cursor) : cursor_(cursor) {}

  bool Valid() const override { return cursor_.Valid(); }
  void SeekToFirst() override { cursor_.SeekToFirst(); }
  void SeekToLast() override { cursor_.SeekToLast(); }
  void Seek(std::string_view target) override { cursor_.Seek(target); }
  void SeekForPrev(std::string_view target) override { cursor_.SeekForPrev(target); }
  void Next() override { cursor_.Next(); }
  void Prev() override { cursor_.Prev(); }
  std::string_view key() const override { return cursor_.key(); }
  std::string_view value() const override { return cursor_.value(); }
  absl::Status status() const override { return absl::OkStatus(); }

 private:
  Cursor& cursor_;
};

struct WalkOptions {
  bool user_keys = false;           // otherwise, the iterator has internal keys
  const Source* source = nullptr;   // its errors are the only ones that the iterator may report
  bool reports_all_errors = false;  // otherwise, a right entry is as good as the error
  std::function<Result()> after_move = {};  // makes further checks
};

// Walker moves an iterator, which must then be at the right one of the sorted entries. It counts
// the work "moves".
//
// Thread-safety: none.
class Walker {
 public:
  // `iterator` must be new. All references must outlive the walker.
  Walker(Iterator& iterator, const Shape& shape, Entries sorted, Lines& done,
         WalkOptions options = {});

  // Makes a random move for each number.
  Result Move(std::span<const uint64_t> numbers);
  // Makes one move. A target is an internal key, also with WalkOptions::user_keys.
  Result Move(const IteratorStep& step);
  // Makes the random moves, and then scans in both directions.
  Result Walk(std::span<const uint64_t> numbers);
  // Tells the walker that entries were inserted.
  void Replace(Entries sorted);

 private:
  bool Valid() const { return model_.Valid() && !failed_; }
  uint64_t errors() const { return options_.source == nullptr ? 0 : options_.source->errors; }
  std::string_view OwnKey(std::string_view internal_key) const;
  std::string Show(std::string_view own_key) const;
  IteratorStep DrawStep(Random& random) const;
  Result Do(const IteratorStep& step, bool adds_line);
  // Returns what is wrong with the iterator, or an empty string.
  std::string Mistake();

  Iterator& iterator_;
  const Shape& shape_;
  Lines& done_;
  const WalkOptions options_;
  std::vector<std::string> targets_;  // some of the keys that exist
  IteratorModel model_{Entries()};
  uint64_t errors_at_seek_ = 0;
  bool failed_ = false;
  bool has_moved_ = false;
};

}  // namespace tinykv::lsm::track
