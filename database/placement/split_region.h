// SplitRegion() handles the call of this name, with which TiKV's clients split a region.
#pragma once

#include <asio/awaitable.hpp>

#include "absl/status/statusor.h"
#include "proto/rangepb.pb.h"
#include "stage3-multiraft/server/hooks.h"

namespace tinykv::ranges {

// client-go puts at most this many keys into one request.
inline constexpr int kSplitKeysMax = 2048;

// Errors: kInvalidArgument unless `count` is from 1 to kSplitKeysMax.
absl::Status CheckSplitCount(int count);

// Splits at one key after the other, so some splits may remain after an error. A key at which the
// region begins needs no split. All errors are region errors.
asio::awaitable<absl::StatusOr<rangepb::SplitRegionResponse>> SplitRegion(
    RegionParts parts, const rangepb::SplitRegionRequest& request);

}  // namespace tinykv::ranges
