#include "stage4-txn/txn/get.h"

#include <utility>

#include "common/base/status.h"
#include "stage4-txn/txn/key_errors.h"

namespace tinykv::txn {

absl::StatusOr<kvrpcpb::GetResponse> Get(const MvccReader& reader, const std::string& key,
                                         uint64_t timestamp) {
  kvrpcpb::GetResponse response;
  TKV_ASSIGN_OR_RETURN(const auto lock, reader.GetLock(key));
  if (lock && BlocksRead({key, *lock}, timestamp)) {
    *response.mutable_error() = LockedError({key, *lock});
    return response;
  }
  TKV_ASSIGN_OR_RETURN(auto value, reader.GetValue(key, timestamp));
  response.set_not_found(!value);
  if (value) response.set_value(*std::move(value));
  return response;
}

}  // namespace tinykv::txn
