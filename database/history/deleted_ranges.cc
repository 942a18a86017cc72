#include "database/history/deleted_ranges.h"

#include <algorithm>

#include "common/base/limit.h"
#include "common/base/status.h"

namespace tinykv::ranges {
namespace {

using rangepb::DeletedRange;

bool EndsBefore(const DeletedRange& first, const DeletedRange& second) {
  return !first.end_key().empty() && first.end_key() <= second.start_key();
}

// Returns whether `outer` refuses all that `inner` does.
bool Includes(const DeletedRange& outer, const DeletedRange& inner) {
  return outer.timestamp() >= inner.timestamp() && outer.since() <= inner.since() &&
         (outer.cause() == inner.cause() || outer.cause() == DeletedRange::Several) &&
         outer.start_key() <= inner.start_key() &&
         (outer.end_key().empty() ||
          (!inner.end_key().empty() && inner.end_key() <= outer.end_key()));
}

bool Adjoin(const DeletedRange& a, const DeletedRange& b) {
  return (!a.end_key().empty() && a.end_key() == b.start_key()) ||
         (!b.end_key().empty() && b.end_key() == a.start_key());
}

DeletedRange Joined(const DeletedRange& a, const DeletedRange& b) {
  DeletedRange both;
  both.set_start_key(std::min(a.start_key(), b.start_key()));
  if (!a.end_key().empty() && !b.end_key().empty()) {
    both.set_end_key(std::max(a.end_key(), b.end_key()));
  }
  both.set_timestamp(std::max(a.timestamp(), b.timestamp()));
  both.set_since(std::min(a.since(), b.since()));
  both.set_cause(a.cause() == b.cause() ? a.cause() : DeletedRange::Several);
  return both;
}

const char* CauseText(DeletedRange::Cause cause) {
  switch (cause) {
    case DeletedRange::Deletion:
      return "was deleted with its history";
    case DeletedRange::Restore:
      return "was restored from a backup";
    case DeletedRange::Recovery:
      return "may have lost writes in the recovery";
    case DeletedRange::SchedulerLoss:
      return "may have lost its history before the scheduler was rebuilt";
    default:
      return "may have been deleted, restored or recovered";
  }
}

}  // namespace

DeletedRange RangeOf(std::string_view start, std::string_view end) {
  DeletedRange range;
  range.set_start_key(std::string(start));
  range.set_end_key(std::string(end));
  return range;
}

bool Overlap(const DeletedRange& a, const DeletedRange& b) {
  return !EndsBefore(a, b) && !EndsBefore(b, a);
}

void AddDeletion(rangepb::DeletedRanges& all, const DeletedRange& range, uint64_t safe_point) {
  if (range.cause() == DeletedRange::Restore) {
    all.set_restored_at(std::max(all.restored_at(), range.timestamp()));
  }
  auto& list = *all.mutable_ranges();
  const auto has_it = [&](const DeletedRange& old) { return Includes(old, range); };
  if (std::any_of(list.begin(), list.end(), has_it)) return;
  const auto is_needless = [&](const DeletedRange& old) {
    return old.timestamp() < safe_point || Includes(range, old);
  };
  list.erase(std::remove_if(list.begin(), list.end(), is_needless), list.end());
  *list.Add() = range;
  for (int i = list.size() - 1; i > 0 && list[i - 1].timestamp() > list[i].timestamp(); --i) {
    list.SwapElements(i - 1, i);
  }
  const size_t bytes_max = LimitOf("bytes of all breaks", kDeletedRangesBytesMax, 32);
  while (list.size() > 2 && all.ByteSizeLong() > bytes_max) {
    // A large deletion has a break for each region. Joining these affects no other keys.
    auto first = std::adjacent_find(list.begin(), list.end(), Adjoin);
    if (first == list.end()) first = list.begin();
    *(first + 1) = Joined(*first, *(first + 1));
    list.erase(first);
  }
}

const DeletedRange* LastBreak(const rangepb::DeletedRanges& all, const DeletedRange& range) {
  const DeletedRange* last = nullptr;
  for (const DeletedRange& one : all.ranges()) {
    if (Overlap(one, range) && (last == nullptr || one.timestamp() > last->timestamp())) {
      last = &one;
    }
  }
  return last;
}

absl::Status CheckUnbroken(const rangepb::DeletedRanges& all, const DeletedRange& range,
                           uint64_t timestamp) {
  for (const DeletedRange& one : all.ranges()) {
    if (timestamp >= one.timestamp() || timestamp < one.since() || !Overlap(one, range)) continue;
    return FailedPrecondition("the data of timestamp ", timestamp,
                              " can no longer be read: a range of the keys ",
                              BreakText(one.cause(), one.timestamp()));
  }
  return absl::OkStatus();
}

std::string BreakText(DeletedRange::Cause cause, uint64_t timestamp) {
  return Concat(CauseText(cause), " at ", timestamp);
}

absl::StatusOr<rangepb::DeletedRanges> ParseDeletions(const std::string& record) {
  rangepb::DeletedRanges all;
  if (all.ParseFromString(record)) return all;
  return DataLoss("the scheduler's record of deleted ranges is damaged");
}

}  // namespace tinykv::ranges
