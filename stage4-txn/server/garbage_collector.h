// GarbageCollector deletes the old versions of the whole cluster from time to time.
//
// Every store has one. When a store finds that the safe point is too old, it raises it and does the
// work. The others see the new safe point, and wait. If two stores begin at the same time, or one
// stops before the end, nothing bad happens: some work is done twice, or by the next store.
//
// TiKV's clients only raise the safe point, and leave the work to the stores. So a store also
// begins if the safe point has risen, and no request to delete versions has followed.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>

#include "absl/status/status.h"
#include "common/base/monitor.h"
#include "common/base/random.h"
#include "common/client/txn/database.h"
#include "common/env/clock.h"
#include "common/env/executor.h"
#include "stage4-txn/server/verified_calls.h"

namespace tinykv {

class GarbageCollector {
 public:
  // Every version can be read for at least the time `keep`. `database`, `calls` and `monitor` must
  // outlive this object. Each store should have another `seed`. A manual collector never raises the
  // safe point, and another one only while `may_raise` allows it.
  GarbageCollector(
      Database& database, const txn::VerifiedCalls& calls, Duration keep, uint64_t seed,
      bool is_manual = false, Monitor& monitor = Monitor::None(),
      std::function<bool()> may_raise = [] { return true; });
  // Waits until the current request has ended.
  ~GarbageCollector();

  GarbageCollector(const GarbageCollector&) = delete;
  GarbageCollector& operator=(const GarbageCollector&) = delete;

 private:
  // Runs on `thread`, again and again.
  void Work(Executor& thread);
  asio::awaitable<absl::Status> CollectIfNecessary();
  asio::awaitable<absl::Status> Collect(uint64_t wanted);

  Database& database_;
  const txn::VerifiedCalls& calls_;
  const Duration keep_;
  const bool is_manual_;
  Monitor& monitor_;
  const std::function<bool()> may_raise_;
  Random random_;
  bool is_unfinished_ = false;  // The last round has failed, so the next one does not wait.
  uint64_t seen_ = 0;           // the safe point at the last look
  // The safe point of the last round of this store, or the one that it found at its start.
  std::optional<uint64_t> collected_;
  std::stop_source stop_;
  std::unique_ptr<Executor> thread_;
};

}  // namespace tinykv
