#include "graders/fakes/toy_regions.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "common/base/check.h"
#include "common/base/strings.h"
#include "common/client/region_routes.h"
#include "common/storage/region_keys.h"

namespace tinykv {

ToyRegions::ToyRegions() {
  MutexLock lock(mutex_);
  Led& first = regions_[""];
  first.region.set_id(1);
  first.region.mutable_region_epoch()->set_version(1);
  first.region.mutable_region_epoch()->set_conf_ver(1);
}

void ToyRegions::AddStore(uint64_t store, const std::string& address) {
  MutexLock lock(mutex_);
  addresses_[store] = address;
  for (auto& [start, led] : regions_) {
    *led.region.add_peers() = NewPeer(store);
    if (led.leader == 0) led.leader = store;
  }
}

uint64_t ToyRegions::Split(const std::string& key) {
  MutexLock lock(mutex_);
  Led& left = std::prev(regions_.upper_bound(key))->second;
  if (left.region.start_key() == key) return left.region.id();
  kvrpcpb::ChangeRegionRequest change;
  change.set_split_at(key);
  Apply(left, change);
  return regions_.at(key).region.id();
}

void ToyRegions::Transfer(uint64_t region, uint64_t to) {
  MutexLock lock(mutex_);
  kvrpcpb::ChangeRegionRequest change;
  change.set_transfer_to(to);
  Apply(*Find(region, 0), change);
}

void ToyRegions::AddPeer(uint64_t region, uint64_t store) {
  MutexLock lock(mutex_);
  kvrpcpb::ChangeRegionRequest change;
  change.set_add_peer_on(store);
  Apply(*Find(region, 0), change);
}

void ToyRegions::RemovePeer(uint64_t region, uint64_t store) {
  MutexLock lock(mutex_);
  kvrpcpb::ChangeRegionRequest change;
  change.set_remove_peer_from(store);
  Apply(*Find(region, 0), change);
}

ToyRegions::Pairs ToyRegions::contents(ColumnFamily column_family) const {
  MutexLock lock(mutex_);
  return pairs_[static_cast<size_t>(column_family)];
}

std::optional<errorpb::Error> ToyRegions::Run(uint64_t store, const kvrpcpb::Context& context,
                                              const Aim& aim, ColumnFamily column_family,
                                              const Serve& serve) {
  MutexLock lock(mutex_);
  errorpb::Error error;
  const Led* led = Check(store, context, &error);
  if (led == nullptr) return error;
  if ((context.region_id() != 0 || context.has_region_epoch()) &&
      context.region_epoch().version() != led->region.region_epoch().version()) {
    return EpochNotMatch(*led);
  }
  if (aim.kind != Aim::Kind::kStore && !Contains(led->region, aim.key)) {
    error.set_message(Concat("key ", Quote(aim.key), " is not in region ", led->region.id()));
    error.mutable_key_not_in_region()->set_region_id(led->region.id());
    return error;
  }
  serve(pairs_[static_cast<size_t>(column_family)], led->region);
  return std::nullopt;
}

kvrpcpb::StoreStatusResponse ToyRegions::StatusOf(uint64_t store) const {
  MutexLock lock(mutex_);
  kvrpcpb::StoreStatusResponse status;
  status.set_cluster_id(1);
  status.set_store_id(store);
  for (const auto& [id, address] : addresses_) {
    metapb::Store& known = *status.add_stores();
    known.set_id(id);
    known.set_address(address);
  }
  for (const auto& [start, led] : regions_) {
    if (PeerOnStore(led.region, store) == nullptr) continue;
    kvrpcpb::PeerStatus& peer = *status.add_peers();
    *peer.mutable_region() = led.region;
    peer.set_role(led.leader == store ? "leader" : "follower");
    peer.set_leader_store_id(led.leader);
    peer.set_term(1);
  }
  return status;
}

kvrpcpb::ChangeRegionResponse ToyRegions::Change(uint64_t store,
                                                 const kvrpcpb::ChangeRegionRequest& request) {
  MutexLock lock(mutex_);
  kvrpcpb::ChangeRegionResponse response;
  errorpb::Error error;
  Led* led = Check(store, request.context(), &error);
  if (led == nullptr) {
    *response.mutable_region_error() = error;
  } else if (request.context().region_epoch().SerializeAsString() !=
             led->region.region_epoch().SerializeAsString()) {
    *response.mutable_region_error() = EpochNotMatch(*led);
  } else if (request.has_remove_peer_from() && request.remove_peer_from() == store) {
    response.set_error("the toy does not remove a leader");
  } else {
    Apply(*led, request);
  }
  return response;
}

metapb::Peer ToyRegions::NewPeer(uint64_t store) {
  metapb::Peer peer;
  peer.set_id(++last_id_);
  peer.set_store_id(store);
  return peer;
}

ToyRegions::Led* ToyRegions::Find(uint64_t id, uint64_t store) {
  Led* found = nullptr;
  for (auto& [start, led] : regions_) {
    if (led.region.id() == id) return &led;
    if (id != 0 || PeerOnStore(led.region, store) == nullptr) continue;
    if (found != nullptr) return nullptr;  // There are several regions.
    found = &led;
  }
  return found;
}

ToyRegions::Led* ToyRegions::Check(uint64_t store, const kvrpcpb::Context& context,
                                   errorpb::Error* error) {
  if (context.has_peer() && context.peer().store_id() != store) {
    error->set_message(Concat("this is not store ", context.peer().store_id()));
    error->mutable_store_not_match()->set_actual_store_id(store);
    return nullptr;
  }
  Led* const led = Find(context.region_id(), store);
  const metapb::Peer* const self = led == nullptr ? nullptr : PeerOnStore(led->region, store);
  if (self == nullptr) {
    error->set_message(Concat("store ", store, " has no peer of region ", context.region_id()));
    error->mutable_region_not_found()->set_region_id(context.region_id());
    return nullptr;
  }
  if (led->leader != store || (context.has_peer() && context.peer().id() != self->id())) {
    error->set_message(Concat("store ", led->leader, " leads region ", led->region.id()));
    errorpb::NotLeader& not_leader = *error->mutable_not_leader();
    *not_leader.mutable_leader() = *PeerOnStore(led->region, led->leader);
    not_leader.set_leader_address(addresses_.at(led->leader));
    return nullptr;
  }
  return led;
}

errorpb::Error ToyRegions::EpochNotMatch(const Led& led) const {
  errorpb::Error error;
  error.set_message(Concat("region ", led.region.id(), " has changed"));
  *error.mutable_epoch_not_match()->add_current_regions() = led.region;
  const auto next = regions_.find(led.region.end_key());
  if (!led.region.end_key().empty() && next != regions_.end()) {
    *error.mutable_epoch_not_match()->add_current_regions() = next->second.region;
  }
  return error;
}

void ToyRegions::Apply(Led& led, const kvrpcpb::ChangeRegionRequest& change) {
  metapb::RegionEpoch& epoch = *led.region.mutable_region_epoch();
  auto& peers = *led.region.mutable_peers();
  if (change.has_transfer_to()) {
    TKV_CHECK(PeerOnStore(led.region, change.transfer_to()) != nullptr);
    led.leader = change.transfer_to();
  } else if (change.has_add_peer_on()) {
    if (PeerOnStore(led.region, change.add_peer_on()) != nullptr) return;
    *peers.Add() = NewPeer(change.add_peer_on());
    epoch.set_conf_ver(epoch.conf_ver() + 1);
  } else if (change.has_remove_peer_from()) {
    const auto removed = std::find_if(peers.begin(), peers.end(), [&](const metapb::Peer& peer) {
      return peer.store_id() == change.remove_peer_from();
    });
    if (removed == peers.end() || peers.size() == 1) return;
    peers.erase(removed);
    if (led.leader == change.remove_peer_from()) led.leader = peers[0].store_id();
    epoch.set_conf_ver(epoch.conf_ver() + 1);
  } else {
    const std::string key =
        change.split_at().empty() ? led.region.start_key() + "m" : change.split_at();
    epoch.set_version(epoch.version() + 1);
    Led right = led;
    right.region.set_id(++last_id_);
    right.region.set_start_key(key);
    for (metapb::Peer& peer : *right.region.mutable_peers()) peer.set_id(++last_id_);
    led.region.set_end_key(key);
    regions_[key] = std::move(right);
  }
}

}  // namespace tinykv
