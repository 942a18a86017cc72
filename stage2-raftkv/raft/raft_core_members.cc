// This file changes the members of a group (Raft thesis 4).
#include <utility>

#include "stage2-raftkv/raft/raft_core.h"

namespace tinykv::raft {

void RaftCore::SwitchMembership(Membership next) {
  members_ = std::move(next);
  const auto has_left = [this](const auto& entry) { return !IsMember(entry.first); };
  if (auto* candidate = std::get_if<Candidate>(&role_)) std::erase_if(candidate->votes, has_left);
  if (!IsMember(id()) && role() != Role::kFollower) ChangeRole(Follower{}, term_);
  Leader* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr) return;
  std::erase_if(leader->progress, has_left);
  UpdateLease();
  ForEachPeer([&](PeerId peer) {
    leader->progress.try_emplace(peer, Progress(log_.last_index() + 1, options_.flow));
  });
  // In a smaller group, the answers so far may already be a majority, for entries and for reads.
  if (MaybeCommit()) BroadcastAppend();
  ServeReads();
}

bool RaftCore::HasChangeInProgress() const {
  Index newest = log_.last_index();
  while (newest > log_.applied() && log_.At(newest).type != EntryType::kConfChange) --newest;
  return newest > log_.applied() || elections_are_held_;
}

}  // namespace tinykv::raft
