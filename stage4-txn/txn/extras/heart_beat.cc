#include "stage4-txn/txn/extras/heart_beat.h"

#include "common/base/key_codec.h"
#include "common/base/status.h"
#include "stage4-txn/txn/key_errors.h"

namespace tinykv::txn {

absl::StatusOr<WriteSet> ExtendLock(const MvccReader& reader,
                                    const kvrpcpb::TxnHeartBeatRequest& request,
                                    kvrpcpb::TxnHeartBeatResponse& response) {
  const std::string& key = request.primary_lock();
  TKV_ASSIGN_OR_RETURN(auto lock, reader.GetLock(key));
  WriteSet writes;
  if (!lock || lock->start != request.start_version()) {
    *response.mutable_error() = RetryableError(
        Concat("transaction ", request.start_version(), " has no lock at key ", Quote(key)));
    return writes;
  }
  if (request.advise_lock_ttl() > lock->ttl_ms) {
    lock->ttl_ms = request.advise_lock_ttl();
    writes.Put(ColumnFamily::kLock, EncodeBytes(key), Encode(*lock));
  }
  response.set_lock_ttl(lock->ttl_ms);
  return writes;
}

}  // namespace tinykv::txn
