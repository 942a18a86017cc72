// An operator is a plan to change the peers or the leader of one region.
//
// The leader of the region executes the plan step by step. The scheduler sends it one order, and
// sends the next one when a report shows that the last one was executed. A lost order is repeated
// after the next report. A repeated change of the peers does no harm: it names the epoch of the
// region, which the first one has changed.
#pragma once

#include "stage3-multiraft/scheduler/region_report.h"

namespace tinykv::scheduler {

// Operator has up to three parts, which are executed in this order.
struct Operator {
  metapb::Peer add = {};     // the new peer; its store is 0 if there is none
  StoreId leader = 0;        // the store that gets the leadership; 0 if any store may have it
  metapb::Peer remove = {};  // the peer to remove; its store is 0 if there is none
  uint64_t conf_ver = 0;     // the region's conf_ver before the operator
};

// These functions create operators. For a new peer, they set only the store. The scheduler gives
// the peer its id before it executes the plan, so NextStep() always sees a peer with an id.
Operator PlanAddition(const RegionReport& region, StoreId to);
// Also moves the leadership to the store `to`, if the peer `from` leads.
Operator PlanMove(const RegionReport& region, const metapb::Peer& from, StoreId to);
Operator PlanTransfer(const RegionReport& region, StoreId to);
// Also moves the leadership to the store `next_leader` first, if `peer` leads.
Operator PlanRemoval(const RegionReport& region, const metapb::Peer& peer, StoreId next_leader);

using Order = schedulerpb::RegionHeartbeatResponse;

// These functions create orders for the region's leader.
Order EmptyOrderFor(const RegionReport& region);
Order AddPeer(const RegionReport& region, const metapb::Peer& peer);
Order RemovePeer(const RegionReport& region, const metapb::Peer& peer);
Order TransferLeader(const RegionReport& region, const metapb::Peer& to);

}  // namespace tinykv::scheduler
