#include "graders/fakes/fake_cluster.h"

#include <algorithm>
#include <cinttypes>
#include <cstdio>
#include <iterator>
#include <limits>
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

namespace {

constexpr uint64_t kLastKey = std::numeric_limits<uint64_t>::max();

std::string BoundaryOf(uint64_t key) {
  if (key == 0 || key == kLastKey) return "";
  char text[17];
  std::snprintf(text, sizeof text, "%016" PRIx64, key);
  return text;
}

void SetRange(uint64_t start, uint64_t end, FakeCluster::Region& region) {
  region.start = start;
  region.end = end;
  region.now.mutable_region()->set_start_key(BoundaryOf(start));
  region.now.mutable_region()->set_end_key(BoundaryOf(end));
}

}  // namespace

void FakeCluster::CreateRegions(size_t count, uint64_t bytes_max) {
  std::vector<StoreId> places;
  for (const auto& [id, store] : stores_) places.push_back(id);
  const uint64_t width = kLastKey / count;
  for (size_t i = 0; i < count; ++i) {
    const RegionId id = NewId();
    Region& region = regions_[id];
    SetRange(i * width, i + 1 == count ? kLastKey : (i + 1) * width, region);
    region.now.mutable_region()->set_id(id);
    region.now.set_approximate_size(random_.Between(0, bytes_max));
    if (random_.OneIn(4)) region.requests = random_.Between(0, 10'000);
    region.now.set_term(5);
    random_.Shuffle(places);
    for (size_t peer = 0; peer < std::min(places.size(), options_.scheduler.replicas); ++peer) {
      metapb::Peer& added = *region.now.mutable_region()->add_peers();
      added.set_id(NewId());
      added.set_store_id(places[peer]);
    }
    *region.now.mutable_leader() = region.now.region().peers(0);
  }
}

bool FakeCluster::HasData(const Region& region, const metapb::Peer& peer) const {
  return stores_.at(peer.store_id()).is_alive && !IsPending(region.now, peer.id());
}

size_t FakeCluster::CountAlive(const Region& region) const {
  const auto& peers = region.now.region().peers();
  return std::count_if(peers.begin(), peers.end(), [&](const metapb::Peer& peer) {
    return stores_.at(peer.store_id()).is_alive;
  });
}

bool FakeCluster::CanWork(const Region& region) const {
  const auto& peers = region.now.region().peers();
  return 2 * CountAlive(region) > static_cast<size_t>(peers.size()) &&
         std::any_of(peers.begin(), peers.end(),
                     [&](const metapb::Peer& peer) { return HasData(region, peer); });
}

void FakeCluster::ElectLeader(Region& region) {
  if (stores_.at(region.now.leader().store_id()).is_alive) return;
  for (const metapb::Peer& peer : region.now.region().peers()) {
    if (HasData(region, peer)) *region.now.mutable_leader() = peer;
  }
  region.now.set_term(region.now.term() + 1);
}

void FakeCluster::FinishSnapshots(Region& region) {
  auto& pending = *region.now.mutable_pending_peers();
  const auto finished = std::remove_if(pending.begin(), pending.end(), [&](const auto& peer) {
    return stores_.at(peer.store_id()).is_alive && random_.Percent(50);
  });
  pending.erase(finished, pending.end());
}

bool FakeCluster::Execute(const Order& order) {
  Region& region = regions_.at(order.region_id());
  const metapb::RegionEpoch& epoch = region.now.region().region_epoch();
  if (order.region_epoch().version() != epoch.version() ||
      order.region_epoch().conf_ver() != epoch.conf_ver() ||
      order.target_peer().id() != region.now.leader().id() ||
      !HasData(region, region.now.leader())) {
    return false;
  }
  if (order.has_change_peer()) return ChangePeer(region, order.change_peer());
  const metapb::Peer* next = FindPeer(region.now, order.transfer_leader().peer().id());
  if (next == nullptr || !HasData(region, *next)) return false;
  *region.now.mutable_leader() = *next;
  region.now.set_term(region.now.term() + 1);
  ++cost_.transfers;
  NoteChange(region, Concat("store ", next->store_id(), " leads"));
  return true;
}

bool FakeCluster::ChangePeer(Region& region, const schedulerpb::ChangePeer& change) {
  Region next = region;
  const metapb::Peer& peer = change.peer();
  auto& peers = *next.now.mutable_region()->mutable_peers();
  if (change.change_type() == eraftpb::AddNode) {
    *peers.Add() = peer;
    *next.now.add_pending_peers() = peer;
  } else {
    const auto is_removed = [&](const metapb::Peer& one) { return one.id() == peer.id(); };
    peers.erase(std::remove_if(peers.begin(), peers.end(), is_removed), peers.end());
    auto& pending = *next.now.mutable_pending_peers();
    pending.erase(std::remove_if(pending.begin(), pending.end(), is_removed), pending.end());
  }
  // As in CheckChange(), a majority of the new members must answer, and a new peer does not answer
  // yet. Only the second peer of a region may be added without it.
  const bool adds = change.change_type() == eraftpb::AddNode;
  const size_t answering = CountAlive(adds ? region : next);
  if (region.now.region().peers_size() > 1 && 2 * answering <= static_cast<size_t>(peers.size())) {
    return false;
  }
  if (adds) {
    if (!used_peers_.insert(peer.id()).second) violation_ = "a peer id was used twice";
    cost_.moved_bytes += WeightOf(region.now);
  } else {
    CheckRemoval(region, peer);
  }
  metapb::RegionEpoch& epoch = *next.now.mutable_region()->mutable_region_epoch();
  epoch.set_conf_ver(epoch.conf_ver() + 1);
  region = std::move(next);
  NoteChange(region,
             Concat(adds ? "new peer on store " : "removed peer on store ", peer.store_id()));
  return true;
}

void FakeCluster::CheckRemoval(const Region& before, const metapb::Peer& removed) {
  // The scheduler can only know what was reported.
  const auto seems_healthy = [&](const metapb::Peer& peer) {
    const Duration silence = now_ - stores_.at(peer.store_id()).last_report;
    return silence <= options_.scheduler.stores.silence_max && !IsPending(before.now, peer.id());
  };
  const auto& peers = before.now.region().peers();
  const size_t healthy = std::count_if(peers.begin(), peers.end(), seems_healthy);
  if (removed.id() == before.now.leader().id()) violation_ = "a leader was removed";
  if (seems_healthy(removed) && healthy <= options_.scheduler.replicas) {
    violation_ = Concat("region ", before.now.region().id(), " had only ",
                        Counted(healthy, "healthy peer"), ", and one of them was removed");
  }
}

void FakeCluster::NoteChange(const Region& region, const std::string& change) {
  constexpr size_t kChangesMax = 20;
  if (changes_.size() == kChangesMax) changes_.erase(changes_.begin());
  const auto now = std::chrono::duration_cast<std::chrono::seconds>(now_);
  changes_.push_back(Concat(now.count(), " s: region ", region.now.region().id(), ": ", change));
}

void FakeCluster::Split(Region& region) {
  const uint64_t middle = region.start + (region.end - region.start) / 2;
  metapb::RegionEpoch& epoch = *region.now.mutable_region()->mutable_region_epoch();
  epoch.set_version(epoch.version() + 1);
  region.now.set_approximate_size(region.now.approximate_size() / 2);
  region.requests /= 2;
  Region right = region;
  SetRange(region.start, middle, region);
  SetRange(middle, right.end, right);
  right.now.mutable_region()->set_id(NewId());
  for (metapb::Peer& peer : *right.now.mutable_region()->mutable_peers()) {
    const PeerId before = peer.id();
    peer.set_id(NewId());
    if (right.now.leader().id() == before) *right.now.mutable_leader() = peer;
    for (metapb::Peer& pending : *right.now.mutable_pending_peers()) {
      if (pending.id() == before) pending = peer;
    }
  }
  regions_[right.now.region().id()] = right;
}

}  // namespace tinykv::scheduler
