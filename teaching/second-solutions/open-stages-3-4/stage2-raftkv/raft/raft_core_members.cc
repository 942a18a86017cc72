// This file changes the members of a group (Raft thesis 4).
#include <utility>

#include "stage2-raftkv/raft/raft_core.h"

namespace tinykv::raft {

void RaftCore::SwitchMembership(Membership next) {
  const Membership before = std::exchange(members_, std::move(next));
  const auto has_left = [this](const auto& entry) { return !IsMember(entry.first); };
  if (role() == Role::kFollower) return;
  if (!IsMember(id())) return ChangeRole(Follower{}, term_);
  if (auto* candidate = std::get_if<Candidate>(&role_)) {
    std::erase_if(candidate->votes, has_left);
    if (!CountVote(id(), true)) return;
    return candidate->is_pre_candidate ? Campaign() : BecomeLeader();
  }
  Leader& leader = std::get<Leader>(role_);
  std::erase_if(leader.progress, has_left);
  for (const PeerId member : members_) {
    leader.progress.try_emplace(member, log_.last_index() + 1, options_.flow);
  }
  UpdateLease();  // This comes first, because a commit serves reads.
  const bool has_committed = MaybeCommit();
  ForEachPeer([&](PeerId peer) {
    if (has_committed || !before.contains(peer)) SendAppend(peer);
  });
  ServeReads();
}

bool RaftCore::HasChangeInProgress() const {
  for (Index index = log_.last_index(); index > log_.applied(); --index) {
    if (log_.At(index).type == EntryType::kConfChange) return true;
  }
  return elections_are_held_;
}

}  // namespace tinykv::raft
