// Each choice of the scheduler is an auction: every allowed plan bids, and the highest bid wins.
#pragma once

#include <optional>
#include <tuple>
#include <vector>

#include "stage3-multiraft/scheduler/targets.h"

namespace tinykv::scheduler {

// A bid has several parts, of which the first one counts most.
template <typename... Parts>
class Auction {
 public:
  void Bid(const Operator& plan, Parts... parts) {
    const std::tuple<Parts...> bid(parts...);
    if (winner_ && bid <= highest_) return;
    winner_ = plan;
    highest_ = bid;
  }
  const std::optional<Operator>& winner() const { return winner_; }

 private:
  std::optional<Operator> winner_;
  std::tuple<Parts...> highest_;
};

// Returns the stores that have no peer of the region, and can take one.
inline std::vector<StoreId> VacanciesFor(const RegionReport& region, const StoreTable& stores) {
  std::vector<StoreId> vacancies;
  for (const auto& [id, store] : stores.stores()) {
    if (!FindPeerOn(region, id) && stores.CanTake(store, WeightOf(region))) vacancies.push_back(id);
  }
  return vacancies;
}

// Returns how much a move increases the distance to the other peers. It may be negative.
inline int64_t DistanceGain(const RegionReport& region, StoreId from, StoreId to,
                            const StoreTable& stores) {
  return int64_t{Closeness(stores.Get(from), region, from, stores)} -
         int64_t{Closeness(stores.Get(to), region, from, stores)};
}

// Returns how full a store is once it has got the region.
inline double FillAfterArrival(const StoreInfo& store, const RegionReport& region) {
  return FillWith(store, store.bytes + WeightOf(region));
}

}  // namespace tinykv::scheduler
