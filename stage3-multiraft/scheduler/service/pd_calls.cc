#include "stage3-multiraft/scheduler/service/pd_calls.h"

#include "common/base/status.h"
#include "stage3-multiraft/scheduler/service/region_calls.h"
#include "stage3-multiraft/scheduler/service/store_calls.h"

namespace tinykv::scheduler {
namespace {

// The Java client resolves locks with KvCheckTxnStatus only if a store has at least version 4.
constexpr char kTikvVersion[] = "6.5.0";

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
  TKV_CO_ASSIGN_OR_RETURN(const auto found, co_await GetStore(leadership, request));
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

}  // namespace tinykv::scheduler
