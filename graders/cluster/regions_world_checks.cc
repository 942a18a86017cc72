// This file contains what must hold in a RegionsWorld.
#include <algorithm>
#include <exception>
#include <optional>
#include <utility>
#include <vector>

#include "common/base/status.h"
#include "common/base/strings.h"
#include "graders/cluster/regions_world.h"
#include "graders/sim/transfer_frame.h"
#include "stage2-raftkv/raftstore/region.h"

namespace tinykv::grading {
namespace {

using std::chrono::seconds;

constexpr uint64_t kRegionEventsMax = 6'000'000;
// Each region reports to the scheduler every 10 s. If nothing changes for two such intervals, the
// scheduler has nothing to do.
constexpr Duration kQuietTime = seconds(25);
constexpr Duration kSettleLimit = seconds(300);
constexpr int kDeletionSecondsMax = 20;
constexpr int kReplicas = 3;

}  // namespace

void RegionsWorld::WatchRegions() {
  std::vector<RegionWatch::Running> stores;
  stores.reserve(processes_.size());
  for (const auto& [store, process] : processes_) {
    if (Working(store) == nullptr) continue;
    stores.push_back({.store = &process->store(), .now = world_.machine(store).clock().Now()});
  }
  if (!finding_) finding_ = region_watch_.Check(stores);
}

void RegionsWorld::WatchStores() {
  for (const auto& [store, unused] : processes_) {
    StoreProcess* process = Working(store);
    if (process == nullptr) continue;
    StoreWatch& watch = store_watches_[store];
    world_.RunApart([&] {
      watch.Check(process->store(), {process->raft_engine(), process->kv_engine()});
    });
    if (!finding_) finding_ = watch.finding();
  }
}

void RegionsWorld::WatchMessage(uint64_t from, std::string_view message) {
  StoreProcess* process = Working(from);
  if (process == nullptr || sim::IsTransferFrame(message)) return;
  raft_serverpb::RaftMessage sent;
  if (!sent.ParseFromArray(message.data(), static_cast<int>(message.size()))) return;
  StoreWatch& watch = store_watches_[from];
  world_.RunApart([&] { watch.OnSend(sent, {process->raft_engine(), process->kv_engine()}); });
  if (!finding_) finding_ = watch.finding();
}

Result RegionsWorld::Found() {
  if (clients_->exception() != nullptr) std::rethrow_exception(clients_->exception());
  if (finding_) return finding_;
  if (schedulers_ && schedulers_->finding()) return schedulers_->finding();
  if (world_.events() > kRegionEventsMax) {
    return Stuck(Concat("the run does not end after ", kRegionEventsMax, " events"));
  }
  for (const auto& [store, process] : processes_) {
    if (process == nullptr || !world_.IsUp(store)) continue;
    const absl::Status error = process->error();
    if (absl::IsDataLoss(error) || absl::IsFailedPrecondition(error)) {
      return Wrong(Concat("store ", store, " has stopped: ", MessageOf(error)));
    }
  }
  return std::nullopt;
}

void RegionsWorld::NoteChanges() {
  if (!schedulers_) return;
  const std::map<uint64_t, Led> leaders = Leaders();
  std::vector<std::array<uint64_t, 5>> regions;
  for (const auto& [id, led] : leaders) {
    const metapb::RegionEpoch& epoch = led.peer->region().region_epoch();
    regions.push_back(
        {id, epoch.version(), epoch.conf_ver(), led.peer->self().id(), led.peer->core().term()});
  }
  if (regions == last_regions_) return;
  last_regions_ = std::move(regions);
  last_change_ = world_.clock().Now();
  for (const auto& [id, led] : leaders) CheckReplicas(led.peer->region());
}

// The scheduler adds a peer before it removes another one, unless a store is dead. So a region with
// too few members shows that a store has executed an old order.
void RegionsWorld::CheckReplicas(const metapb::Region& region) {
  const uint64_t conf_ver = region.region_epoch().conf_ver();
  if (region.peers_size() >= kReplicas) {
    complete_.try_emplace(region.id(), conf_ver);
    return;
  }
  const auto complete = complete_.find(region.id());
  const bool is_lagging = complete != complete_.end() && conf_ver < complete->second;
  if (complete == complete_.end() || is_lagging || processes_.size() < plan_.stores) return;
  finding_ = Wrong(Concat("region ", region.id(), " had ", kReplicas, " members, and now has only ",
                          region.peers_size(), ", although no store is lost"));
}

std::string RegionsWorld::Unrest() {
  if (schedulers_ && world_.clock().Now() < last_change_ + kQuietTime) {
    return "the regions still change";
  }
  if (plan_.death_ms > 0 && processes_.size() == plan_.stores) return "no store is destroyed yet";
  const std::map<uint64_t, Led> leaders = Leaders();
  std::map<std::string, const metapb::Region*> by_start;
  for (const auto& [id, led] : leaders) {
    const metapb::Region& region = led.peer->region();
    by_start[region.start_key()] = &region;
    if (schedulers_ && region.peers_size() != kReplicas) {
      return Concat("region ", id, " has ", Counted(region.peers_size(), "member"));
    }
    for (const metapb::Peer& member : region.peers()) {
      if (member.is_learner()) return Concat("peer ", member.id(), " is still a learner");
      StoreProcess* store = Working(member.store_id());
      const raftstore::Peer* peer = store == nullptr ? nullptr : store->store().peer(id);
      if (peer == nullptr || peer->self().id() != member.id() ||
          peer->applied() != led.peer->core().log().last()) {
        return Concat("peer ", member.id(), " of region ", id, " on store ", member.store_id(),
                      " is not up to date");
      }
    }
  }
  for (const auto& [store, process] : processes_) {
    if (Working(store) == nullptr) return Concat("store ", store, " does not work");
    for (const auto& [id, peer] : process->store().peers()) {
      const auto led = leaders.find(id);
      if (led == leaders.end()) return Concat("region ", id, " has no leader");
      if (raftstore::FindPeer(led->second.peer->region(), peer->self().id()) == nullptr) {
        return Concat("peer ", peer->self().id(), " of region ", id,
                      " was removed, but is still on store ", store);
      }
    }
  }
  std::string end;
  for (const auto& [start, region] : by_start) {
    if (start != end) return Concat("no region begins at key ", Quote(end));
    end = region->end_key();
  }
  return end.empty() ? "" : Concat("no region begins at key ", Quote(end));
}

// A late order of the scheduler may end the rest at any time, even by adding a peer on a destroyed
// store.
Result RegionsWorld::Settle() {
  const Duration deadline = world_.clock().Now() + kSettleLimit;
  for (world_.RunFor(seconds(1)); !IsQuiet(); world_.RunFor(seconds(1))) {
    if (world_.clock().Now() > deadline) return Stuck("all clients have stopped, but " + Unrest());
    world_.RunUntil([this] { return IsOver() || IsQuiet(); }, kSettleLimit);
    if (Result found = Found()) return found;
  }
  return std::nullopt;
}

Result RegionsWorld::FindStrayData() {
  for (const auto& [store, process] : processes_) {
    const auto all = ContentOf(process->kv_engine(), {});
    if (!all.ok()) return Wrong(Concat("store ", store, ": ", MessageOf(all.status())));
    size_t in_regions = 0;
    for (const auto& [id, peer] : process->store().peers()) {
      // A late message may create a removed peer once more, for a short time and without data.
      if (peer->HasRegion()) in_regions += ContentOf(process->kv_engine(), peer->region())->size();
    }
    if (all->size() == in_regions) continue;
    return Wrong(Concat("store ", store, " has ", Counted(all->size() - in_regions, "value"),
                        " outside of its regions"));
  }
  return std::nullopt;
}

Result RegionsWorld::CheckData() {
  // A store deletes the data of a removed peer in the background, perhaps after much other work.
  for (int attempt = 1;; ++attempt) {
    if (Result found = Settle()) return found;
    Result stray = FindStrayData();
    if (!stray) break;
    if (attempt == kDeletionSecondsMax) return stray;
  }
  for (const auto& [id, led] : Leaders()) {
    const metapb::Region& region = led.peer->region();
    const auto expected = *ContentOf(led.store->kv_engine(), region);
    for (const metapb::Peer& member : region.peers()) {
      if (*ContentOf(processes_.at(member.store_id())->kv_engine(), region) == expected) continue;
      return Wrong(Concat("stores ", led.store->id(), " and ", member.store_id(),
                          " have applied the same entries of region ", id,
                          ", but their data differs"));
    }
  }
  return std::nullopt;
}

}  // namespace tinykv::grading
