// A write that fails may take effect all the same: its command may be in the log of a majority, or
// on a disk whose sync has failed. Stores and clients must not report such a write as "not done".
#pragma once

#include <string_view>
#include <type_traits>

#include "absl/status/status.h"
#include "common/storage/region_error.h"
#include "proto/kvextpb.pb.h"
#include "proto/kvrpcpb.pb.h"

namespace tinykv {

// Returns whether a write that has ended with `error` may have been applied, or may still be. This
// is false only for errors that refuse a request before its write begins. REQUIRES: !error.ok().
inline bool MayTakeEffect(const absl::Status& error) {
  if (const auto region_error = RegionErrorOf(error)) return region_error->has_stale_command();
  return !absl::IsInvalidArgument(error) && !absl::IsFailedPrecondition(error) &&
         !absl::IsUnimplemented(error);
}

// Returns whether a store has refused a request before its write began.
inline bool HadNoEffect(kvrpcpb::Refusal refusal) {
  return refusal == kvrpcpb::BadRequest || refusal == kvrpcpb::WrongState ||
         refusal == kvrpcpb::EncodedBounds;
}

// The error of a raw write that may take effect ends with this text.
inline constexpr std::string_view kUnknownWriteText = "; it is unknown whether the write was done";

template <typename Response>
inline constexpr bool kAnswersRawWrite = std::is_same_v<Response, kvrpcpb::RawPutResponse> ||
                                         std::is_same_v<Response, kvrpcpb::RawDeleteResponse> ||
                                         std::is_same_v<Response, kvextpb::RawCASResponse>;

}  // namespace tinykv
