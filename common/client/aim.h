// An Aim says which region must serve a request.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>

#include "proto/kvrpcpb.pb.h"

namespace tinykv {

// EncodedKeys are the bounds of the keys in a request of a transaction, as the bounds of regions
// are encoded (common/base/key_codec.h). The request itself contains raw keys.
struct EncodedKeys {
  std::string first = {};
  std::string last = {};
};

struct Aim {
  enum class Kind {
    kStore,   // The request is not about keys, so it needs no region.
    kKey,     // The region that contains `key`.
    kKeys,    // The region that contains all keys from `key` to `last`.
    kScan,    // The region that contains `key`, where a range starts.
    kBefore,  // The region that contains the keys just before `key`, where a range ends.
    kRegion,  // The region `region_id`. The request names its epoch.
  };

  Kind kind = Kind::kStore;
  std::string_view key = {};
  std::string_view last = {};  // only for kKeys
  uint64_t region_id = 0;
};

// Returns the aim of a request that has `keys`. It is valid as long as both. Only requests of
// transactions have `keys`.
template <typename Request>
Aim AimOf(const Request& request, const EncodedKeys& keys = {}) {
  if constexpr (std::is_same_v<Request, kvrpcpb::ScanRequest>) {
    if (request.reverse()) return {.kind = Aim::Kind::kBefore, .key = keys.first};
  }
  constexpr bool kIsScan = requires { request.start_key(); };
  if (kIsScan && !keys.first.empty()) {
    return {.kind = Aim::Kind::kScan, .key = keys.first};
  } else if (!keys.first.empty()) {
    const bool is_one = keys.first == keys.last;
    return {
        .kind = is_one ? Aim::Kind::kKey : Aim::Kind::kKeys, .key = keys.first, .last = keys.last};
  } else if constexpr (requires { request.start_key(); }) {  // NOLINT(bugprone-branch-clone)
    return {.kind = Aim::Kind::kScan, .key = request.start_key()};
  } else if constexpr (requires { request.key(); }) {
    return {.kind = Aim::Kind::kKey, .key = request.key()};
  } else if constexpr (std::is_same_v<Request, kvrpcpb::ChangeRegionRequest>) {
    return {.kind = Aim::Kind::kRegion, .region_id = request.context().region_id()};
  } else {
    return {};
  }
}

}  // namespace tinykv
