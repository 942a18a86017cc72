#include "stage2-raftkv/raft/raft_log.h"

#include <algorithm>
#include <iterator>
#include <tuple>

#include "common/base/check.h"

namespace tinykv::raft {

std::optional<Term> RaftLog::TermAt(Index index) const {
  if (index < last_included().index || index > last_index()) return std::nullopt;
  return entries_[PositionOf(index)].term;
}

bool RaftLog::IsUpToDate(const EntryId& other) const {
  const Entry& mine = entries_.back();
  return std::tie(other.term, other.index) >= std::tie(mine.term, mine.index);
}

std::optional<Index> RaftLog::TryAppend(const EntryId& previous,
                                        const std::vector<Entry>& entries) {
  const auto is_known = [this](const auto& entry) {
    return entry.index < last_included().index || TermAt(entry.index) == entry.term;
  };
  if (!is_known(previous)) return std::nullopt;
  // If two logs share an entry, they share all entries before it. So look for the last shared one.
  const auto first_new = std::find_if(entries.rbegin(), entries.rend(), is_known).base();
  if (first_new != entries.end()) {
    TKV_CHECK(first_new->index > committed_ && "a committed entry is never replaced");
    entries_.resize(PositionOf(first_new->index));
    entries_.insert(entries_.end(), first_new, entries.end());
    next_to_write_ = std::min(next_to_write_, first_new->index);
  }
  return previous.index + entries.size();
}

std::vector<Entry> RaftLog::NextToApply(size_t bytes_max) const {
  std::vector<Entry> next = EntriesFrom(next_to_apply_, bytes_max);
  const Index end = std::min(committed_ + 1, next_to_write_);
  while (!next.empty() && next.back().index >= end) next.pop_back();
  return next;
}

}  // namespace tinykv::raft
