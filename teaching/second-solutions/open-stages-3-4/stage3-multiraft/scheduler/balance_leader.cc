#include "stage3-multiraft/scheduler/balance_leader.h"

#include "stage3-multiraft/scheduler/own/auction.h"

namespace tinykv::scheduler {

std::optional<Operator> BalanceLeader(const RegionReport& region, const StoreTable& stores) {
  const uint64_t now = stores.Get(region.leader().store_id()).leader_load;
  Auction<uint64_t> auction;
  for (const metapb::Peer& peer : region.region().peers()) {
    const StoreInfo& store = stores.Get(peer.store_id());
    if (store.stats.is_busy() || store.record.state() != metapb::Up) continue;
    const uint64_t then = store.leader_load + LeaderLoadOf(region);
    if (10 * then <= 9 * now) auction.Bid(PlanTransfer(region, peer.store_id()), now - then);
  }
  return auction.winner();
}

}  // namespace tinykv::scheduler
