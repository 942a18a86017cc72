// Appends and the commit index of a leader (Raft paper 5.3, 5.4.2).
#include <algorithm>
#include <optional>
#include <utility>

#include "common/base/your_code_here.h"
#include "stage2-raftkv/raft/raft_core.h"
#include "stage2-raftkv/raft/skipped_holes.h"

namespace tinykv::raft {

void RaftCore::AppendAndSend(EntryType type, std::vector<Payload> data) {
  for (Payload& one : data) log_.Append({.type = type, .term = term_, .data = std::move(one)});
  BroadcastAppend();
}

void RaftCore::BroadcastAppend() {
  ForEachPeer([this](PeerId peer) { SendAppend(peer); });
}

// Sends one append, and more as long as there are entries and the member may get them.
void RaftCore::SendAppend(PeerId to) {
  Progress* progress = ProgressOf(to);
  while (progress != nullptr && progress->MaySend()) {
    const Index next = progress->next();
    const std::optional<Term> term = log_.TermAt(next - 1);
    if (!term) return progress->NeedSnapshot();
    Append append{.previous = {next - 1, *term}, .commit = log_.committed()};
    append.entries = log_.EntriesFrom(next, options_.flow.message_bytes_max);
    size_t bytes = 0;
    for (const Entry& entry : append.entries) bytes += entry.data.size();
    const Index last = next - 1 + append.entries.size();
    Send(to, std::move(append));
    progress->Sent(last, bytes);
    if (last == log_.last_index()) return;
  }
}

bool Progress::Acknowledge(Index index) {
  const bool is_news = index > match_;
  match_ = std::max(match_, index);
  next_ = std::max(next_, match_ + 1);
  if (auto* replicate = std::get_if<Replicate>(&state_)) {
    auto& in_flight = replicate->in_flight;
    in_flight.erase(in_flight.begin(), in_flight.upper_bound(index));
    return is_news;
  }
  const auto* snapshot = std::get_if<NeedsSnapshot>(&state_);
  const bool is_ready =
      snapshot == nullptr ? index == match_ : snapshot->sent > 0 && snapshot->sent <= match_;
  if (is_ready) {
    state_ = Replicate();
    next_ = match_ + 1;
  }
  return is_news;
}

// Commits the longest part of the log that a majority has, if it ends with an entry of this term.
// Returns whether the commit index has changed.
bool RaftCore::MaybeCommit() {
  Index common = log_.committed();
  for (const PeerId member : members_) {
    const Index index = progress().at(member).match();
    const auto has_it = [&](PeerId peer) { return progress().at(peer).match() >= index; };
    const auto count = static_cast<size_t>(std::count_if(members_.begin(), members_.end(), has_it));
    if (count >= MajorityOf(members_)) common = std::max(common, index);
  }
  if (common == log_.committed() || log_.TermAt(common) != term_) return false;
  CommitTo(common);
  return true;
}

}  // namespace tinykv::raft
