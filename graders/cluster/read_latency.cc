// Measures how long a read takes while the leader syncs its disk.
#include <algorithm>
#include <memory>

#include "common/base/strings.h"
#include "common/env/coroutine.h"
#include "graders/cluster/cluster_world.h"

namespace tinykv::grading {

using std::chrono::milliseconds;

namespace {

asio::awaitable<absl::Status> OpenReader(StoreProcess& store) {
  co_return (co_await store.storage().Reader({})).status();
}

}  // namespace

Result ClusterWorld::CheckReadLatency(Duration sync_delay) {
  if (!plan_.lease || plan_.handler_wait_ms > 0) return std::nullopt;
  constexpr Duration kLimit = std::chrono::seconds(10);
  Duration fastest = kLimit;
  for (int i = 0; i < 3; ++i) {
    for (const auto& [store, process] : processes_) {
      if (process->store().peer(1)->core().role() != raft::Role::kLeader) continue;
      // Make the leader write a command to its disk, so that the read arrives during the sync.
      Bump(*process);
      world_.RunFor(sync_delay / 10);
      const Duration begin = world_.clock().Now();
      const auto is_done = std::make_shared<bool>(false);
      StartCoroutine(
          AsioExecutor(process->requests()), OpenReader(*process),
          [is_done](const std::exception_ptr&, const absl::Status&) { *is_done = true; });
      world_.RunUntil([&] { return IsOver() || *is_done; }, kLimit);
      fastest = std::min(fastest, world_.clock().Now() - begin);
      break;
    }
    world_.RunUntil([this] { return IsOver() || IsQuiet(); }, kLimit);
    if (Result found = Found()) return found;
  }
  if (fastest < sync_delay / 2) return std::nullopt;
  return Wrong(Concat("no fault is left, and a sync of a disk takes ", sync_delay / milliseconds(1),
                      " ms, but a read during the sync takes at least ", fastest / milliseconds(1),
                      " ms: a leader with a lease must read without asking its actor"));
}

}  // namespace tinykv::grading
