// These functions write and read a kvextpb::CallBatch.
#pragma once

#include <cstdint>
#include <numeric>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "common/base/status.h"
#include "proto/kvextpb.pb.h"

namespace tinykv {

inline constexpr int kCallBatchCallsMax = 1024;
inline constexpr size_t kCallBatchRequestBytesMax = 512 << 10;

// BatchPart is one request or response.
struct BatchPart {
  uint64_t id = 0;
  int code = 0;
  std::string_view body = {};
};

inline void AddPart(const BatchPart& part, kvextpb::CallBatch& batch) {
  batch.add_ids(part.id);
  batch.add_codes(part.code);
  batch.add_sizes(static_cast<uint32_t>(part.body.size()));
  batch.mutable_bodies()->append(part.body);
}

// Returns views into `batch`. Errors: kInvalidArgument.
inline absl::StatusOr<std::vector<BatchPart>> PartsOf(const kvextpb::CallBatch& batch) {
  const int count = batch.ids_size();
  std::string_view bodies = batch.bodies();
  if (batch.codes_size() != count || batch.sizes_size() != count ||
      std::accumulate(batch.sizes().begin(), batch.sizes().end(), uint64_t{0}) != bodies.size()) {
    return InvalidArgument("a batch needs one id, code, size and body for each call");
  }
  std::vector<BatchPart> parts;
  parts.reserve(count);
  for (int i = 0; i < count; ++i) {
    parts.push_back({batch.ids(i), batch.codes(i), bodies.substr(0, batch.sizes(i))});
    bodies.remove_prefix(batch.sizes(i));
  }
  return parts;
}

}  // namespace tinykv
