// This file lets a removed peer find out that it was removed. region_life.h explains the steps.
#include <vector>

#include "stage2-raftkv/raftstore/peer.h"
#include "stage2-raftkv/raftstore/region.h"

namespace tinykv::raftstore {
namespace {

// A peer without a leader asks again after this many ticks.
constexpr uint64_t kAskTicks = 20;

}  // namespace

void SendRemovalQuestion(Transport& transport, const metapb::Peer& from, const metapb::Peer& to,
                         const metapb::Peer& asking, const metapb::Region& known) {
  raft_serverpb::RaftMessage question;
  question.set_region_id(known.id());
  *question.mutable_from_peer() = from;
  *question.mutable_to_peer() = to;
  *question.mutable_region_epoch() = known.region_epoch();
  *question.mutable_asking_peer() = asking;
  transport.Send(to.store_id(), question.SerializeAsString()).IgnoreError();
}

void Peer::MaybeAskWhetherRemoved() {
  if (!core().HasLeader() && tick_ % kAskTicks == 0) AskWhetherRemoved();
}

void Peer::AskWhetherRemoved() {
  if (IsLeader()) return;
  for (const metapb::Peer& member : region_.peers()) {
    if (member.id() != self_.id()) {
      SendRemovalQuestion(services_.transport, self_, member, self_, region_);
    }
  }
  for (const auto& [id, stranger] : strangers_) {
    SendRemovalQuestion(services_.transport, self_, stranger, self_, region_);
  }
  if (HasRegion()) return;
  // This peer does not know the members yet, and the leader that has added it may be lost. So ask
  // all stores that exchange heartbeats with this one. Those without the region ignore the
  // question.
  for (const StoreId store : services_.watch.stores()) {
    metapb::Peer any;
    any.set_store_id(store);
    SendRemovalQuestion(services_.transport, self_, any, self_, region_);
  }
}

void Peer::OnRemovalQuestion(const metapb::Peer& asking) {
  if (!IsLeader()) {
    const metapb::Peer* leader = Leader();
    if (leader == nullptr) return;
    return SendRemovalQuestion(services_.transport, self_, *leader, asking, region_);
  }
  if (FindPeer(region_, asking.id()) != nullptr) return;
  // With each entry that comes after the removal, a follower also learns that the removal is
  // committed. So when such an entry is committed, a majority knows of the removal.
  if (applied_.term == core().term() && applied_.index >= removal_known_at_) {
    raft_serverpb::RaftMessage tombstone;
    tombstone.set_region_id(region_.id());
    *tombstone.mutable_from_peer() = self_;
    *tombstone.mutable_to_peer() = asking;
    *tombstone.mutable_region_epoch() = region_.region_epoch();
    tombstone.set_is_tombstone(true);
    services_.transport.Send(asking.store_id(), tombstone.SerializeAsString()).IgnoreError();
  } else if (core().log().last_index() < removal_known_at_) {
    Wake();
    std::vector<raft::Payload> nothing(1);
    node_.Propose(raft::EntryType::kNormal, std::move(nothing)).IgnoreError();  // `asking` retries.
  }
}

}  // namespace tinykv::raftstore
