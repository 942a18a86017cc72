// This file implements how RaftLog stores its entries and moves its indexes.
#include <algorithm>
#include <iterator>
#include <utility>

#include "common/base/check.h"
#include "stage2-raftkv/raft/raft_log.h"

namespace tinykv::raft {

RaftLog::RaftLog(Stored stored)
    : entries_{{.term = stored.last_included.term, .index = stored.last_included.index}},
      committed_(stored.committed),
      next_to_apply_(stored.applied + 1) {
  for (Entry& entry : stored.entries) {
    TKV_CHECK(entry.index == last_index() + 1 && "stored indexes have no gaps");
    entries_.push_back(std::move(entry));
  }
  next_to_write_ = last_index() + 1;
  TKV_CHECK(last_included().index <= applied() && "compacted entries have been applied");
  TKV_CHECK(applied() <= committed_ && "only committed entries are applied");
  TKV_CHECK(committed_ <= last_index() && "the stored commit index is in the log");
}

EntryId RaftLog::last() const { return {entries_.back().index, entries_.back().term}; }

const Entry& RaftLog::At(Index index) const {
  TKV_CHECK(index >= first_index() && index <= last_index() && "the log has such an entry");
  return entries_[PositionOf(index)];
}

void RaftLog::Append(Entry entry) {
  TKV_CHECK(entry.term >= last().term && "terms never decrease within a log");
  entry.index = last_index() + 1;
  entries_.push_back(std::move(entry));
}

std::vector<Entry> RaftLog::EntriesFrom(Index from, size_t bytes_max) const {
  TKV_CHECK(from >= first_index() && "compacted entries cannot be read");
  if (from > last_index()) return {};
  const auto first = entries_.begin() + static_cast<ptrdiff_t>(PositionOf(from));
  auto end = first + 1;
  size_t bytes = SizeOf(*first);
  while (end != entries_.end() && (bytes += SizeOf(*end)) <= bytes_max) ++end;
  return {first, end};
}

std::vector<Entry> RaftLog::Unstable() const {
  return {entries_.begin() + static_cast<ptrdiff_t>(PositionOf(next_to_write_)), entries_.end()};
}

void RaftLog::CommitTo(Index index) {
  TKV_CHECK(index <= last_index() && "only existing entries can be committed");
  committed_ = std::max(committed_, index);
}

void RaftLog::StableTo(const EntryId& written) {
  if (TermAt(written.index) != written.term) return;
  next_to_write_ = std::max(next_to_write_, written.index + 1);
}

void RaftLog::AppliedTo(Index index) {
  TKV_CHECK(index <= committed_ && "only committed entries can be applied");
  TKV_CHECK(index < next_to_write_ && "only entries on this disk can be applied");
  next_to_apply_ = std::max(next_to_apply_, index + 1);
}

void RaftLog::CompactTo(Index index) {
  TKV_CHECK(index <= applied() && "only applied entries can be compacted");
  if (index <= last_included().index) return;
  entries_.erase(entries_.begin(), entries_.begin() + static_cast<ptrdiff_t>(PositionOf(index)));
  entries_.front().data = Payload();
}

void RaftLog::Restore(const EntryId& last) {
  TKV_CHECK(last.index > committed_ && "an older snapshot must not be restored");
  entries_ = {{.term = last.term, .index = last.index}};
  committed_ = last.index;
  next_to_apply_ = next_to_write_ = last.index + 1;
}

}  // namespace tinykv::raft
