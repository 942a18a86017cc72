#include "stage3-multiraft/scheduler/balance_region.h"

#include "stage3-multiraft/scheduler/own/auction.h"

namespace tinykv::scheduler {

std::optional<Operator> BalanceRegion(const RegionReport& region, const StoreTable& stores) {
  constexpr double kMargin = 0.049;  // This leaves room for rounding.
  const std::vector<StoreId> vacancies = VacanciesFor(region, stores);
  Auction<double> auction;
  for (const metapb::Peer& peer : region.region().peers()) {
    const StoreInfo& from = stores.Get(peer.store_id());
    const double left = FillWith(from, from.bytes - WeightOf(region));
    for (const StoreId to : vacancies) {
      const double gap = left - FillAfterArrival(stores.Get(to), region);
      if (gap <= kMargin * left || DistanceGain(region, peer.store_id(), to, stores) < 0) continue;
      auction.Bid(PlanMove(region, peer, to), gap);
    }
  }
  return auction.winner();
}

}  // namespace tinykv::scheduler
