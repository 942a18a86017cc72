// These functions answer the calls about the safe point and its holds
// (database/proto/rangepb.proto). They change only `records`, which the caller must save before it
// answers.
//
// PD has two safe points, because its client resolves the old locks in between. Our stores do that
// themselves before they delete anything, so one is enough.
//
// Invariant: no hold is below the safe point.
#pragma once

#include <cstdint>

#include "absl/status/statusor.h"
#include "proto/rangepb.pb.h"
#include "stage3-multiraft/scheduler/service/records.h"

namespace tinykv::ranges {

inline constexpr size_t kNamedHoldsMax = 1000;
inline constexpr size_t kHoldNameBytesMax = 256;
// The service safe point of this name is the safe point itself.
inline constexpr char kCollectorName[] = "gc_worker";

absl::StatusOr<rangepb::GetGCStateResponse> GetGCState(const scheduler::Records& records,
                                                       uint64_t now_ms,
                                                       const rangepb::GetGCStateRequest& request);

// Errors: kFailedPrecondition if the safe point has passed the timestamp; kResourceExhausted.
absl::StatusOr<rangepb::BarrierResponse> SetGCBarrier(scheduler::Records& records, uint64_t now_ms,
                                                      const rangepb::BarrierRequest& request);
absl::StatusOr<rangepb::BarrierResponse> DeleteGCBarrier(scheduler::Records& records,
                                                         uint64_t now_ms,
                                                         const rangepb::BarrierRequest& request);
absl::StatusOr<rangepb::ServiceSafePointResponse> UpdateServiceGCSafePoint(
    scheduler::Records& records, uint64_t now_ms, const rangepb::ServiceSafePointRequest& request);

// A target below the safe point is no error, because the stores raise the safe point, too.
absl::StatusOr<rangepb::AdvanceResponse> AdvanceTxnSafePoint(
    scheduler::Records& records, uint64_t now_ms, const rangepb::AdvanceRequest& request);
// Errors: kFailedPrecondition if the target is above the safe point.
absl::StatusOr<rangepb::AdvanceResponse> AdvanceGCSafePoint(scheduler::Records& records,
                                                            uint64_t now_ms,
                                                            const rangepb::AdvanceRequest& request);

}  // namespace tinykv::ranges
