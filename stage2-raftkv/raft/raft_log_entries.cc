// This file implements how RaftLog stores its entries and moves its indexes.
#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>

#include "common/base/check.h"
#include "stage2-raftkv/raft/raft_log.h"

namespace tinykv::raft {

RaftLog::RaftLog(Stored stored)
    : last_included_(stored.last_included),
      entries_(std::make_move_iterator(stored.entries.begin()),
               std::make_move_iterator(stored.entries.end())),
      committed_(stored.committed),
      applied_(stored.applied),
      stable_(last_included_.index + entries_.size()) {
  TKV_CHECK(last_included_.index <= applied_ && "compacted entries have been applied");
  TKV_CHECK(applied_ <= committed_ && "only committed entries are applied");
  TKV_CHECK(committed_ <= last_index() && "the stored commit index is in the log");
  for (size_t i = 0; i < entries_.size(); ++i) {
    TKV_CHECK(entries_[i].index == first_index() + i && "stored indexes have no gaps");
  }
}

EntryId RaftLog::last() const { return {last_index(), TermAt(last_index()).value_or(0)}; }

void RaftLog::Append(Entry entry) {
  TKV_CHECK(entry.term >= last().term && "terms never decrease within a log");
  entry.index = last_index() + 1;
  entries_.push_back(std::move(entry));
}

std::vector<Entry> RaftLog::EntriesFrom(Index from, size_t bytes_max) const {
  TKV_CHECK(from >= first_index() && "compacted entries cannot be read");
  return Copy(from, last_index(), bytes_max);
}

std::vector<Entry> RaftLog::Unstable() const {
  return Copy(stable_ + 1, last_index(), std::numeric_limits<size_t>::max());
}

void RaftLog::CommitTo(Index index) {
  TKV_CHECK(index <= last_index() && "only existing entries can be committed");
  committed_ = std::max(committed_, index);
}

void RaftLog::StableTo(const EntryId& written) {
  if (written.index <= stable_ || TermAt(written.index) != written.term) return;
  stable_ = written.index;
}

void RaftLog::AppliedTo(Index index) {
  TKV_CHECK(index <= committed_ && "only committed entries can be applied");
  TKV_CHECK(index <= stable_ && "only entries on this disk can be applied");
  applied_ = std::max(applied_, index);
}

void RaftLog::CompactTo(Index index) {
  TKV_CHECK(index <= applied_ && "only applied entries can be compacted");
  if (index <= last_included_.index) return;
  const Term term = At(index).term;
  entries_.erase(entries_.begin(),
                 entries_.begin() + static_cast<ptrdiff_t>(index - last_included_.index));
  last_included_ = {index, term};
}

void RaftLog::Restore(const EntryId& last) {
  TKV_CHECK(last.index > committed_ && "an older snapshot must not be restored");
  last_included_ = last;
  entries_.clear();
  committed_ = applied_ = stable_ = last.index;
}

const Entry& RaftLog::At(Index index) const {
  TKV_CHECK(index >= first_index() && index <= last_index() && "the log has such an entry");
  return entries_[index - first_index()];
}

void RaftLog::TruncateFrom(Index index) {
  TKV_CHECK(index > committed_ && "a committed entry is never replaced");
  entries_.erase(entries_.begin() + static_cast<ptrdiff_t>(index - first_index()), entries_.end());
  stable_ = std::min(stable_, index - 1);
}

std::vector<Entry> RaftLog::Copy(Index first, Index last, size_t bytes_max) const {
  if (first > last) return {};
  size_t bytes = SizeOf(At(first));
  Index end = first + 1;
  for (; end <= last; ++end) {
    bytes += SizeOf(At(end));
    if (bytes > bytes_max) break;
  }
  const auto begin = entries_.begin() + static_cast<ptrdiff_t>(first - first_index());
  return {begin, begin + static_cast<ptrdiff_t>(end - first)};
}

}  // namespace tinykv::raft
