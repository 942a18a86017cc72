// These functions answer the calls of TiKV's clients whose responses differ from those of TinyKV's
// protocol (proto/pdpb.proto).
#pragma once

#include "proto/pdpb.pb.h"
#include "stage3-multiraft/scheduler/service/calls.h"

namespace tinykv::scheduler {

Answer<pdpb::GetStoreResponse> GetPdStore(Leadership& leadership,
                                          const schedulerpb::GetStoreRequest& request);
Answer<pdpb::GetAllStoresResponse> GetAllPdStores(Leadership& leadership,
                                                  const schedulerpb::GetAllStoresRequest& request);
Answer<pdpb::ScanRegionsResponse> ScanPdRegions(Leadership& leadership,
                                                const schedulerpb::ScanRegionsRequest& request);
Answer<pdpb::QueryRegionResponse> QueryPdRegions(Leadership& leadership,
                                                 const pdpb::QueryRegionRequest& request);

}  // namespace tinykv::scheduler
