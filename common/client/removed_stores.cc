#include "common/client/removed_stores.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "common/base/address.h"
#include "common/client/scheduler_connection.h"
#include "common/env/wait_for.h"

namespace tinykv {
namespace {

// KnownServers is the scheduler's list of servers.
struct KnownServers {
  std::set<std::string> addresses;  // of its members, and of the stores that are not removed
  std::set<uint64_t> stores;        // that are not removed
  std::set<std::string> removed_addresses;
  std::set<uint64_t> removed_stores;
};

absl::StatusOr<KnownServers> AskForKnownServers(const ClientOptions& options) {
  TKV_ASSIGN_OR_RETURN(const auto scheduler, SchedulerConnection::Open(options));
  TKV_ASSIGN_OR_RETURN(
      const schedulerpb::GetAllStoresResponse all,
      WaitFor(InlineExecutor(), scheduler->Call(&SchedulerConnection::Rpcs::GetAllStores,
                                                schedulerpb::GetAllStoresRequest())));
  TKV_RETURN_IF_ERROR(StatusOfHeader(all.header()));
  KnownServers known;
  for (const metapb::Store& store : all.stores()) {
    const bool is_removed = store.state() == metapb::Tombstone;
    (is_removed ? known.removed_addresses : known.addresses).insert(store.address());
    (is_removed ? known.removed_stores : known.stores).insert(store.id());
  }
  const schedulerpb::GetMembersResponse group = scheduler->LastAnswer();
  for (const schedulerpb::Member& member : group.members()) {
    for (const std::string& url : member.client_urls()) known.addresses.insert(AddressInUrl(url));
  }
  return known;
}

}  // namespace

std::vector<StoreCondition> WithoutRemovedStores(ClusterStatus cluster, ClientOptions options) {
  std::set<uint64_t> with_peers;
  for (const RegionLeader& region : cluster.regions) {
    for (const metapb::Peer& peer : region.region.peers()) with_peers.insert(peer.store_id());
  }
  const auto may_be_removed = [&](const StoreCondition& store) {
    return !store.Works() && !with_peers.contains(store.store_id);
  };
  constexpr int kAddressesMax = 4;  // Each store knows where the scheduler is.
  std::set<uint64_t> found;
  options.address.clear();
  for (int count = 0; const StoreCondition& store : cluster.stores) {
    found.insert(store.store_id);
    if (!store.Works() || IsScheduler(store.status) || count == kAddressesMax) continue;
    options.address += Concat(count++ == 0 ? "" : ",", store.address);
  }
  if (options.address.empty() || std::ranges::none_of(cluster.stores, may_be_removed)) {
    return std::move(cluster.stores);
  }
  options.on_attempt = nullptr;
  const absl::StatusOr<KnownServers> known = AskForKnownServers(options);
  if (!known.ok() || known->removed_stores.empty()) return std::move(cluster.stores);
  const bool has_all_others = std::ranges::includes(found, known->stores);
  std::erase_if(cluster.stores, [&](const StoreCondition& store) {
    // Another server may have got the address of a removed store.
    if (!may_be_removed(store) || known->addresses.contains(store.address)) return false;
    if (store.store_id != 0) return known->removed_stores.contains(store.store_id);
    // The user may know the removed store by another name of its host.
    return known->removed_addresses.contains(store.address) || has_all_others;
  });
  return std::move(cluster.stores);
}

}  // namespace tinykv
