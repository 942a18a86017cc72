#include "graders/cluster/region_watch.h"

#include <algorithm>
#include <iterator>
#include <string>

#include "common/base/status.h"
#include "common/base/strings.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage2-raftkv/raftstore/write_command.h"

namespace tinykv::grading {
namespace region_watch {

// Claim says that a store has the keys of a region, or a lease for them.
struct Claim {
  StoreId store = 0;
  const metapb::Region* region = nullptr;
};

// Sorts the claims. Returns one that shares keys with the next one, or null.
const Claim* FindOverlap(std::vector<Claim>& claims) {
  std::sort(claims.begin(), claims.end(), [](const Claim& a, const Claim& b) {
    return a.region->start_key() < b.region->start_key();
  });
  for (size_t i = 1; i < claims.size(); ++i) {
    if (Contains(*claims[i - 1].region, claims[i].region->start_key())) return &claims[i - 1];
  }
  return nullptr;
}

std::pair<uint64_t, uint64_t> EpochOf(const metapb::Region& region) {
  return {region.region_epoch().version(), region.region_epoch().conf_ver()};
}

// Ignores who is a learner, because a learner becomes a voter within one epoch.
bool IsSame(const metapb::Region& a, const metapb::Region& b) {
  const auto is_same_peer = [](const metapb::Peer& one, const metapb::Peer& other) {
    return one.id() == other.id() && one.store_id() == other.store_id();
  };
  return a.start_key() == b.start_key() && a.end_key() == b.end_key() &&
         a.has_merge() == b.has_merge() &&
         std::equal(a.peers().begin(), a.peers().end(), b.peers().begin(), b.peers().end(),
                    is_same_peer);
}

}  // namespace region_watch

std::string ToString(const metapb::Region& region) {
  std::string peers;
  for (const metapb::Peer& peer : region.peers()) {
    peers += Concat(peers.empty() ? "; peers " : ", ", peer.id(), " on store ", peer.store_id());
  }
  return Concat("region ", region.id(), " (from ", Quote(region.start_key(), 16), " to ",
                region.end_key().empty() ? "the end" : Quote(region.end_key(), 16), "; version ",
                region.region_epoch().version(), ", conf_ver ", region.region_epoch().conf_ver(),
                peers, region.has_merge() ? "; frozen)" : ")");
}

Result RegionWatch::Check(const std::vector<Running>& stores) {
  using region_watch::Claim;
  std::vector<Claim> leases;
  std::vector<Claim> held;
  for (const auto& [store, now] : stores) {
    held.clear();
    for (const auto& [id, peer] : store->peers()) {
      if (!peer->HasRegion()) continue;
      if (Result found = CheckPeer(*store, *peer)) return found;
      held.push_back({.store = store->id(), .region = &peer->region()});
      const auto view = store->views().Find(id);
      if (view == nullptr || !view->HoldsLease(now)) continue;
      if (Result found = CheckLease(*peer, *view)) return found;
      leases.push_back(held.back());
    }
    if (const Claim* both = region_watch::FindOverlap(held)) {
      return Wrong(Concat("store ", store->id(), " has ", ToString(*both[0].region), " and ",
                          ToString(*both[1].region), ", but each key must have one owner"));
    }
  }
  if (const Claim* both = region_watch::FindOverlap(leases)) {
    return Wrong(Concat("stores ", both[0].store, " and ", both[1].store,
                        " both have a lease for keys of regions ", both[0].region->id(), " and ",
                        both[1].region->id(), ", so one of them may return old values"));
  }
  return *served_read_;
}

Result RegionWatch::CheckPeer(raftstore::Store& store, const raftstore::Peer& peer) {
  const metapb::Region& region = peer.region();
  const raft::Index applied = peer.applied().index;
  History& history = regions_[region.id()];
  const auto [at, is_new] = history.periods.try_emplace(region_watch::EpochOf(region));
  Period& period = at->second;
  if (is_new) {
    period = {.region = region, .first = applied, .last = applied};
    if (Result found = CheckVersion(region)) return found;
  } else if (!region_watch::IsSame(period.region, region)) {
    return Wrong(Concat("store ", store.id(), " has ", ToString(region), ", but there was also ",
                        ToString(period.region), ": each change needs a new epoch"));
  }
  period.first = std::min(period.first, applied);
  period.last = std::max(period.last, applied);
  const auto check_order = [is_new = is_new](const Period& before, const Period& after) -> Result {
    const bool follows = !is_new || raftstore::CheckSuccession(before.region, after.region).ok();
    if (follows && before.last < after.first) return std::nullopt;
    return Wrong(Concat("there is ", ToString(before.region), " after entry ", before.last,
                        ", and ", ToString(after.region), " after entry ", after.first,
                        ", but the epoch must grow with each change, and the range must not"));
  };
  if (at != history.periods.begin()) {
    if (Result found = check_order(std::prev(at)->second, period)) return found;
  }
  if (std::next(at) != history.periods.end()) {
    if (Result found = check_order(period, std::next(at)->second)) return found;
  }

  if (peer.core().role() != raft::Role::kLeader) return std::nullopt;
  if (region.has_merge() && !std::exchange(period.is_probed, true)) AskFrozenLeader(store, region);
  const raft::Term term = peer.core().term();
  const raft::PeerId leader = history.leaders.try_emplace(term, peer.self().id()).first->second;
  if (leader == peer.self().id()) return std::nullopt;
  return Wrong(Concat("peers ", leader, " and ", peer.self().id(), " have both led region ",
                      region.id(), " in term ", term, ", so a peer has forgotten a vote"));
}

Result RegionWatch::CheckVersion(const metapb::Region& region) const {
  const uint64_t version = region.region_epoch().version();
  for (const auto& [id, history] : regions_) {
    const auto same = history.periods.lower_bound({version, 0});
    if (id == region.id() || same == history.periods.end() || same->first.first != version)
      continue;
    if (!raftstore::SharesKeys(region, same->second.region)) continue;
    return Wrong(Concat(ToString(region), " and ", ToString(same->second.region),
                        " have keys in common, but their versions do not say which is newer"));
  }
  return std::nullopt;
}

Result RegionWatch::CheckLease(const raftstore::Peer& peer, const raftstore::RegionView& view) {
  const auto wrong = [&peer](const std::string& why) {
    return Wrong(Concat("store ", peer.self().store_id(), " has a lease for region ",
                        peer.region_id(), ", although ", why, ", so it may return old values"));
  };
  const raft::RaftCore& core = peer.core();
  if (core.role() != raft::Role::kLeader) return wrong("it does not lead");
  if (peer.region().has_merge()) return wrong("the region is frozen for a merge");
  if (region_watch::EpochOf(view.description) != region_watch::EpochOf(peer.region())) {
    return wrong("the region has changed since");
  }
  raft::EntryId& searched = regions_[peer.region_id()].searched;
  const raft::Index known =
      std::max(peer.applied().index, searched.term == core.term() ? searched.index : 0);
  for (raft::Index index = known + 1; index <= core.log().last_index(); ++index) {
    const raft::Entry& entry = core.log().At(index);
    const auto command = raftstore::ParseCommand(entry.data.view(), entry.type);
    if (command.ok() && command->admin_request().cmd_type() == raft_cmdpb::Split) {
      return wrong(Concat("it has not applied the split in entry ", index));
    }
  }
  searched = {.index = core.log().last_index(), .term = core.term()};
  return std::nullopt;
}

void RegionWatch::AskFrozenLeader(raftstore::Store& store, const metapb::Region& region) const {
  raft_cmdpb::RaftRequestHeader header;
  header.set_region_id(region.id());
  *header.mutable_region_epoch() = region.region_epoch();
  store.AskToRead(header, [served = served_read_](absl::StatusOr<raftstore::ReadPermit> permit) {
    if (!permit.ok()) return;
    *served = Wrong(Concat("store ", (*permit)->peer.store_id(), " allows a read of ",
                           ToString((*permit)->description), ", but a frozen region serves none"));
  });
}

}  // namespace tinykv::grading
