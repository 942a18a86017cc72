// These functions let the raw clients in this folder follow kvrpcpb.RawMode.
#pragma once

#include <string>

#include "common/base/key_codec.h"
#include "common/base/status.h"
#include "common/client/aim.h"
#include "common/client/refusal.h"
#include "common/storage/raw_records.h"

namespace tinykv {

// Returns the keys that Connection needs to find the region of a raw request.
template <typename Request>
EncodedKeys RouteOf(const Request& request) {
  if (request.context().raw_mode() != kvrpcpb::RawEncodedBounds) return {};
  const std::string bound = EncodeBytes(AimOf(request).key);
  return {.first = bound, .last = bound};
}

// Returns whether a store has refused the mode RawPlainBounds. No attempt has then had an effect.
inline bool AsksForEncodedBounds(const absl::Status& status) {
  return RefusalKind(status) == kvrpcpb::EncodedBounds;
}

}  // namespace tinykv
