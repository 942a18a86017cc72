// ContinueScan() lets a scan continue in the next region if it has found nothing in its own one.
#pragma once

#include <string>
#include <type_traits>
#include <utility>

#include "absl/status/statusor.h"
#include "common/base/status.h"
#include "common/client/aim.h"
#include "common/client/key_at_bound.h"
#include "common/storage/raw_records.h"
#include "proto/kvrpcpb.pb.h"
#include "proto/metapb.pb.h"

namespace tinykv {

// If `request` is a scan whose `response` is empty, and the scan does not end with `region`,
// changes the request so that it continues in the next region. Otherwise returns false. Errors:
// those of KeyAtBound().
//
// Requests that look for garbage, or for raw keys among other records, take long. So they do not
// continue by themselves. Instead, the response says where the next region begins.
template <typename Request, typename Response>
absl::StatusOr<bool> ContinueScan(const metapb::Region& region, Response& response,
                                  Request& request, EncodedKeys& keys) {
  if constexpr (std::is_same_v<Request, kvrpcpb::RawScanRequest>) {
    if (!response.error().empty()) return false;  // The region may have keys.
    if (!response.kvs().empty() || !response.next_key().empty() || region.end_key().empty())
      return false;
    if (request.context().raw_mode() == kvrpcpb::RawEncodedBounds) {
      TKV_ASSIGN_OR_RETURN(*response.mutable_next_key(), KeyAtBound(region.end_key()));
    } else if (request.cf() == kRawRecordsName) {
      response.set_next_key(region.end_key());
    } else {
      request.set_start_key(region.end_key());
      return true;
    }
  } else if constexpr (std::is_same_v<Request, kvrpcpb::ScanRequest>) {
    const std::string& bound = request.reverse() ? region.start_key() : region.end_key();
    if (!response.pairs().empty() || !response.resume_key().empty() || bound.empty()) return false;
    if (!response.packed_pairs().empty()) return false;
    TKV_ASSIGN_OR_RETURN(std::string key, KeyAtBound(bound));
    if (request.reverse() ? key <= request.start_key()
                          : !request.end_key().empty() && key >= request.end_key()) {
      return false;
    }
    keys.first = bound;
    request.reverse() ? request.set_end_key(std::move(key)) : request.set_start_key(std::move(key));
    return true;
  } else if constexpr (requires { response.next_key(); }) {
    if (response.next_key().empty() && !region.end_key().empty()) {
      TKV_ASSIGN_OR_RETURN(*response.mutable_next_key(), KeyAtBound(region.end_key()));
    }
  }
  return false;
}

}  // namespace tinykv
