#include <algorithm>
#include <tuple>

#include "common/base/status.h"
#include "database/recovery/rebuild.h"
#include "stage2-raftkv/raftstore/region.h"

namespace tinykv::control {
namespace {

struct Copy {
  StoreId store;
  const kvrpcpb::PeerStatus* peer;

  const metapb::Region& region() const { return peer->region(); }
  // A copy that has applied more changes of its region has a higher rank.
  auto rank() const {
    const metapb::RegionEpoch& epoch = region().region_epoch();
    return std::tuple(epoch.version(), epoch.conf_ver(), raftstore::VotersIn(region()));
  }
};

// Returns the copies with data, those with the latest descriptions first.
std::vector<Copy> CopiesOf(const Survivors& survivors) {
  std::vector<Copy> copies;
  for (const auto& [store, peers] : survivors) {
    for (const kvrpcpb::PeerStatus& peer : peers) {
      if (!peer.region().peers().empty()) copies.push_back({store, &peer});
    }
  }
  std::ranges::stable_sort(copies, std::greater<>(), &Copy::rank);
  return copies;
}

// Returns the store with the best log for the keys of `described`. The epoch of a copy only shows
// what it has applied, so a copy of the same region with an older epoch may have the better log.
StoreId StoreWithBestLog(const Copy& described, std::vector<Copy> rivals) {
  // A copy with a later version has lost the keys in a split.
  std::erase_if(rivals, [&](const Copy& copy) {
    return copy.region().id() != described.region().id() ||
           copy.region().region_epoch().version() > described.region().region_epoch().version();
  });
  uint64_t committed = 0;
  for (const Copy& copy : rivals) committed = std::max(committed, copy.peer->committed());
  // A log that ends before a committed entry is worse, even with a later term (Raft, figure 8).
  std::erase_if(rivals, [&](const Copy& copy) { return copy.peer->last_index() < committed; });
  if (rivals.empty()) return described.store;  // Only a damaged report can cause this.

  // The term of the last entry counts before the length (Raft 5.4.1). The current term says nothing
  // about a log, because a deposed leader learns it from any message.
  const auto quality = [](const Copy& copy) {
    return std::tuple(copy.peer->last_term(), copy.peer->last_index(), copy.peer->committed());
  };
  return std::ranges::max_element(rivals, {}, quality)->store;
}

// Returns the latest descriptions of the regions that still have a majority.
std::map<raftstore::RegionId, metapb::Region> WorkingRegions(const Survivors& survivors,
                                                             const std::vector<Copy>& copies) {
  std::set<std::pair<StoreId, raftstore::RegionId>> present;
  for (const auto& [store, peers] : survivors) {
    for (const kvrpcpb::PeerStatus& peer : peers) present.emplace(store, peer.region().id());
  }
  std::map<raftstore::RegionId, metapb::Region> regions;
  std::set<raftstore::RegionId> led;
  for (const Copy& copy : copies) {
    regions.try_emplace(copy.region().id(), copy.region());
    if (copy.peer->role() == "leader") led.insert(copy.region().id());
  }
  std::erase_if(regions, [&](const auto& entry) {
    const metapb::Region& region = entry.second;
    // A leader creates missing peers. Without one, the copy may be that of a removed peer.
    const auto left = std::ranges::count_if(region.peers(), [&](const metapb::Peer& peer) {
      if (peer.is_learner()) return false;
      return led.contains(region.id()) ? survivors.contains(peer.store_id())
                                       : present.contains({peer.store_id(), region.id()});
    });
    return 2 * left <= raftstore::VotersIn(region);
  });
  return regions;
}

// Stores finish a committed merge even without a majority. A plan from before would not fit them.
absl::Status CheckNoMergeEnds(const std::vector<Copy>& copies) {
  std::set<raftstore::RegionId> begun;
  std::map<std::pair<StoreId, raftstore::RegionId>, int> frozen;  // by the new region
  for (const Copy& copy : copies) {
    const metapb::Merge& merge = copy.region().merge();
    begun.insert(merge.is_committed() ? merge.merged().id() : copy.region().id());
    if (copy.region().has_merge()) ++frozen[{copy.store, merge.merged().id()}];
  }
  for (const auto& [place, peers] : frozen) {
    if (peers == 2 && begun.contains(place.second))
      return Unavailable("store ", place.first, " is merging two regions; try again in a moment");
  }
  return absl::OkStatus();
}

}  // namespace

std::vector<metapb::Region> Without(const metapb::Region& keys,
                                    const std::vector<metapb::Region>& taken) {
  std::multimap<std::string, std::string> cuts;
  for (const metapb::Region& other : taken) {
    if (raftstore::SharesKeys(keys, other)) cuts.emplace(other.start_key(), other.end_key());
  }
  std::vector<metapb::Region> parts;
  std::string next = keys.start_key();
  const auto add = [&](const std::string& end) {
    parts.emplace_back().set_start_key(next);
    parts.back().set_end_key(end);
  };
  for (const auto& [start, end] : cuts) {
    if (next < start) add(start);
    if (end.empty()) return parts;
    next = std::max(next, end);
  }
  if (keys.end_key().empty() || next < keys.end_key()) add(keys.end_key());
  return parts;
}

absl::StatusOr<RebuildPlan> PlanRebuild(const Survivors& survivors) {
  if (survivors.empty()) return FailedPrecondition("no store is left; start an empty one");
  const std::vector<Copy> copies = CopiesOf(survivors);
  TKV_RETURN_IF_ERROR(CheckNoMergeEnds(copies));
  const auto working = WorkingRegions(survivors, copies);
  std::vector<metapb::Region> taken;
  for (const auto& [id, region] : working) taken.push_back(region);

  RebuildPlan plan;
  const auto claim = [&](const metapb::Region& keys, StoreId store) {
    for (const metapb::Region& part : Without(keys, taken)) {
      plan.pieces.push_back({.keys = part, .store = store, .source = keys.id()});
      taken.push_back(part);
    }
  };
  for (const Copy& copy : copies) {
    if (working.contains(copy.region().id())) continue;
    plan.ended[copy.store].insert(copy.region().id());
    if (Without(copy.region(), taken).empty()) continue;
    claim(copy.region(), StoreWithBestLog(copy, copies));
  }
  claim(metapb::Region(), survivors.begin()->first);

  for (const Copy& copy : copies) {
    const auto latest = working.find(copy.region().id());
    if (latest == working.end()) continue;
    // A peer that has missed a split would create a broken region again. And a region that has
    // missed one as a whole does not know which keys it has.
    const auto is_in_the_way = [&](const Copy& other) {
      return other.region().id() != copy.region().id() &&
             other.region().region_epoch().version() > latest->second.region_epoch().version() &&
             raftstore::SharesKeys(latest->second, other.region());
    };
    const auto overlaps = [&](const RebuildPlan::Piece& piece) {
      return raftstore::SharesKeys(piece.keys, copy.region());
    };
    if (std::ranges::any_of(plan.pieces, overlaps) || std::ranges::any_of(copies, is_in_the_way)) {
      return Unavailable("store ", copy.store, " has not caught up with a split of region ",
                         copy.region().id(), "; try again in a moment");
    }
  }
  std::ranges::sort(plan.pieces, {}, [](const auto& piece) { return piece.keys.start_key(); });
  return plan;
}

std::map<StoreId, carepb::RebuildRequest> OrdersFor(const RebuildPlan& plan,
                                                    std::span<const uint64_t> ids,
                                                    uint64_t version) {
  std::map<StoreId, carepb::RebuildRequest> orders;
  auto id = ids.begin();
  for (const auto& [keys, store, source] : plan.pieces) {
    metapb::Region& region = *orders[store].add_begun();
    region.set_id(*id++);
    region.set_start_key(keys.start_key());
    region.set_end_key(keys.end_key());
    region.mutable_region_epoch()->set_version(version);
    region.mutable_region_epoch()->set_conf_ver(1);
    region.add_peers()->set_id(*id++);
    region.mutable_peers(0)->set_store_id(store);
  }
  for (const auto& [store, regions] : plan.ended)
    orders[store].mutable_ended()->Add(regions.begin(), regions.end());
  return orders;
}

}  // namespace tinykv::control
