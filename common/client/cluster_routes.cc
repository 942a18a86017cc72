#include "common/client/cluster_routes.h"

#include <set>
#include <utility>

#include "common/base/status.h"
#include "common/client/key_at_bound.h"
#include "common/storage/region_error.h"

namespace tinykv {
namespace {

bool HasAllKeys(const metapb::Region& region) {
  return region.start_key().empty() && region.end_key().empty();
}

// Returns whether the client has sent the request to the wrong region, or to a store that does not
// have the region.
bool IsAboutRegions(const errorpb::Error& error) {
  return error.has_region_not_found() || error.has_key_not_in_region() ||
         error.has_epoch_not_match() || error.has_store_not_match();
}

std::string TextOf(const Aim& aim) {
  // The key of a transaction is encoded here.
  const std::string key = Quote(KeyAtBound(aim.key).value_or(std::string(aim.key)));
  if (aim.kind == Aim::Kind::kBefore) return Concat("the region before key ", key);
  return aim.kind == Aim::Kind::kRegion ? Concat("region ", aim.region_id)
                                        : Concat("the region of key ", key);
}

}  // namespace

kvrpcpb::Context Place::ContextFor(const Aim& aim, kvrpcpb::Context context) const {
  if (aim.kind == Aim::Kind::kStore) return context;
  if (aim.kind != Aim::Kind::kRegion) {
    context.clear_region_id();
    context.clear_region_epoch();
    context.clear_peer();
    context.clear_term();
    if (region == nullptr) return context;
    context.set_region_id(region->region.id());
    *context.mutable_region_epoch() = region->region.region_epoch();
  }
  if (names_peer) *context.mutable_peer() = region->leader;
  return context;
}

absl::StatusOr<std::unique_ptr<ClusterRoutes>> ClusterRoutes::Make(const ClientOptions& options) {
  TKV_ASSIGN_OR_RETURN(auto stores, StoreRoutes::Make(options));
  return std::unique_ptr<ClusterRoutes>(
      new ClusterRoutes(std::move(stores), WithBinding(options).cluster));  // private ctor
}

std::optional<Place> ClusterRoutes::Find(const Aim& aim) {
  const bool has_several = has_several_regions_.load(std::memory_order_relaxed);
  const bool has_none = has_no_regions_.load(std::memory_order_relaxed);
  const bool has_key = aim.kind == Aim::Kind::kKey || aim.kind == Aim::Kind::kKeys;
  const bool is_scan = aim.kind == Aim::Kind::kScan || aim.kind == Aim::Kind::kBefore;
  const bool names_region = aim.kind == Aim::Kind::kRegion || (has_key && has_several) ||
                            (is_scan && (has_several || !has_none));
  if (!names_region) return Place{.store = &stores_->First()};
  MutexLock lock(mutex_);
  return FindPlace(aim);
}

std::vector<std::vector<std::string>> ClusterRoutes::GroupByRegion(std::vector<std::string> keys) {
  if (!has_several_regions_.load(std::memory_order_relaxed)) return {std::move(keys)};
  MutexLock lock(mutex_);
  return tinykv::GroupByRegion(regions_, std::move(keys));
}

void ClusterRoutes::Confirm(const Place& place) {
  if (!place.names_peer) stores_->Confirm(*place.store);
}

std::optional<ClusterRoutes::Step> ClusterRoutes::After(const Aim& aim, const Place& asked,
                                                        const absl::Status& error) {
  // A store of another cluster counts as one that does not answer.
  const bool is_foreign = IsForeignCluster(error);
  const auto region_error = is_foreign ? std::nullopt : RegionErrorOf(error);
  if (region_error && (region_error->has_stale_command() || region_error->has_fresh_ticket())) {
    return Step{asked, Haste::kAtOnce};
  }
  if (BackoffOf(error) > Duration::zero()) return Step{asked, Haste::kAfterPause};
  const errorpb::Error* const reason = region_error ? &*region_error : nullptr;
  // Another server, such as a scheduler, may have got the IP address of the store.
  if (is_foreign || absl::IsUnimplemented(error)) asked.store->link->Doubt();
  const bool has_failed = absl::IsUnavailable(error) || absl::IsDeadlineExceeded(error);
  if (has_failed && aim.kind != Aim::Kind::kStore) DoubtStore(asked, reason);
  if (region_error && aim.kind != Aim::Kind::kStore && IsAboutRegions(*region_error)) {
    // The caller must decide whether it still wants to change the region.
    if (aim.kind == Aim::Kind::kRegion && region_error->has_epoch_not_match()) return std::nullopt;
    const Step step = AfterWrongRegion(asked, *region_error);
    // The keys may now belong to several regions, so the caller must group them again.
    if (aim.kind == Aim::Kind::kKeys) return std::nullopt;
    return step;
  }
  return asked.names_peer ? AfterPeer(asked, reason) : AfterStore(asked, reason);
}

bool ClusterRoutes::HasRegions() {
  MutexLock lock(mutex_);
  return has_several_regions_ || !known_stores_.empty();
}

void ClusterRoutes::Learn(const StoreRoute& asked, const kvrpcpb::StoreStatusResponse& answer) {
  {
    MutexLock lock(mutex_);
    for (const metapb::Store& store : answer.stores()) LearnAddress(store.id(), store.address());
    // Behind a proxy, the store's own address may not be reachable, but this one is.
    known_stores_[answer.store_id()].route = &asked;
  }
  Learn(answer);
}

void ClusterRoutes::Learn(const kvrpcpb::StoreStatusResponse& answer) {
  MutexLock lock(mutex_);
  for (const metapb::Store& store : answer.stores()) LearnAddress(store.id(), store.address());
  for (const kvrpcpb::PeerStatus& peer : answer.peers()) {
    regions_.Learn(peer.region(), PeerOnStore(peer.region(), peer.leader_store_id()));
    if (!HasAllKeys(peer.region())) has_several_regions_ = true;
  }
}

absl::Status ClusterRoutes::CheckAnswer(const Aim& aim, const StoreRoute& asked,
                                        const absl::Status& status) {
  if (absl::IsUnimplemented(status)) {
    if (has_several_regions_ || aim.kind == Aim::Kind::kRegion) {
      return FailedPrecondition(MessageOf(status), "; so the client cannot find ", TextOf(aim));
    }
    has_no_regions_ = true;
    return absl::OkStatus();
  }
  MutexLock lock(mutex_);
  if (status.ok() && FindPlace(aim)) return absl::OkStatus();
  for (const auto& [id, store] : known_stores_) FindStore(id);  // Add it to the stores to ask.
  stores_->After(asked);
  is_doubted_ = true;
  if (!status.ok()) return status;
  return Unavailable(asked.address, ": the store does not have ", TextOf(aim));
}

void ClusterRoutes::ReplaceStores(const google::protobuf::RepeatedPtrField<metapb::Store>& stores) {
  if (stores.empty()) return;
  MutexLock lock(mutex_);
  std::map<uint64_t, KnownStore> listed;
  std::set<std::string> addresses;
  for (const metapb::Store& store : stores) {
    LearnAddress(store.id(), store.address());
    const KnownStore& known = listed[store.id()] = known_stores_[store.id()];
    addresses.insert(known.address);
    if (known.route != nullptr) addresses.insert(known.route->address);
  }
  known_stores_ = std::move(listed);
  stores_->KeepOnly(addresses);
}

void ClusterRoutes::StartOver(const google::protobuf::RepeatedPtrField<metapb::Store>& stores) {
  {
    MutexLock lock(mutex_);
    regions_ = RegionRoutes();
    known_stores_.clear();
  }
  for (const metapb::Store& store : stores) {
    if (const StoreRoute* route = stores_->FindOrAdd(store.address()))
      stores_->LeaveConfigured(*route);
  }
  ReplaceStores(stores);
}

uint64_t ClusterRoutes::IdOf(const StoreRoute& route) {
  MutexLock lock(mutex_);
  for (const auto& [id, store] : known_stores_) {
    if (store.route == &route || store.address == route.address) return id;
  }
  return 0;
}

std::shared_ptr<const RegionRoute> ClusterRoutes::FindRoute(const Aim& aim) const {
  if (aim.kind == Aim::Kind::kRegion) return regions_.FindRegion(aim.region_id);
  return aim.kind == Aim::Kind::kBefore ? regions_.FindBefore(aim.key) : regions_.Find(aim.key);
}

std::optional<Place> ClusterRoutes::FindPlace(const Aim& aim) {
  auto route = FindRoute(aim);
  if (route == nullptr) return std::nullopt;
  // After a region error, the store to ask first may be one without a peer.
  if (aim.kind != Aim::Kind::kRegion && HasAllKeys(route->region) && !has_several_regions_) {
    return Place{.store = &stores_->First(), .region = std::move(route)};
  }
  // If the address of the leader is unknown, ask another peer, which may name it.
  for (int i = 0; i < route->region.peers_size(); ++i) {
    if (const StoreRoute* store = FindStore(route->leader.store_id())) {
      return Place{.store = store, .region = std::move(route), .names_peer = true};
    }
    regions_.TryNextPeer(*route);
    route = FindRoute(aim);
  }
  return std::nullopt;
}

const StoreRoute* ClusterRoutes::FindStore(uint64_t id) {
  const auto known = known_stores_.find(id);
  if (known == known_stores_.end()) return nullptr;
  KnownStore& store = known->second;
  if (store.route == nullptr) store.route = stores_->FindOrAdd(store.address);
  return store.route;
}

void ClusterRoutes::LearnAddress(uint64_t id, const std::string& address) {
  KnownStore& store = known_stores_[id];
  if (store.address != address) store = {.address = address};
}

void ClusterRoutes::DoubtStore(const Place& asked, const errorpb::Error* error) {
  const bool is_another =
      error != nullptr && (error->has_store_not_match() ||
                           error->not_leader().leader_address() == asked.store->address);
  const bool is_cut_off =
      error == nullptr || (error->has_not_leader() && !error->not_leader().has_leader());
  if (!is_another && !is_cut_off) return;
  is_doubted_ = true;
  if (is_another) asked.store->link->Doubt();
  MutexLock lock(mutex_);
  if (is_another && asked.names_peer) {
    const auto meant = known_stores_.find(asked.region->leader.store_id());
    if (meant != known_stores_.end()) meant->second.route = nullptr;
  }
  for (const auto& [id, store] : known_stores_) FindStore(id);  // Add it to the stores to ask.
}

ClusterRoutes::Step ClusterRoutes::AfterStore(const Place& asked, const errorpb::Error* error) {
  const std::string leader = error != nullptr ? error->not_leader().leader_address() : "";
  if (!leader.empty()) {
    const StoreRoute* store = stores_->Follow(*asked.store, leader);
    if (store != nullptr && store != asked.store) {
      return {Place{.store = store, .region = asked.region}, Haste::kAtOnce};
    }
  }
  return {Place{.store = &stores_->After(*asked.store), .region = asked.region}};
}

ClusterRoutes::Step ClusterRoutes::AfterPeer(const Place& asked, const errorpb::Error* error) {
  MutexLock lock(mutex_);
  // FindPlace() skips peers without an address, such as those on stores that have joined lately.
  bool lacks_address = false;
  bool is_last = false;
  for (const metapb::Peer& peer : asked.region->region.peers()) {
    if (known_stores_.contains(peer.store_id())) {
      is_last = peer.id() == asked.region->leader.id();
    } else {
      lacks_address = true;
    }
  }
  const bool cannot_serve = error == nullptr || error->has_server_is_busy();
  if (is_last && (cannot_serve || (lacks_address && !error->not_leader().has_leader()))) {
    // The region may have moved to other stores. Ask another store than last time.
    regions_.Forget(*asked.region);
    stores_->After(stores_->First());
    return {};
  }
  if (cannot_serve) {
    regions_.TryNextPeer(*asked.region);
    return {};
  }
  const errorpb::NotLeader& not_leader = error->not_leader();
  if (not_leader.has_leader() && CheckStoreAddress(not_leader.leader_address()).ok()) {
    LearnAddress(not_leader.leader().store_id(), not_leader.leader_address());
  }
  regions_.LearnFromError(*asked.region, *error);
  return {.haste = not_leader.has_leader() ? Haste::kAtOnce : Haste::kAfterPause};
}

ClusterRoutes::Step ClusterRoutes::AfterWrongRegion(const Place& asked,
                                                    const errorpb::Error& error) {
  MutexLock lock(mutex_);
  regions_.LearnFromError(asked.region != nullptr ? *asked.region : RegionRoute(), error);
  has_several_regions_ = true;
  return {.haste = Haste::kAtOnce};
}

}  // namespace tinykv
