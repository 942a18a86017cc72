#include "stage3-multiraft/scheduler/cluster_summary.h"

#include <algorithm>
#include <span>

#include "absl/container/flat_hash_set.h"

namespace tinykv::scheduler {
namespace {

using Regions = std::span<const RegionReport* const>;

// A leader reports every 10 s. So a region with an older report has no leader.
constexpr Duration kReportAgeMax = std::chrono::seconds(25);

// Situation has what decides whether a region is available.
struct Situation {
  const SchedulerCore& core;
  Duration now;
  absl::flat_hash_set<StoreId> working = {};
};

StoreSummary::State StateOf(const StoreInfo& store, const StoreTable& stores) {
  if (stores.IsDead(store)) return StoreSummary::State::kDead;
  if (!stores.IsConnected(store)) return StoreSummary::State::kSilent;
  const bool is_leaving = store.record.state() == metapb::Offline;
  return is_leaving ? StoreSummary::State::kLeaving : StoreSummary::State::kUp;
}

void Add(const RegionReport& region, const Situation& situation, RangeSummary& range) {
  size_t working = 0;
  size_t voters = 0;
  for (const metapb::Peer& peer : region.region().peers()) {
    const bool is_lagging = IsPending(region, peer.id());
    PeerCounts& counts = range.stores[peer.store_id()];
    ++counts.peers;
    if (!peer.is_learner()) ++voters;
    if (is_lagging) ++counts.lagging;
    if (peer.id() == region.leader().id()) ++counts.leaders;
    if (!is_lagging && situation.working.contains(peer.store_id())) ++working;
  }
  ++range.regions;
  range.bytes += region.approximate_size();
  range.requests += region.requests_per_second();
  const Duration age = situation.now - situation.core.ReportedAt(region.region().id());
  const bool has_leader =
      age <= kReportAgeMax && situation.working.contains(region.leader().store_id());
  if (!has_leader || working * 2 <= voters) {
    ++range.unavailable;
  } else if (working < situation.core.replicas()) {
    ++range.too_few_peers;
  }
}

RangeSummary Summarize(Regions regions, const Situation& situation) {
  RangeSummary range = {.start = regions.front()->region().start_key(),
                        .end = regions.back()->region().end_key(),
                        .first_region = regions.front()->region().id()};
  for (const RegionReport* region : regions) Add(*region, situation, range);
  return range;
}

void Add(const RangeSummary& part, RangeSummary& all) {
  all.regions += part.regions;
  all.bytes += part.bytes;
  all.requests += part.requests;
  all.unavailable += part.unavailable;
  all.too_few_peers += part.too_few_peers;
  for (const auto& [store, counts] : part.stores) {
    all.stores[store].peers += counts.peers;
    all.stores[store].leaders += counts.leaders;
    all.stores[store].lagging += counts.lagging;
  }
}

void AddRegions(const SchedulerCore& core, Duration now, size_t ranges_max,
                ClusterSummary& summary) {
  Situation situation = {.core = core, .now = now};
  for (const auto& [id, store] : core.stores().stores()) {
    if (core.stores().IsConnected(store) && !store.health.is_stalled) situation.working.insert(id);
  }
  const std::vector<const RegionReport*> regions =
      core.regions().Scan("", "", core.regions().size());
  const size_t ranges = std::min(ranges_max, regions.size());
  for (size_t i = 0; i < ranges; ++i) {
    const size_t begin = i * regions.size() / ranges;
    const size_t end = (i + 1) * regions.size() / ranges;
    summary.ranges.push_back(Summarize(Regions(regions).subspan(begin, end - begin), situation));
    Add(summary.ranges.back(), summary.all);
  }
  summary.is_complete = core.regions().IsComplete();
}

void AddStores(const StoreTable& stores, Duration now, size_t stores_max, ClusterSummary& summary) {
  for (const auto& [id, store] : stores.stores()) {
    if (store.record.state() == metapb::Tombstone) continue;
    if (summary.stores.size() >= stores_max) {
      ++summary.stores_left_out;
      continue;
    }
    summary.stores[id] = {.info = store,
                          .state = StateOf(store, stores),
                          .silence = now - store.last_report,
                          .regions = summary.all.stores[id]};
  }
}

}  // namespace

ClusterSummary Summarize(const SchedulerCore& core, Duration now, const SummaryLimits& limits) {
  ClusterSummary summary = {.running_all = core.operators().size(),
                            .ended = core.ended_operators(),
                            .replicas = core.replicas(),
                            .replace_after = core.stores().limits().down_time_max};
  AddRegions(core, now, limits.ranges, summary);
  AddStores(core.stores(), now, limits.stores, summary);
  for (const auto& [region, operation] : core.operators()) {
    if (summary.running.size() == limits.running) break;
    summary.running.push_back(
        {.region = region, .plan = operation.plan, .began = operation.began, .ended = now});
  }
  return summary;
}

}  // namespace tinykv::scheduler
