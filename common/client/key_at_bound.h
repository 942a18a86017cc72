// KeyAtBound() converts the bound of a region to the key that users know.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "common/base/key_codec.h"
#include "common/base/status.h"

namespace tinykv {

// Returns the key at a bound of a region with transactions, which is encoded (metapb.proto). An
// empty bound, which means that the region has no such bound, stays empty. Errors: kDataLoss if
// `bound` is no encoded key.
inline absl::StatusOr<std::string> KeyAtBound(std::string_view bound) {
  std::string key;
  if (bound.empty()) return key;
  std::string_view rest = bound;
  if (GetEncodedBytes(&rest, &key) && rest.empty()) return key;
  return DataLoss("the region bound ", Quote(bound), " is not the encoded key of a transaction");
}

}  // namespace tinykv
