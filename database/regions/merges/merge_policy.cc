#include "database/regions/merges/merge_policy.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "common/base/limit.h"
#include "database/regions/merges/merge_command.h"
#include "stage3-multiraft/scheduler/targets.h"

namespace tinykv::control {
namespace {

using scheduler::MergeAdvice;
using scheduler::RegionId;
using scheduler::RegionReport;
using scheduler::SchedulerCore;

constexpr size_t kPairsMax = 16;
// A pair that has not merged after this time is given up.
constexpr Duration kPairTimeMax = std::chrono::minutes(2);
// A merge delays requests, so busier pairs stay as they are.
constexpr uint64_t kQuietRequestsMax = 1000;
// A restore counts as running for at least this time after its last table.
constexpr Limit<int> kRestorePauseSecondsMin = {"seconds without merges after an ingestion", 60};

struct MergeLimits {
  uint64_t bytes = 0;
  uint64_t requests = kQuietRequestsMax;
};

// Returns the next move that brings `region` to the stores of `goal`, if one is possible.
std::optional<scheduler::Operator> MoveToStoresOf(const RegionReport& goal,
                                                  const RegionReport& region,
                                                  const scheduler::StoreTable& stores) {
  for (const metapb::Peer& from : region.region().peers()) {
    if (scheduler::FindPeerOn(goal, from.store_id()) != nullptr) continue;
    for (const metapb::Peer& to : goal.region().peers()) {
      const scheduler::RequestedMove move = {.from = from.store_id(), .to = to.store_id()};
      if (auto plan = scheduler::PlanRequestedMove(move, region, stores)) return plan;
    }
  }
  return std::nullopt;
}

class MergePlanner {
 public:
  explicit MergePlanner(MergeOptions options) : options_(std::move(options)) {}

  std::optional<MergeAdvice> operator()(const SchedulerCore& core, const RegionReport& region,
                                        scheduler::IdRange& ids, Duration now) {
    if (region.region().has_merge()) return MergeAdvice{};
    if (options_.bytes_max == 0 || !options_.is_allowed()) return std::nullopt;
    now_ = now;
    ReadStores(core);
    Observe(core, region);
    if (now_ < paused_until_) return std::nullopt;
    const RegionId id = region.region().id();
    if (PairOf(id) == nullptr) FindPartner(core, region);
    Pair* pair = PairOf(id);
    if (pair == nullptr) return std::nullopt;
    const RegionReport& left = *core.regions().Find(pair->left);
    const RegionReport& right = *core.regions().Find(pair->right);
    if (!IsSettled(core, left) || !IsSettled(core, right)) return MergeAdvice{};
    if (HaveSameStores(left.region(), right.region()))
      return MergeAdvice{.order = id == pair->left ? OrderMerge(left, right, ids) : std::nullopt};
    if (id != pair->moving) return MergeAdvice{};
    const auto move = MoveToStoresOf(id == pair->left ? right : left, region, core.stores());
    if (!move) pair->deadline = now_;
    return MergeAdvice{.move = move};
  }

 private:
  // A region has had this version, and few requests, since this time.
  struct Calm {
    uint64_t version = 0;
    Duration since{0};
  };
  // The regions of a pair are not balanced, because this would separate them again.
  struct Pair {
    RegionId left = 0;
    RegionId right = 0;
    RegionId moving = 0;
    Duration deadline{0};
  };

  void ReadStores(const SchedulerCore& core) {
    limits_ = {.bytes = options_.bytes_max};
    uint64_t ingestions = 0;
    for (const auto& [id, store] : core.stores().stores()) {
      const schedulerpb::StoreStats& stats = store.stats;
      ingestions += stats.ingestions();
      if (core.stores().IsDead(store)) continue;
      if (stats.region_bytes() > 0)
        limits_.bytes = std::min(limits_.bytes, stats.region_bytes() / 2);
      if (stats.region_requests() > 0)
        limits_.requests = std::min(limits_.requests, stats.region_requests() / 4);
    }
    // A restore splits all regions first, and may fill the last ones hours later.
    if (std::exchange(ingestions_, ingestions) != ingestions)
      paused_until_ = now_ + std::max<Duration>(options_.delay,
                                                std::chrono::seconds(int{kRestorePauseSecondsMin}));
  }

  // Notes the report, and forgets the regions and the pairs that have ended.
  void Observe(const SchedulerCore& core, const RegionReport& region) {
    Calm& calm = calm_[region.region().id()];
    const uint64_t version = region.region().region_epoch().version();
    if (calm.version != version || region.requests_per_second() > limits_.requests)
      calm = {.version = version, .since = now_};
    const scheduler::RegionTree& regions = core.regions();
    if (calm_.size() > 2 * (regions.size() + kPairsMax)) {
      // Keep the new regions of the last orders, which have the highest ids.
      const RegionId kept = std::prev(calm_.end(), kPairsMax)->first;
      std::erase_if(calm_, [&](const auto& entry) {
        return entry.first < kept && regions.Find(entry.first) == nullptr;
      });
    }
    std::erase_if(pairs_, [&](const Pair& pair) {
      if (now_ < pair.deadline) return !Fit(regions.Find(pair.left), regions.Find(pair.right));
      calm_.erase(pair.moving);  // So the next attempt comes after the delay.
      return true;
    });
  }

  Pair* PairOf(RegionId region) {
    const auto found = std::ranges::find_if(
        pairs_, [region](const Pair& pair) { return pair.left == region || pair.right == region; });
    return found == pairs_.end() ? nullptr : &*found;
  }

  bool IsCalm(const RegionReport* region) const {
    const auto calm = region == nullptr ? calm_.end() : calm_.find(region->region().id());
    return calm != calm_.end() && now_ - calm->second.since >= options_.delay &&
           calm->second.version == region->region().region_epoch().version();
  }

  // Returns whether two regions should merge. Each may be null.
  bool Fit(const RegionReport* left, const RegionReport* right) const {
    return IsCalm(left) && IsCalm(right) && !left->region().end_key().empty() &&
           left->region().end_key() == right->region().start_key() &&
           left->approximate_size() + right->approximate_size() <= limits_.bytes &&
           left->requests_per_second() + right->requests_per_second() <= limits_.requests;
  }

  static bool IsSettled(const SchedulerCore& core, const RegionReport& region) {
    const auto is_busy = [&](const metapb::Peer& peer) {
      const scheduler::StoreInfo& store = core.stores().Get(peer.store_id());
      return store.stats.is_busy() || store.health.is_stalled;
    };
    return core.FindOperator(region.region().id()) == nullptr &&
           std::cmp_less_equal(region.region().peers_size(), core.replicas()) &&
           scheduler::IsHealthy(region, core.stores()) &&
           std::ranges::none_of(region.region().peers(), is_busy);
  }

  void FindPartner(const SchedulerCore& core, const RegionReport& left) {
    const RegionReport* right = core.regions().FindKey(left.region().end_key());
    if (pairs_.size() == kPairsMax || !Fit(&left, right) || PairOf(right->region().id()) != nullptr)
      return;
    if (!IsSettled(core, left) || !IsSettled(core, *right)) return;
    const bool left_moves = left.approximate_size() <= right->approximate_size();
    pairs_.push_back({.left = left.region().id(),
                      .right = right->region().id(),
                      .moving = (left_moves ? left : *right).region().id(),
                      .deadline = now_ + kPairTimeMax});
  }

  // Each order has new ids. Only one can freeze the left region, because this changes its epoch.
  std::optional<scheduler::Order> OrderMerge(const RegionReport& left, const RegionReport& right,
                                             scheduler::IdRange& ids) {
    scheduler::Order order = scheduler::EmptyOrderFor(left);
    *order.mutable_merge() = PlanMerge(left.region(), right.region());
    metapb::Region& merged = *order.mutable_merge()->mutable_merged();
    merged.set_id(ids.Take().value_or(0));
    for (metapb::Peer& peer : *merged.mutable_peers()) {
      peer.set_id(ids.Take().value_or(0));
      if (peer.id() == 0) return std::nullopt;
    }
    // Idle regions go on merging at once. For others, the new leader must measure the requests.
    if (left.requests_per_second() + right.requests_per_second() == 0) {
      calm_[merged.id()] = {.version = merged.region_epoch().version(),
                            .since = now_ - options_.delay};
    }
    return order;
  }

  MergeOptions options_;
  Duration now_{0};
  MergeLimits limits_;
  uint64_t ingestions_ = 0;  // of all stores
  Duration paused_until_{0};
  std::map<RegionId, Calm> calm_;
  std::vector<Pair> pairs_;
};

}  // namespace

scheduler::MergePolicy MakeMergePolicy(MergeOptions options) {
  return MergePlanner(std::move(options));
}

}  // namespace tinykv::control
