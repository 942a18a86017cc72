#include "stage4-txn/server/resolve_for_reader.h"

#include "common/base/status.h"
#include "common/storage/region_error.h"
#include "stage4-txn/mvcc/mvcc_reader.h"
#include "stage4-txn/txn/key_errors.h"

namespace tinykv {

asio::awaitable<absl::StatusOr<kvrpcpb::ResolveLockResponse>> ResolveForReader(
    Storage& storage, Database& database, const kvrpcpb::ResolveLockRequest& request) {
  TKV_CO_ASSIGN_OR_RETURN(auto reader, co_await storage.Reader(request.context()));
  const auto is_wanted = [&](const txn::LockedKey& locked) {
    return locked.lock.start == request.start_version();
  };
  TKV_CO_ASSIGN_OR_RETURN(const auto locks,
                          txn::MvccReader(*reader).GetLocks({}, {.limit = 1}, is_wanted));
  reader.reset();
  if (!locks.empty()) {
    const kvrpcpb::KeyError met = txn::LockedError(locks.front());
    const absl::Status status = co_await database.Resolve(met.locked());
    if (!status.ok()) co_return ServerIsBusy(MessageOf(status));
  }
  co_return kvrpcpb::ResolveLockResponse();
}

}  // namespace tinykv
