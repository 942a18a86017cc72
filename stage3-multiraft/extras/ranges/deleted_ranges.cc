#include "stage3-multiraft/extras/ranges/deleted_ranges.h"

#include <algorithm>

namespace tinykv::ranges {
namespace {

using rangepb::DeletedRange;

bool EndsBefore(const DeletedRange& first, const DeletedRange& second) {
  return !first.end_key().empty() && first.end_key() <= second.start_key();
}

DeletedRange Joined(const DeletedRange& a, const DeletedRange& b) {
  DeletedRange both;
  both.set_start_key(std::min(a.start_key(), b.start_key()));
  if (!a.end_key().empty() && !b.end_key().empty()) {
    both.set_end_key(std::max(a.end_key(), b.end_key()));
  }
  both.set_timestamp(std::max(a.timestamp(), b.timestamp()));
  return both;
}

}  // namespace

void AddDeletion(rangepb::DeletedRanges& all, const DeletedRange& range, uint64_t safe_point) {
  auto& list = *all.mutable_ranges();
  const auto is_needless = [&](const DeletedRange& old) {
    return old.timestamp() < safe_point ||
           (old.start_key() == range.start_key() && old.end_key() == range.end_key());
  };
  list.erase(std::remove_if(list.begin(), list.end(), is_needless), list.end());
  *list.Add() = range;
  while (list.size() > 2 && all.ByteSizeLong() > kDeletedRangesBytesMax) {
    list[1] = Joined(list[0], list[1]);
    list.erase(list.begin());
  }
}

uint64_t LastDeletion(const rangepb::DeletedRanges& all, const DeletedRange& range) {
  uint64_t last = 0;
  for (const DeletedRange& deleted : all.ranges()) {
    if (EndsBefore(deleted, range) || EndsBefore(range, deleted)) continue;
    last = std::max(last, deleted.timestamp());
  }
  return last;
}

}  // namespace tinykv::ranges
