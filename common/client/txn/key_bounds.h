// KeyBounds() converts the keys of a request to the form in which the bounds of regions are known.
#pragma once

#include <string>
#include <type_traits>
#include <utility>

#include "common/base/key_codec.h"
#include "common/client/aim.h"
#include "common/client/txn/cluster.h"

namespace tinykv {

template <typename Request>
EncodedKeys KeyBounds(const KeySpan& keys, const Request& request) {
  if constexpr (std::is_same_v<Request, kvrpcpb::ScanRequest>) {
    // Without an end, a reverse scan starts in the last region.
    if (request.reverse() && keys.last.empty()) return {};
  }
  std::string first = EncodeBytes(keys.first);
  if (keys.first == keys.last) return {.first = first, .last = first};
  return {.first = std::move(first), .last = EncodeBytes(keys.last)};
}

}  // namespace tinykv
