// CheckedIterator moves an iterator of the storage, and compares it with a position in a map.
//
// Thread-safety: none.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "common/storage/storage.h"

namespace tinykv::grading {

class CheckedIterator {
 public:
  enum class Move { kSeekToFirst, kNext, kPrev, kSeek, kSeekForPrev, kSeekToLast };

  // `iterator` must show those of `pairs` that `options` allow.
  CheckedIterator(std::unique_ptr<StorageIterator> iterator,
                  std::map<std::string, std::string> pairs, const IterateOptions& options);

  CheckedIterator(const CheckedIterator&) = delete;
  CheckedIterator& operator=(const CheckedIterator&) = delete;

  // Makes a move, unless it requires a position and there is none. `target` is that of a seek.
  // REQUIRES: Difference() is empty, and status() is OK.
  void Do(Move move, const std::string& target);

  // Returns text such as: is at "a" = "1" and must be at no pair. Returns "" if the iterator is at
  // the right pair, or is invalid because of an error.
  std::string Difference() const;

  absl::Status status() const { return iterator_->status(); }
  bool has_position() const { return at_ != pairs_.end(); }

 private:
  using Pairs = std::map<std::string, std::string>;

  Pairs::const_iterator Before(Pairs::const_iterator at) const;

  const std::unique_ptr<StorageIterator> iterator_;
  Pairs pairs_;
  Pairs::const_iterator at_;
};

}  // namespace tinykv::grading
