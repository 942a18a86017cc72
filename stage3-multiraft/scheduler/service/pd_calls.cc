#include "stage3-multiraft/scheduler/service/pd_calls.h"

#include "common/base/status.h"
#include "stage3-multiraft/scheduler/service/region_calls.h"
#include "stage3-multiraft/scheduler/service/store_calls.h"

namespace tinykv::scheduler {
namespace {

// The Java client resolves locks with KvCheckTxnStatus only if a store has at least version 4.
constexpr char kTikvVersion[] = "6.5.0";

// client-go puts at most this many lookups into one request.
constexpr int kLookupsMax = 10'000;

// Adds `found` to the response, and returns its id. Returns 0 if `found` is null.
uint64_t AddFound(const RegionReport* found, pdpb::QueryRegionResponse& response) {
  if (found == nullptr) return 0;
  pdpb::Region& added = (*response.mutable_regions_by_id())[found->region().id()];
  *added.mutable_region() = found->region();
  *added.mutable_leader() = found->leader();
  return found->region().id();
}

pdpb::Store PdStoreOf(const metapb::Store& record) {
  pdpb::Store store;
  store.set_id(record.id());
  store.set_address(record.address());
  store.set_state(record.state());
  store.set_version(kTikvVersion);
  return store;
}

}  // namespace

Answer<pdpb::GetStoreResponse> GetPdStore(Leadership& leadership,
                                          const schedulerpb::GetStoreRequest& request) {
  auto answer = co_await GetStore(leadership, request);
  if (absl::IsNotFound(answer.status())) {
    // client-go recognizes these words, and then forgets the store.
    co_return Refusal<pdpb::GetStoreResponse>(
        schedulerpb::UNKNOWN, Concat("invalid store ID ", request.store_id(), ", not found"));
  }
  TKV_CO_ASSIGN_OR_RETURN(const auto found, std::move(answer));
  pdpb::GetStoreResponse response;
  *response.mutable_header() = found.header();
  if (found.has_store()) *response.mutable_store() = PdStoreOf(found.store());
  co_return response;
}

Answer<pdpb::GetAllStoresResponse> GetAllPdStores(Leadership& leadership,
                                                  const schedulerpb::GetAllStoresRequest& request) {
  TKV_CO_ASSIGN_OR_RETURN(const auto all, co_await GetAllStores(leadership, request));
  pdpb::GetAllStoresResponse response;
  *response.mutable_header() = all.header();
  for (const metapb::Store& store : all.stores()) *response.add_stores() = PdStoreOf(store);
  co_return response;
}

Answer<pdpb::ScanRegionsResponse> ScanPdRegions(Leadership& leadership,
                                                const schedulerpb::ScanRegionsRequest& request) {
  TKV_CO_ASSIGN_OR_RETURN(const auto scan, co_await ScanRegions(leadership, request));
  pdpb::ScanRegionsResponse response;
  *response.mutable_region_metas() = scan.regions();
  *response.mutable_leaders() = scan.leaders();
  for (int i = 0; i < scan.regions_size(); ++i) {
    pdpb::Region& region = *response.add_regions();
    *region.mutable_region() = scan.regions(i);
    *region.mutable_leader() = scan.leaders(i);
  }
  co_return response;
}

Answer<pdpb::QueryRegionResponse> QueryPdRegions(Leadership& leadership,
                                                 const pdpb::QueryRegionRequest& request) {
  const int lookups = request.keys_size() + request.prev_keys_size() + request.ids_size();
  if (lookups > kLookupsMax) {
    co_return InvalidArgument("the request has ", lookups, " lookups; the limit is ", kLookupsMax);
  }
  const auto& regions = leadership.core().regions();
  pdpb::QueryRegionResponse response;
  for (const std::string& key : request.keys()) {
    response.add_key_id_map(AddFound(regions.FindKey(key), response));
  }
  for (const std::string& key : request.prev_keys()) {
    response.add_prev_key_id_map(AddFound(regions.FindBefore(key), response));
  }
  for (const uint64_t id : request.ids()) AddFound(regions.Find(id), response);
  co_return response;
}

}  // namespace tinykv::scheduler
