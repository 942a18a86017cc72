#include "graders/fakes/fake_cluster.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "common/base/status.h"
#include "stage3-multiraft/scheduler/store_state.h"

namespace tinykv::scheduler {

FakeCluster::FakeCluster(const Options& options) : options_(options), random_(options.seed) {
  ReplaceScheduler();
}

StoreId FakeCluster::AddStore(uint64_t disk_bytes, const std::string& location) {
  const StoreId id = NewId();
  Store& store = stores_[id];
  store.disk_bytes = disk_bytes;
  store.record.set_id(id);
  store.record.set_location(location);
  scheduler_->SetStore(store.record, now_);
  return id;
}

absl::Status FakeCluster::SetState(StoreId store, metapb::StoreState state) {
  TKV_RETURN_IF_ERROR(CheckState(store, state, options_.scheduler.replicas, scheduler_->regions(),
                                 scheduler_->stores()));
  metapb::Store& record = stores_.at(store).record;
  record.set_state(state);
  scheduler_->SetStore(record, now_);
  return absl::OkStatus();
}

void FakeCluster::Write(uint64_t bytes) {
  constexpr uint64_t kPieceMax = 8 << 20;
  constexpr uint64_t kSplitBytes = 96 << 20;
  while (bytes > 0) {
    Region& region = std::next(regions_.begin(), random_.Uniform(regions_.size()))->second;
    const uint64_t piece = std::min(bytes, kPieceMax);
    region.now.set_approximate_size(region.now.approximate_size() + piece);
    if (region.now.approximate_size() > kSplitBytes) Split(region);
    bytes -= piece;
  }
}

void FakeCluster::ReplaceScheduler() {
  scheduler_ = std::make_unique<SchedulerCore>(options_.scheduler, ids_);
  for (const auto& [id, store] : stores_) scheduler_->SetStore(store.record, now_);
}

void FakeCluster::RunRound() {
  now_ += std::chrono::seconds(10);
  ReserveIds();
  ReportStores();
  for (const RegionReport& late : std::exchange(late_reports_, {})) {
    const auto order = scheduler_->OnRegionReport(late, now_);
    if (order.ok() && order->has_value()) Execute(**order);
  }
  std::vector<RegionId> order;
  for (const auto& [id, region] : regions_) order.push_back(id);
  random_.Shuffle(order);
  for (const RegionId id : order) {
    Region& region = regions_.at(id);
    if (!CanWork(region)) continue;
    ElectLeader(region);
    FinishSnapshots(region);
    MeasureRequests(region);
    Report(region);
  }
}

std::map<StoreId, FakeCluster::Usage> FakeCluster::MeasureStores() const {
  std::map<StoreId, Usage> usage;
  for (const auto& [id, store] : stores_) usage[id] = {};
  for (const auto& [id, region] : regions_) {
    for (const metapb::Peer& peer : region.now.region().peers()) {
      usage[peer.store_id()].bytes += WeightOf(region.now);
      ++usage[peer.store_id()].peers;
    }
    Usage& leader = usage[region.now.leader().store_id()];
    ++leader.leaders;
    leader.leader_load += LeaderLoadOf(region.now);
  }
  return usage;
}

void FakeCluster::ReportStores() {
  std::map<StoreId, Usage> usage = MeasureStores();
  for (auto& [id, store] : stores_) {
    if (!store.is_alive) continue;
    if (random_.Percent(options_.fault_percent)) continue;
    store.last_report = now_;
    schedulerpb::StoreStats stats;
    stats.set_store_id(id);
    stats.set_capacity(store.disk_bytes);
    stats.set_used_size(std::min(usage[id].bytes, store.disk_bytes));
    stats.set_available(store.disk_bytes - stats.used_size());
    stats.set_region_count(usage[id].peers);
    const absl::Status status = scheduler_->OnStoreReport(stats, now_);
    if (!status.ok() && store.record.state() != metapb::Tombstone) violation_ = status.ToString();
  }
}

void FakeCluster::MeasureRequests(Region& region) {
  const uint64_t difference_max = region.requests * 3 / 100;
  region.now.set_requests_per_second(
      random_.Between(region.requests - difference_max, region.requests + difference_max));
}

void FakeCluster::Report(Region& region) {
  constexpr int kOrdersMax = 10;  // in one round, even if the scheduler always has another order
  for (int orders = 0; orders < kOrdersMax; ++orders) {
    if (random_.Percent(options_.fault_percent)) late_reports_.push_back(region.now);
    if (random_.Percent(options_.fault_percent)) return;
    const auto order = scheduler_->OnRegionReport(region.now, now_);
    if (!order.ok()) violation_ = order.status().ToString();
    if (!order.ok() || !order->has_value()) return;
    ++cost_.orders;
    if (random_.Percent(options_.fault_percent) || !Execute(**order)) return;
  }
}

void FakeCluster::ReserveIds() {
  if (const auto bound = ids_.NextBound()) ids_.Extend(*bound);
}

uint64_t FakeCluster::NewId() {
  ReserveIds();
  return ids_.Take().value();
}

}  // namespace tinykv::scheduler
