// These functions handle the requests about regions. proto/schedulerpb.proto describes them.
#pragma once

#include <optional>

#include "stage3-multiraft/scheduler/service/calls.h"

namespace tinykv::scheduler {

Answer<schedulerpb::GetRegionResponse> GetRegion(Leadership& leadership,
                                                 const schedulerpb::GetRegionRequest& request);
Answer<schedulerpb::GetRegionResponse> GetPrevRegion(Leadership& leadership,
                                                     const schedulerpb::GetRegionRequest& request);
Answer<schedulerpb::GetRegionResponse> GetRegionByID(
    Leadership& leadership, const schedulerpb::GetRegionByIDRequest& request);
Answer<schedulerpb::ScanRegionsResponse> ScanRegions(
    Leadership& leadership, const schedulerpb::ScanRegionsRequest& request);

// Returns the next order for the region's leader, if there is one.
Answer<std::optional<Order>> RegionHeartbeat(Leadership& leadership, const RegionReport& report);
Answer<schedulerpb::AskSplitResponse> AskSplit(Leadership& leadership,
                                               const schedulerpb::AskSplitRequest& request);

Answer<schedulerpb::ScatterRegionResponse> ScatterRegion(
    Leadership& leadership, const schedulerpb::ScatterRegionRequest& request);
Answer<schedulerpb::MoveRegionResponse> MoveRegion(Leadership& leadership,
                                                   const schedulerpb::MoveRegionRequest& request);
Answer<schedulerpb::GetOperatorResponse> GetOperator(
    Leadership& leadership, const schedulerpb::GetOperatorRequest& request);
Answer<schedulerpb::GetAllOperatorsResponse> GetAllOperators(
    Leadership& leadership, const schedulerpb::GetAllOperatorsRequest& request);

}  // namespace tinykv::scheduler
