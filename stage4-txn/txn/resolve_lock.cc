#include <utility>

#include "common/base/status.h"
#include "common/base/your_code_here.h"
#include "common/env/coroutine.h"
#include "stage4-txn/txn/txn_handlers.h"

namespace tinykv::txn {
namespace {

// Each command resolves this many locks at most, so that it does not hold many latches for long.
constexpr size_t kLocksPerCommand = 256;

}  // namespace

asio::awaitable<absl::StatusOr<kvrpcpb::ResolveLockResponse>> TxnHandlers::KvResolveLock(
    const kvrpcpb::ResolveLockRequest& request) {
  // >>> SOLUTION 4C-resolve: there may be many locks, and they may change meanwhile
  const uint64_t start = request.start_version();
  const uint64_t commit = request.commit_version();
  if (commit > 0) TKV_CO_RETURN_IF_ERROR(CheckCommit(start, commit));
  kvrpcpb::ResolveLockResponse response;
  KeyRange rest;
  while (true) {
    std::vector<std::string> keys;
    {
      // The reader sees only the region of the request.
      TKV_CO_ASSIGN_OR_RETURN(const auto reader, co_await storage_.Reader(request.context()));
      TKV_CO_ASSIGN_OR_RETURN(
          const auto locks,
          MvccReader(*reader).GetLocks(rest, {.limit = kLocksPerCommand}, [&](const auto& locked) {
            return locked.lock.start == start;
          }));
      for (const LockedKey& locked : locks) keys.push_back(locked.key);
    }
    if (keys.empty()) co_return response;
    const bool is_last = keys.size() < kLocksPerCommand;
    rest.start = keys.back() + '\0';
    // The locks may have changed meanwhile, so the command checks them again.
    const auto resolve = [&](const MvccReader& reader, const std::string& key, MvccWriter& writer) {
      return commit > 0 ? Commit(reader, key, start, commit, writer)
                        : RollBack(reader, key, start, writer);
    };
    TKV_CO_ASSIGN_OR_RETURN(auto error,
                            co_await RunForKeys(request.context(), std::move(keys), resolve));
    if (error) {
      *response.mutable_error() = *std::move(error);
      co_return response;
    }
    if (is_last) co_return response;
    co_await SwitchTo(executor_);
  }
  // <<< SOLUTION
}

}  // namespace tinykv::txn
