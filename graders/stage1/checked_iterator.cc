#include "graders/stage1/checked_iterator.h"

#include <iterator>
#include <utility>

#include "common/base/strings.h"

namespace tinykv::grading {

CheckedIterator::CheckedIterator(std::unique_ptr<StorageIterator> iterator, Pairs pairs,
                                 const IterateOptions& options)
    : iterator_(std::move(iterator)), pairs_(std::move(pairs)) {
  std::erase_if(pairs_, [&options](const auto& pair) {
    const std::string& key = pair.first;
    return (options.lower_bound.has_value() && key < *options.lower_bound) ||
           (options.upper_bound.has_value() && key >= *options.upper_bound) ||
           (options.prefix.has_value() && !key.starts_with(*options.prefix));
  });
  at_ = pairs_.end();
}

void CheckedIterator::Do(Move move, const std::string& target) {
  switch (move) {
    case Move::kSeekToFirst:
      at_ = pairs_.begin();
      return iterator_->SeekToFirst();
    case Move::kNext:
      if (!has_position()) return;
      ++at_;
      return iterator_->Next();
    case Move::kPrev:
      if (!has_position()) return;
      at_ = Before(at_);
      return iterator_->Prev();
    case Move::kSeek:
      at_ = pairs_.lower_bound(target);
      return iterator_->Seek(target);
    case Move::kSeekForPrev:
      at_ = Before(pairs_.upper_bound(target));
      return iterator_->SeekForPrev(target);
    case Move::kSeekToLast:
      at_ = Before(pairs_.end());
      return iterator_->SeekToLast();
  }
}

std::string CheckedIterator::Difference() const {
  const bool is_valid = iterator_->Valid();
  if (!status().ok()) return is_valid ? "has an error and is still valid; it must be invalid" : "";
  const bool is_same = has_position() ? is_valid && iterator_->key() == at_->first &&
                                            iterator_->value() == at_->second
                                      : !is_valid;
  if (is_same) return "";
  const auto show = [](std::string_view key, std::string_view value) {
    return Concat(Quote(key, 12), " = ", Quote(value, 12));
  };
  return Concat("is at ", is_valid ? show(iterator_->key(), iterator_->value()) : "no pair",
                " and must be at ", has_position() ? show(at_->first, at_->second) : "no pair");
}

CheckedIterator::Pairs::const_iterator CheckedIterator::Before(Pairs::const_iterator at) const {
  return at == pairs_.begin() ? pairs_.end() : std::prev(at);
}

}  // namespace tinykv::grading
