// This file draws sorted entries, and compares a student's iterators with them.
#pragma once

#include <cstdint>
#include <optional>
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

// Keys often repeat, or are prefixes of each other. Some are empty, and some are long.
std::string DrawUserKey(Random& random);
std::string DrawInternalKey(Random& random);
std::string DrawValue(Random& random);

// Returns one entry for each number, but no key twice. Adds a line for each to `done`.
Entries DrawEntries(std::span<const uint64_t> numbers, Lines& done);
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
  uint64_t fails_every = 0;  // each move with a multiple of this number fails; 0 means none
};

// ListIterator is the input of a student's iterator. It promises no more than Iterator does: each
// move overwrites the bytes of key() and value().
class ListIterator final : public Iterator {
 public:
  // `source` must outlive the iterator.
  ListIterator(Entries sorted, Source& source) : model_(std::move(sorted)), source_(source) {}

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
  bool user_keys = false;          // otherwise, the iterator has internal keys
  const Source* source = nullptr;  // its errors are the only ones that the iterator may report
};

// Makes a random move for each number, and then scans in both directions. After each move, the new
// `iterator` must be at the right one of the `sorted` entries.
Result Walk(Iterator& iterator, Entries sorted, std::span<const uint64_t> moves, Lines& done,
            const WalkOptions& options = {});

}  // namespace tinykv::lsm::track
