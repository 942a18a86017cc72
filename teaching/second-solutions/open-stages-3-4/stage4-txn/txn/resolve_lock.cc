#include <utility>

#include "common/base/status.h"
#include "common/env/coroutine.h"
#include "stage4-txn/txn/txn_handlers.h"

namespace tinykv::txn {
namespace {

// Each command resolves this many locks at most, so that it does not hold many latches for long.
constexpr size_t kLocksPerCommand = 256;

absl::StatusOr<std::vector<std::string>> NextLockedKeys(const MvccReader& reader,
                                                        const std::string& from, uint64_t start) {
  const auto is_own = [start](const LockedKey& locked) { return locked.lock.start == start; };
  TKV_ASSIGN_OR_RETURN(auto locks,
                       reader.GetLocks({.start = from}, {.limit = kLocksPerCommand}, is_own));
  std::vector<std::string> keys;
  for (LockedKey& locked : locks) keys.push_back(std::move(locked.key));
  return keys;
}

absl::StatusOr<WriteSet> EndLocks(const MvccReader& reader, const std::vector<std::string>& keys,
                                  const kvrpcpb::ResolveLockRequest& request) {
  MvccWriter writer;
  for (const std::string& key : keys) {
    TKV_ASSIGN_OR_RETURN(const auto lock, reader.GetLock(key));
    if (!lock || lock->start != request.start_version()) continue;  // Somebody was faster.
    if (request.commit_version() == 0) {
      writer.RollBack(key, lock->start, lock);
    } else {
      writer.Commit(key, *lock, request.commit_version());
    }
  }
  return std::move(writer).Take();
}

}  // namespace

asio::awaitable<absl::StatusOr<kvrpcpb::ResolveLockResponse>> TxnHandlers::KvResolveLock(
    const kvrpcpb::ResolveLockRequest& request) {
  const uint64_t start = request.start_version();
  if (request.commit_version() != 0) {
    TKV_CO_RETURN_IF_ERROR(CheckCommit(start, request.commit_version()));
  }
  const Command command = CommandFor(request.context());
  std::string from;
  while (true) {
    TKV_CO_ASSIGN_OR_RETURN(auto reader, co_await storage_.Reader(request.context()));
    TKV_CO_ASSIGN_OR_RETURN(const auto keys, NextLockedKeys(MvccReader(*reader), from, start));
    reader.reset();
    if (keys.empty()) break;
    const auto decide = [&](const MvccReader& now) { return EndLocks(now, keys, request); };
    TKV_CO_RETURN_IF_ERROR(co_await command.Run(keys, decide));
    if (keys.size() < kLocksPerCommand) break;
    from = keys.back() + '\0';
    co_await SwitchTo(executor_);
  }
  co_return kvrpcpb::ResolveLockResponse();
}

}  // namespace tinykv::txn
