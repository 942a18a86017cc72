// SimStore is a StandaloneStorage with a simulated disk, simulated threads and simulated time.
//
// Tasks run only inside RunOne() and RunToEnd(), on the caller's thread. The seed determines their
// order, so each seed is one interleaving of clients, the write actor and background work.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include <asio/awaitable.hpp>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "graders/sim/coroutines.h"
#include "graders/sim/planned_write.h"
#include "graders/sim/sim_clock.h"
#include "graders/sim/sim_executor.h"
#include "graders/sim/sim_file_system.h"
#include "stage1-standalone/standalone_storage.h"

namespace tinykv::grading {

struct SimStoreOptions {
  uint64_t seed = 0;
  bool sync_writes = true;
  // If true, memtables and tables are so small that a few writes cause flushes and compactions.
  bool small_tables = false;
  uint64_t waiting_bytes_max = StandaloneStorageOptions().waiting_bytes_max;
};

class SimStore {
 public:
  explicit SimStore(const SimStoreOptions& options);
  ~SimStore();

  SimStore(const SimStore&) = delete;
  SimStore& operator=(const SimStore&) = delete;

  // Writes `content` to the engine below the storage, and flushes about half of it to tables.
  // REQUIRES: the storage is not started.
  absl::Status Load(const Content& content);

  absl::Status Start();
  // REQUIRES: the storage is started.
  StandaloneStorage& storage() { return *storage_; }

  sim::SimFileSystem& disk() { return disk_; }
  sim::SimExecutor& executor() { return actors_; }
  const sim::SimClock& clock() const { return clock_; }

  // Runs one task. Returns false if there is none.
  bool RunOne();

  // Runs a coroutine and all other tasks until the coroutine ends. Returns nothing if the coroutine
  // waits for something that will never happen. Throws the exceptions of the coroutine.
  template <typename T>
  std::optional<T> RunToEnd(asio::awaitable<T> coroutine) {
    const auto pending = sim::Spawn(actors_, std::move(coroutine));
    while (!pending->done() && RunOne()) {
    }
    if (!pending->done()) return std::nullopt;
    return pending->Take();
  }

  // Closes the storage. REQUIRES: no request is running, and all readers are closed.
  absl::Status Stop();

  // Ends the process as a crash does. With power loss, the disk may also lose unsynced data.
  // Coroutines that still run find that every operation of the disk fails, and that ended() is
  // true. Their later results do not count.
  // REQUIRES: no readers are left except in coroutines.
  enum class Crash { kProcess, kPower };
  void End(Crash crash);
  bool ended() const { return ended_; }

  // Returns the content of the engine below the storage. REQUIRES: the storage is stopped or ended.
  absl::StatusOr<Content> ReadEngine();

 private:
  lsm::Options EngineOptions();
  absl::StatusOr<std::unique_ptr<lsm::DB>> OpenEngine();

  const SimStoreOptions options_;
  Random random_;
  sim::SimClock clock_;
  sim::SimFileSystem disk_;
  sim::SimExecutor actors_;      // clients and the write actor
  sim::SimExecutor background_;  // the engine's flushes and compactions
  std::unique_ptr<StandaloneStorage> storage_;
  bool ended_ = false;
};

}  // namespace tinykv::grading
