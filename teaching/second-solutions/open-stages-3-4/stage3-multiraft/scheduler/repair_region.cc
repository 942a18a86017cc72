#include "stage3-multiraft/scheduler/repair_region.h"

#include <algorithm>

#include "stage3-multiraft/scheduler/own/auction.h"

namespace tinykv::scheduler {
namespace {

// From best to worst. A starving peer has no data, and its store is busy.
enum class Health { kWorks, kAbsent, kStarving, kDead };

class Repair {
 public:
  Repair(const RegionReport& region, const StoreTable& stores)
      : region_(region), stores_(stores), vacancies_(VacanciesFor(region, stores)) {}

  bool HasVacancy() const { return !vacancies_.empty(); }

  Health Worst() const {
    Health worst = Health::kWorks;
    for (const metapb::Peer& peer : peers()) worst = std::max(worst, HealthOf(peer));
    return worst;
  }

  std::optional<Operator> RelieveLeader() const {
    if (!StoreOf(region_.leader()).stats.is_busy()) return std::nullopt;
    const StoreId next = Successor();
    if (next == 0 || stores_.Get(next).stats.is_busy()) return std::nullopt;
    return PlanTransfer(region_, next);
  }

  // Removes the worst peer, if its health is `at_best` or worse.
  std::optional<Operator> Shrink(Health at_best) const {
    if (peers().size() == 1) return std::nullopt;
    const StoreId next = Successor();
    Auction<Health, bool, uint32_t, bool, double> auction;
    for (const metapb::Peer& peer : peers()) {
      if (HealthOf(peer) < at_best) continue;
      const StoreInfo& store = StoreOf(peer);
      auction.Bid(PlanRemoval(region_, peer, next), HealthOf(peer), IsLeaving(peer),
                  Closeness(store, region_, 0, stores_), !Leads(peer),
                  FillWith(store, store.bytes));
    }
    return auction.winner();
  }

  std::optional<Operator> Grow() const {
    Auction<int64_t, double> auction;
    for (const StoreId to : vacancies_) {
      const StoreInfo& store = stores_.Get(to);
      auction.Bid(PlanAddition(region_, to), -int64_t{Closeness(store, region_, 0, stores_)},
                  -FillAfterArrival(store, region_));
    }
    return auction.winner();
  }

  // Moves a peer whose store leaves the cluster, or that can be farther from the others.
  std::optional<Operator> Relocate() const {
    Auction<bool, int64_t, double> auction;
    for (const metapb::Peer& peer : peers()) {
      const double fill = FillWith(StoreOf(peer), StoreOf(peer).bytes);
      for (const StoreId to : vacancies_) {
        const int64_t gain = DistanceGain(region_, peer.store_id(), to, stores_);
        if (gain <= 0 && !IsLeaving(peer)) continue;
        auction.Bid(PlanMove(region_, peer, to), IsLeaving(peer), gain,
                    fill - FillAfterArrival(stores_.Get(to), region_));
      }
    }
    return auction.winner();
  }

 private:
  const google::protobuf::RepeatedPtrField<metapb::Peer>& peers() const {
    return region_.region().peers();
  }
  const StoreInfo& StoreOf(const metapb::Peer& peer) const { return stores_.Get(peer.store_id()); }
  bool Leads(const metapb::Peer& peer) const { return peer.id() == region_.leader().id(); }
  bool IsLeaving(const metapb::Peer& peer) const {
    return StoreOf(peer).record.state() == metapb::Offline;
  }

  Health HealthOf(const metapb::Peer& peer) const {
    const StoreInfo& store = StoreOf(peer);
    if (stores_.IsDead(store)) return Health::kDead;
    const bool has_data = !IsPending(region_, peer.id());
    if (!has_data && store.stats.is_busy()) return Health::kStarving;
    return has_data && stores_.IsConnected(store) ? Health::kWorks : Health::kAbsent;
  }

  // Returns the store of the best follower that works, or 0.
  StoreId Successor() const {
    Auction<bool, bool, double> auction;
    for (const metapb::Peer& peer : peers()) {
      if (Leads(peer) || HealthOf(peer) != Health::kWorks) continue;
      auction.Bid(PlanTransfer(region_, peer.store_id()), !StoreOf(peer).stats.is_busy(),
                  !IsLeaving(peer), -static_cast<double>(StoreOf(peer).leader_load));
    }
    return auction.winner() ? auction.winner()->leader : 0;
  }

  const RegionReport& region_;
  const StoreTable& stores_;
  const std::vector<StoreId> vacancies_;
};

}  // namespace

std::optional<Operator> RepairRegion(const RegionReport& region, size_t replicas,
                                     const StoreTable& stores) {
  const Repair repair(region, stores);
  const size_t peers = region.region().peers().size();
  if (auto plan = repair.RelieveLeader()) return plan;
  if (peers > replicas) return repair.Shrink(Health::kWorks);
  if (!repair.HasVacancy()) return std::nullopt;
  // A useless peer goes first. So no peer is added while one is dead.
  if (repair.Worst() >= Health::kStarving) return repair.Shrink(Health::kStarving);
  if (peers < replicas) return repair.Grow();
  return repair.Worst() == Health::kWorks ? repair.Relocate() : std::nullopt;
}

}  // namespace tinykv::scheduler
