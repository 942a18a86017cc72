#include "common/client/region_routes.h"

#include <iterator>
#include <utility>

#include "common/base/key_codec.h"
#include "common/storage/region_keys.h"

namespace tinykv {
namespace {

bool Overlap(const metapb::Region& a, const metapb::Region& b) {
  const bool a_ends_before = !a.end_key().empty() && a.end_key() <= b.start_key();
  const bool b_ends_before = !b.end_key().empty() && b.end_key() <= a.start_key();
  return !a_ends_before && !b_ends_before;
}

// Returns whether `known` is newer than `region`, which shares keys with it. Different regions that
// share keys differ in their version. Two states of one region may differ only in conf_ver.
bool IsNewer(const metapb::Region& known, const metapb::Region& region) {
  const metapb::RegionEpoch& a = known.region_epoch();
  const metapb::RegionEpoch& b = region.region_epoch();
  return a.version() > b.version() || (known.id() == region.id() && a.conf_ver() > b.conf_ver());
}

bool IsSame(const metapb::Region& a, const metapb::Region& b) {
  return a.id() == b.id() && !IsNewer(a, b) && !IsNewer(b, a);
}

const metapb::Peer* PeerWithId(const metapb::Region& region, uint64_t id) {
  for (const metapb::Peer& peer : region.peers()) {
    if (peer.id() == id) return &peer;
  }
  return nullptr;
}

std::shared_ptr<const RegionRoute> WithLeader(const RegionRoute& route,
                                              const metapb::Peer& leader) {
  return std::make_shared<const RegionRoute>(RegionRoute{route.region, leader});
}

}  // namespace

const metapb::Peer* PeerOnStore(const metapb::Region& region, uint64_t store) {
  for (const metapb::Peer& peer : region.peers()) {
    if (peer.store_id() == store) return &peer;
  }
  return nullptr;
}

std::shared_ptr<const RegionRoute> RegionRoutes::Find(std::string_view key) const {
  const auto next = routes_.upper_bound(key);
  if (next == routes_.begin()) return nullptr;
  const std::shared_ptr<const RegionRoute>& route = std::prev(next)->second;
  const std::string& end = route->region.end_key();
  return end.empty() || key < end ? route : nullptr;
}

std::shared_ptr<const RegionRoute> RegionRoutes::FindBefore(std::string_view end) const {
  const auto next = end.empty() ? routes_.end() : routes_.lower_bound(end);
  if (next == routes_.begin()) return nullptr;
  const std::shared_ptr<const RegionRoute>& route = std::prev(next)->second;
  const std::string& region_end = route->region.end_key();
  return region_end.empty() || (!end.empty() && end <= region_end) ? route : nullptr;
}

std::shared_ptr<const RegionRoute> RegionRoutes::FindRegion(uint64_t region) const {
  for (const auto& [start, route] : routes_) {
    if (route->region.id() == region) return route;
  }
  return nullptr;
}

void RegionRoutes::Learn(const metapb::Region& region, const metapb::Peer* leader) {
  if (region.peers().empty()) return;
  RegionRoute learned{.region = region, .leader = region.peers(0)};
  auto begin = routes_.upper_bound(region.start_key());
  if (begin != routes_.begin() && Overlap(std::prev(begin)->second->region, region)) --begin;
  auto end = begin;
  for (; end != routes_.end() && Overlap(end->second->region, region); ++end) {
    const RegionRoute& route = *end->second;
    if (IsNewer(route.region, region)) return;
    const metapb::Peer* same = PeerWithId(region, route.leader.id());
    if (route.region.id() == region.id() && same != nullptr) learned.leader = *same;
  }
  routes_.erase(begin, end);
  if (leader != nullptr) learned.leader = *leader;
  routes_[region.start_key()] = std::make_shared<const RegionRoute>(std::move(learned));
}

void RegionRoutes::LearnFromError(const RegionRoute& route, const errorpb::Error& error) {
  if (error.has_not_leader()) {
    LearnFromNotLeader(route, error.not_leader());
  } else if (error.has_epoch_not_match()) {
    LearnFromEpochNotMatch(route, error.epoch_not_match());
  } else if (!error.has_stale_command() && !error.has_server_is_busy()) {
    Forget(route);
  }
}

void RegionRoutes::TryNextPeer(const RegionRoute& route) {
  const auto known = Current(route);
  if (known == routes_.end()) return;
  const auto& peers = route.region.peers();
  int next = 0;
  for (int i = 0; i < peers.size(); ++i) {
    if (peers[i].id() == route.leader.id()) next = (i + 1) % peers.size();
  }
  known->second = WithLeader(route, peers[next]);
}

void RegionRoutes::Forget(const RegionRoute& route) {
  const auto known = Current(route);
  if (known != routes_.end()) routes_.erase(known);
}

RegionRoutes::Routes::iterator RegionRoutes::Current(const RegionRoute& route) {
  const auto known = routes_.find(route.region.start_key());
  if (known == routes_.end() || !IsSame(known->second->region, route.region) ||
      known->second->leader.id() != route.leader.id()) {
    return routes_.end();
  }
  return known;
}

void RegionRoutes::LearnFromNotLeader(const RegionRoute& route, const errorpb::NotLeader& error) {
  if (!error.has_leader()) return TryNextPeer(route);
  // The leader may be a new peer. Its address saves a lookup, which many clients would need at
  // once.
  const bool is_new = PeerWithId(route.region, error.leader().id()) == nullptr;
  if (is_new && error.leader_address().empty()) return Forget(route);
  const auto known = Current(route);
  if (known != routes_.end()) known->second = WithLeader(route, error.leader());
}

void RegionRoutes::LearnFromEpochNotMatch(const RegionRoute& route,
                                          const errorpb::EpochNotMatch& error) {
  for (const metapb::Region& region : error.current_regions()) {
    // The peer is the one that is lagging. The others may have another leader by now.
    if (region.id() == route.region.id() && IsNewer(route.region, region)) {
      return TryNextPeer(route);
    }
  }
  Forget(route);
  for (const metapb::Region& region : error.current_regions()) {
    const auto known = routes_.find(region.start_key());
    if (known != routes_.end() && IsSame(known->second->region, region)) continue;
    // The store that has answered probably leads both halves after a split.
    Learn(region, PeerOnStore(region, route.leader.store_id()));
  }
}

std::vector<std::vector<std::string>> GroupByRegion(const RegionRoutes& routes,
                                                    std::vector<std::string> keys) {
  std::vector<std::vector<std::string>> groups;
  std::shared_ptr<const RegionRoute> last;  // the region of the last group, or null if unknown
  for (std::string& key : keys) {
    const std::string encoded = EncodeBytes(key);
    std::shared_ptr<const RegionRoute> route = last;
    if (last == nullptr || !Contains(last->region, encoded)) route = routes.Find(encoded);
    if (groups.empty() || route != last) groups.emplace_back();
    groups.back().push_back(std::move(key));
    last = std::move(route);
  }
  return groups;
}

}  // namespace tinykv
