// TiKV's raw clients need regions with plain bounds. In a cluster with transactions, they get them
// from the scheduler's raw port. Such a region has a mark in its epoch, which clients copy into
// their requests. So a store can refuse a client that uses the wrong port.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "common/client/key_at_bound.h"
#include "proto/kvrpcpb.pb.h"

namespace tinykv {

inline constexpr uint64_t kRawPortMark = uint64_t{1} << 40;  // a bit of conf_ver

inline bool IsFromRawPort(const kvrpcpb::Context& context) {
  return (context.region_epoch().conf_ver() & kRawPortMark) != 0;
}

// Decodes the bounds of `region`, and marks it. A bound of stage 3 may be no encoded key, but the
// stores of that stage refuse the mark anyway.
inline void ConvertForRawPort(metapb::Region& region) {
  for (std::string* bound : {region.mutable_start_key(), region.mutable_end_key()}) {
    if (auto key = KeyAtBound(*bound); key.ok()) *bound = *std::move(key);
  }
  region.mutable_region_epoch()->set_conf_ver(region.region_epoch().conf_ver() | kRawPortMark);
}

}  // namespace tinykv
