#include "database/placement/load_plan.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <tuple>
#include <utility>

#include "stage3-multiraft/scheduler/targets.h"

namespace tinykv::placement {
namespace {

// A smaller gain may be an error of the samples, and is not worth the moves.
constexpr double kGainMin = 0.1;
// Regions with many writes are split, and join groups, only if their store has this utilization.
// Their split makes batches smaller, and some transactions more expensive.
constexpr double kStrain = 0.35;
// A region is split if it has more than one of these parts of the mean load. The first that helps
// is taken. A region with a small part of its store's capacity is never split.
constexpr std::array kPartsOfMean = {0.5, 0.25};
constexpr double kPartOfCapacityMax = 0.05;
// A region has many writes if they are this part of its work.
constexpr double kManyWrites = 0.15;
// These bound the time for a plan, during which the scheduler does nothing else.
constexpr int kStepsMax = 128;
constexpr size_t kRegionsPerStep = 24;
constexpr size_t kTargetsPerStep = 3;

bool Has(const Stores& stores, StoreId store) { return std::ranges::count(stores, store) > 0; }

// A Layout is a placement that can be changed to see the loads that would result.
class Layout {
 public:
  Layout(const LoadScene& scene, std::vector<BusyRegion> regions)
      : table_(scene.stores), regions_(std::move(regions)) {
    for (const Stores& group : scene.groups) {
      for (const StoreId id : group) {
        const auto other = scene.other_work.find(id);
        stores_[id] = {.group = &group,
                       .work = other == scene.other_work.end() ? 0 : other->second,
                       .processors = table_.Get(id).stats.milliprocessors() / 1000.0};
      }
    }
    for (const BusyRegion& region : regions_) Count(region, region.stores, 1);
  }

  const std::vector<BusyRegion>& regions() const { return regions_; }
  double peak() const { return stores_.at(ByLoad().back()).load(); }

  double mean() const {
    Store all;
    for (const auto& [id, store] : stores_) {
      all.work += store.work;
      all.processors += store.processors;
    }
    return all.load();
  }

  // Returns the work above which each store should split a region.
  std::map<StoreId, double> SplitLimits(double part_of_mean) const {
    std::map<StoreId, BusyRegion> led;  // the sum of the regions that each store leads
    for (const BusyRegion& region : regions_) {
      led[region.stores.front()].reads += region.reads;
      led[region.stores.front()].writes += region.writes;
    }
    const double mean_load = mean();
    std::map<StoreId, double> limits;
    for (const auto& [id, sum] : led) {
      const Store& store = stores_.at(id);
      if (UtilizationOf(id) <= (HasManyWrites(sum) ? kStrain : 0) || store.load() <= mean_load)
        continue;
      limits[id] = std::max(part_of_mean * mean_load * store.processors,
                            kPartOfCapacityMax * store.work / UtilizationOf(id));
    }
    return limits;
  }

  // Brings the followers of regions with many writes into the group of their leader. Returns
  // whether any has moved.
  bool Regroup() {
    int moved = 0;
    for (BusyRegion& region : regions_) {
      const StoreId leader = region.stores.front();
      const auto is_in_group = [&](StoreId id) { return Has(*stores_.at(leader).group, id); };
      if (!HasManyWrites(region) || UtilizationOf(leader) < kStrain) continue;
      if (std::ranges::all_of(region.stores, is_in_group)) continue;
      Stores next = Around(leader, region, /*avoided=*/0);
      if (!IsAllowed(region, next)) continue;
      Move(region, std::move(next));
      if (++moved == kStepsMax) break;
    }
    return moved > 0;
  }

  // Returns whether it has stopped although the busiest store could get much more relief.
  bool Relieve() {
    for (int step = 0; step < kStepsMax; ++step) {
      if (!RelieveOnce()) return false;
    }
    return (1 - 2 * kGainMin) * peak() > mean();
  }

 private:
  struct Store {
    const Stores* group = nullptr;
    double work = 0;
    double processors = 0;

    double load() const { return work / processors; }
  };

  static bool HasManyWrites(const BusyRegion& region) {
    return region.writes >= kManyWrites * (region.reads + region.writes);
  }
  static double WorkOn(StoreId id, const BusyRegion& region, const Stores& stores) {
    return (Has(stores, id) ? region.writes : 0) + (stores.front() == id ? region.reads : 0);
  }
  double UtilizationOf(StoreId id) const { return table_.Get(id).stats.utilization(); }

  Stores ByLoad() const {
    Stores sorted;
    for (const auto& [id, store] : stores_) sorted.push_back(id);
    std::ranges::stable_sort(sorted, {}, [this](StoreId id) { return stores_.at(id).load(); });
    return sorted;
  }

  void Count(const BusyRegion& region, const Stores& stores, double sign) {
    for (const StoreId id : stores) stores_.at(id).work += sign * WorkOn(id, region, stores);
  }
  void Move(BusyRegion& region, Stores next) {
    Count(region, region.stores, -1);
    region.stores = std::move(next);
    Count(region, region.stores, 1);
  }

  bool CanLead(StoreId id) const {
    return table_.CanTake(table_.Get(id), 0) && !table_.IsBanned(table_.Get(id));
  }
  bool CanHold(StoreId id, const BusyRegion& region) const {
    return Has(region.stores, id) || table_.CanTake(table_.Get(id), region.bytes);
  }
  bool IsAllowed(const BusyRegion& region, const Stores& next) const {
    return next.size() == region.stores.size() && CanHold(next.front(), region) &&
           (next.front() == region.stores.front() || CanLead(next.front())) &&
           ClosenessOf(next, table_) <= ClosenessOf(region.stores, table_);
  }

  // Returns the stores that the region should have if `leader` leads it.
  Stores Around(StoreId leader, const BusyRegion& region, StoreId avoided) const {
    Stores candidates = HasManyWrites(region) ? *stores_.at(leader).group : region.stores;
    std::erase_if(candidates, [&](StoreId id) { return id == leader || !CanHold(id, region); });
    std::ranges::stable_sort(candidates, {}, [&](StoreId id) {
      return std::tuple(id == avoided, !Has(region.stores, id), stores_.at(id).load());
    });
    candidates.insert(candidates.begin(), leader);
    return scheduler::ChooseApart(std::move(candidates), region.stores.size(), table_);
  }

  // Returns how much a move lowers the sum of the squares of the loads, which is lowest if all are
  // equal. Returns 0 unless it relieves `busiest`, and leaves the other stores less busy than that.
  double GainOf(const BusyRegion& region, const Stores& next, StoreId busiest) const {
    if (WorkOn(busiest, region, next) >= WorkOn(busiest, region, region.stores)) return 0;
    Stores affected = region.stores;
    for (const StoreId id : next) {
      if (!Has(affected, id)) affected.push_back(id);
    }
    double gain = 0;
    for (const StoreId id : affected) {
      const Store& store = stores_.at(id);
      const double more = WorkOn(id, region, next) - WorkOn(id, region, region.stores);
      const double work = store.work + more;
      if (more > 0 && work / store.processors >= stores_.at(busiest).load()) return 0;
      gain += (store.work * store.work - work * work) / store.processors;
    }
    // A move with fewer copies is better than another one with the same gain.
    return gain / (1 + 0.1 * static_cast<double>(affected.size() - next.size()));
  }

  // Makes the best move of a region of the busiest store. Returns false if there is none.
  bool RelieveOnce() {
    Stores targets = ByLoad();
    const StoreId busiest = targets.back();
    std::erase_if(targets, [this](StoreId id) { return !CanLead(id); });
    targets.resize(std::min(targets.size(), kTargetsPerStep));
    std::vector<BusyRegion*> candidates;
    for (BusyRegion& region : regions_) {
      if (WorkOn(busiest, region, region.stores) > 0) candidates.push_back(&region);
    }
    BusyRegion* best = nullptr;
    Stores best_stores;
    double best_gain = 0;
    for (size_t i = 0; i < candidates.size(); i += 1 + candidates.size() / kRegionsPerStep) {
      BusyRegion& region = *candidates[i];
      const auto consider = [&](Stores next) {
        const double gain = GainOf(region, next, busiest);
        if (gain <= best_gain || !IsAllowed(region, next)) return;
        std::tie(best, best_stores, best_gain) = std::tuple(&region, std::move(next), gain);
      };
      for (size_t follower = 1; follower < region.stores.size(); ++follower) {
        Stores next = region.stores;
        std::swap(next.front(), next[follower]);
        consider(std::move(next));
      }
      consider(Around(region.stores.front(), region, busiest));
      for (const StoreId target : targets) consider(Around(target, region, busiest));
    }
    if (best != nullptr) Move(*best, std::move(best_stores));
    return best != nullptr;
  }

  const scheduler::StoreTable& table_;
  std::vector<BusyRegion> regions_;
  std::map<StoreId, Store> stores_;
};

// Returns the regions that there would be after the splits.
std::vector<BusyRegion> AfterSplits(const std::vector<BusyRegion>& regions,
                                    const std::map<StoreId, double>& limits) {
  std::vector<BusyRegion> result;
  for (BusyRegion region : regions) {
    const auto limit = limits.find(region.stores.front());
    uint32_t parts = 1;
    if (region.is_divisible && limit != limits.end())
      parts = std::bit_ceil(static_cast<uint32_t>(
          std::clamp(std::ceil((region.reads + region.writes) / limit->second), 1.0, 64.0)));
    region.reads /= parts;
    region.writes /= parts;
    region.bytes /= parts;
    result.insert(result.end(), parts, region);
  }
  return result;
}

std::map<scheduler::RegionId, Stores> MovesTo(const Layout& layout, const LoadScene& scene) {
  std::map<scheduler::RegionId, Stores> moves;
  for (size_t i = 0; i < scene.regions.size(); ++i) {
    const BusyRegion& region = layout.regions()[i];
    if (region.stores != scene.regions[i].stores) moves[region.id] = region.stores;
  }
  return moves;
}

}  // namespace

LoadPlan PlanLoad(const LoadScene& scene, bool may_split) {
  const Layout present(scene, scene.regions);
  Layout moved = present;
  const bool is_partial = moved.Relieve();
  if (is_partial) return {.moves = MovesTo(moved, scene), .is_partial = true};
  for (const double part_of_mean : kPartsOfMean) {
    std::map<StoreId, double> limits = present.SplitLimits(part_of_mean);
    std::vector<BusyRegion> parts = AfterSplits(scene.regions, limits);
    if (!may_split || parts.size() == scene.regions.size()) continue;
    Layout split(scene, std::move(parts));
    split.Relieve();
    if (split.peak() < (1 - kGainMin) * moved.peak()) return {.split_above = std::move(limits)};
  }
  // The loads do not show what larger batches gain, so groups may cost a little balance.
  if (Layout grouped = present; grouped.Regroup()) {
    grouped.Relieve();
    if (grouped.peak() < (1 + kGainMin) * moved.peak()) return {.moves = MovesTo(grouped, scene)};
  }
  if (moved.peak() < (1 - kGainMin) * present.peak()) return {.moves = MovesTo(moved, scene)};
  return {};
}

}  // namespace tinykv::placement
