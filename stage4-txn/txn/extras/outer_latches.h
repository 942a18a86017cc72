// OuterLatches keeps a crowd at a hot key out of the way of the transaction that has its lock.
//
// Latches serve commands in the order of their arrival, and refuse them if too many wait. So the
// requests of other transactions first pass this second set of latches. Only one of them then waits
// for the real latch of a key. The owner's commit, rollback or heartbeat goes there directly, so it
// waits for one such request at most, and is never refused because of them.
//
// Thread-safety: safe.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include <asio/awaitable.hpp>

#include "absl/status/statusor.h"
#include "common/env/executor.h"
#include "common/storage/region_error.h"
#include "stage4-txn/txn/latches.h"

namespace tinykv::txn {

class OuterLatches {
 public:
  // `executor` must outlive this object.
  explicit OuterLatches(Executor& executor) : latches_(executor) {}

  // Runs `command` when the earlier ones for `keys` have ended, or at once if there are no keys.
  // Errors: "server is busy" with a pause, if too many commands wait; those of `command`.
  template <typename Result>
  asio::awaitable<Result> Run(std::vector<std::string> keys, asio::awaitable<Result> command) {
    if (keys.empty()) return command;
    return WaitAndRun(std::move(keys), std::move(command));
  }

 private:
  template <typename Result>
  asio::awaitable<Result> WaitAndRun(std::vector<std::string> keys,
                                     asio::awaitable<Result> command) {
    const absl::StatusOr<Latches::Held> held = co_await latches_.Acquire(std::move(keys));
    if (!held.ok()) co_return ServerIsOverloaded("too many requests wait for the same key");
    co_return co_await std::move(command);
  }

  Latches latches_;
};

}  // namespace tinykv::txn
