#include "stage4-txn/txn/extras/resolve_storage.h"

#include <utility>

#include "common/base/status.h"
#include "stage4-txn/txn/extras/committed.h"
#include "stage4-txn/txn/extras/read_view.h"
#include "stage4-txn/txn/extras/write_edits.h"

namespace tinykv::txn {

asio::awaitable<absl::Status> ResolveStorage::Write(const kvrpcpb::Context& context,
                                                    WriteSet writes) {
  // NOLINTNEXTLINE(performance-unnecessary-copy-initialization)
  const kvrpcpb::Context kept = context;
  if (has_locks_) {
    TKV_CO_ASSIGN_OR_RETURN(const auto reader, co_await collected_.Reader(kept));
    TKV_CO_RETURN_IF_ERROR(RefuseEarlyCommits(MvccReader(*reader), writes));
    TKV_CO_ASSIGN_OR_RETURN(writes, edit_(MvccReader(*reader), std::move(writes)));
  }
  co_return co_await CommandStorage::Write(kept, std::move(writes));
}

asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> ResolveStorage::Reader(
    const kvrpcpb::Context& context) {
  TKV_CO_ASSIGN_OR_RETURN(auto reader, co_await collected_.Reader(context));
  // A read at this timestamp passes only pessimistic locks.
  if (has_locks_)
    reader = WithoutPassedLocks(std::move(reader), kvrpcpb::Context(), kAfterAllCommits - 1);
  co_return reader;
}

}  // namespace tinykv::txn
