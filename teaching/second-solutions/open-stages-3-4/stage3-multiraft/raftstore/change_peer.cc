#include "stage3-multiraft/raftstore/change_peer.h"

#include <algorithm>

#include "common/base/status.h"
#include "stage2-raftkv/raftstore/region.h"

namespace tinykv::raftstore {
namespace {

absl::Status Add(const metapb::Peer& peer, metapb::Region& region) {
  if (FindPeer(region, peer.id()) || FindPeerOnStore(region, peer.store_id())) {
    return InvalidArgument(NameOf(region.id()), " already has peer ", peer.id(),
                           ", or a peer on store ", peer.store_id());
  }
  *region.add_peers() = peer;
  return absl::OkStatus();
}

absl::Status Remove(const metapb::Peer& peer, metapb::Region& region) {
  auto& peers = *region.mutable_peers();
  const auto found = std::find_if(peers.begin(), peers.end(), [&](const metapb::Peer& member) {
    return member.id() == peer.id() && member.store_id() == peer.store_id();
  });
  if (found == peers.end()) {
    return InvalidArgument(NameOf(region.id()), " has no peer ", peer.id(), " on store ",
                           peer.store_id());
  }
  peers.erase(found);
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckChange(const raft::RaftCore& core, const metapb::Region& region,
                         const raft_cmdpb::ChangePeerRequest& change) {
  metapb::Region next = region;
  TKV_RETURN_IF_ERROR(ApplyChange(change, next));
  const raft::Membership members = MembersOf(next);
  if (!members.contains(core.id())) {
    return FailedPrecondition("peer ", core.id(), " leads; transfer the leadership first");
  }
  if (region.peers_size() == 1) return absl::OkStatus();
  const size_t answering = std::ranges::count_if(
      members, [&](raft::PeerId peer) { return peer == core.id() || core.HearsFrom(peer); });
  if (answering >= raft::MajorityOf(members)) return absl::OkStatus();
  return FailedPrecondition("only ", answering, " of the ", members.size(), " new members of ",
                            NameOf(region.id()), " answer");
}

absl::Status ApplyChange(const raft_cmdpb::ChangePeerRequest& change, metapb::Region& region) {
  const metapb::Peer& peer = change.peer();
  if (peer.id() == raft::kNone || peer.store_id() == 0) {
    return InvalidArgument("a peer needs an id and a store");
  }
  const bool is_addition = change.change_type() == eraftpb::AddNode;
  if (!is_addition && change.change_type() != eraftpb::RemoveNode) {
    return InvalidArgument("a change must add or remove a peer");
  }
  TKV_RETURN_IF_ERROR(is_addition ? Add(peer, region) : Remove(peer, region));
  region.mutable_region_epoch()->set_conf_ver(region.region_epoch().conf_ver() + 1);
  return absl::OkStatus();
}

}  // namespace tinykv::raftstore
