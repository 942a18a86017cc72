// This file keeps learners out of the Raft group (learner_replication.h).
#include <utility>

#include "stage2-raftkv/raftstore/peer.h"
#include "stage2-raftkv/raftstore/region.h"

namespace tinykv::raftstore {

// A learner counts itself as a member, so that it does not vote by the rules for removed members
// (removed_member.h). It never campaigns.
void Peer::SwitchMembers(const metapb::Region& region) {
  raft::Membership members = MembersOf(region);
  std::erase_if(members, [&](raft::PeerId id) {
    return id != self_.id() && FindPeer(region, id)->is_learner();
  });
  const metapb::Peer* self = FindPeer(region, self_.id());
  is_learner_ = self != nullptr && self->is_learner();
  // At the open level, students write this function in part 3a. Stage 2 must not need it.
  if (members != core().members()) node_.SwitchMembership(std::move(members));
  node_.HoldElections(is_learner_ || applied_.index < membership_change_);
}

LearnerReplication* Peer::CurrentReplication() {
  if (!IsLeader() || !services_.make_learner_replication ||
      VotersIn(region_) == region_.peers_size()) {
    learner_replication_.reset();
  } else if (learner_replication_ == nullptr || replication_term_ != core().term()) {
    replication_term_ = core().term();
    learner_replication_ = services_.make_learner_replication(*this);
  }
  return learner_replication_.get();
}

}  // namespace tinykv::raftstore
