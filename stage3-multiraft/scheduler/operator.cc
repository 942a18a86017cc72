#include "stage3-multiraft/scheduler/operator.h"

namespace tinykv::scheduler {
namespace {

Order Change(const RegionReport& region, eraftpb::ConfChangeType type, const metapb::Peer& peer) {
  Order order = EmptyOrderFor(region);
  order.mutable_change_peer()->set_change_type(type);
  *order.mutable_change_peer()->mutable_peer() = peer;
  return order;
}

}  // namespace

Operator PlanAddition(const RegionReport& region, StoreId to) {
  Operator plan{.conf_ver = region.region().region_epoch().conf_ver()};
  plan.add.set_store_id(to);
  return plan;
}

Operator PlanMove(const RegionReport& region, const metapb::Peer& from, StoreId to) {
  Operator plan = PlanAddition(region, to);
  plan.remove = from;
  if (region.leader().id() == from.id()) plan.leader = to;
  return plan;
}

Operator PlanTransfer(const RegionReport& region, StoreId to) {
  return {.leader = to, .conf_ver = region.region().region_epoch().conf_ver()};
}

Operator PlanRemoval(const RegionReport& region, const metapb::Peer& peer, StoreId next_leader) {
  const bool leads = region.leader().id() == peer.id();
  return {.leader = leads ? next_leader : 0,
          .remove = peer,
          .conf_ver = region.region().region_epoch().conf_ver()};
}

Order EmptyOrderFor(const RegionReport& region) {
  Order order;
  order.set_region_id(region.region().id());
  *order.mutable_region_epoch() = region.region().region_epoch();
  *order.mutable_target_peer() = region.leader();
  return order;
}

Order AddPeer(const RegionReport& region, const metapb::Peer& peer) {
  return Change(region, eraftpb::AddNode, peer);
}

Order RemovePeer(const RegionReport& region, const metapb::Peer& peer) {
  return Change(region, eraftpb::RemoveNode, peer);
}

Order TransferLeader(const RegionReport& region, const metapb::Peer& to) {
  Order order = EmptyOrderFor(region);
  *order.mutable_transfer_leader()->mutable_peer() = to;
  return order;
}

}  // namespace tinykv::scheduler
