#include "database/client/range_set.h"

#include <iterator>
#include <utility>

namespace tinykv {

void RangeSet::Add(std::string start, std::string end) {
  constexpr size_t kNodeBytes = 100;
  if (!IsBeforeEnd(start, end)) return;
  const auto reaches = [](const std::string& bound, const std::string& key) {
    return bound.empty() || key <= bound;
  };
  auto next = ranges_.upper_bound(start);
  if (next != ranges_.begin() && reaches(std::prev(next)->second, start)) start = (--next)->first;
  for (; next != ranges_.end() && reaches(end, next->first); next = ranges_.erase(next)) {
    if (!end.empty() && IsBeforeEnd(end, next->second)) end = next->second;
    bytes_ -= kNodeBytes + next->first.size() + next->second.size();
  }
  bytes_ += kNodeBytes + start.size() + end.size();
  ranges_.emplace_hint(next, std::move(start), std::move(end));
}

bool RangeSet::Contains(const std::string& key) const {
  const auto next = ranges_.upper_bound(key);
  return next != ranges_.begin() && IsBeforeEnd(key, std::prev(next)->second);
}

}  // namespace tinykv
