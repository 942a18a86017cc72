// Reporter connects a store to the scheduler. It registers the store, reports the store and the
// regions that it leads, and gives the scheduler's orders to the store.
//
// The scheduler repeats an order as long as it is necessary. So the store tries each order once,
// and only tells its monitor of errors. It ignores an order to add a peer on a store whose address
// it does not know: a region with a single peer would get a second one that it cannot reach, and
// would lose its leader. In this case, it asks the scheduler for all stores, and then reports its
// regions again.
//
// Thread-safety: safe.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include <asio/awaitable.hpp>

#include "absl/status/status.h"
#include "common/base/monitor.h"
#include "common/base/mutex.h"
#include "common/client/scheduler_client.h"
#include "common/env/clock.h"
#include "common/env/executor.h"
#include "stage2-raftkv/raftstore/store.h"
#include "stage3-multiraft/raftstore/led_regions.h"
#include "stage3-multiraft/raftstore/request_sample.h"

namespace tinykv::raftstore {

class Reporter {
 public:
  static constexpr Monitor::Job kJob = {
      .name = "report",
      .trouble = "cannot report to the scheduler",
      .remedy = "start the scheduler, or correct cluster.scheduler",
      .is_remote = true};

  // Everything that these parts refer to must outlive the reporter.
  struct Parts {
    Store& store;
    lsm::DB& kv;
    LedRegions& regions;  // the regions that the store has observed (Extensions::observe)
    RequestSample& requests;
    SchedulerClient& scheduler;
    Executor& executor;  // runs the reporter
    const Clock& clock;
    uint64_t cluster_id = 0;
    metapb::Store record = {};  // the id, the address and the location of the store
    // Returns the size and the free space of the disk, and the rate of requests. The reporter adds
    // the other statistics.
    std::function<schedulerpb::StoreStats()> measure_disk = {};
    // Called from time to time with each other store of the cluster, whose address may be new.
    // Until then, the store cannot send anything there.
    std::function<void(const metapb::Store&)> learn = {};
    // Returns whether the store should get no peers and no leaders, for another reason than a full
    // disk. It may be empty. A change is reported at once.
    std::function<bool()> is_busy = {};
    Monitor* monitor = &Monitor::None();  // never null; it must outlive the store, too
    // Begins to split a region at a key that divides its work, and reports its own errors. If it is
    // empty, the scheduler orders no such splits.
    std::function<asio::awaitable<void>(RegionId)> divide_work = {};
  };

  // Starts to report. Orders are executed until the store is closed, or `scheduler` is destroyed.
  explicit Reporter(Parts parts);
  // Waits until no call of the scheduler is running. REQUIRES: not called on the executor.
  ~Reporter();

  Reporter(const Reporter&) = delete;
  Reporter& operator=(const Reporter&) = delete;

  // Returns whether the store was removed from the cluster for good. It reports nothing more then.
  bool was_removed() const;

  // Ends the reports without waiting. Returns the last statistics that the scheduler has got.
  std::optional<schedulerpb::StoreStats> Stop();

 private:
  // KnownStores has the stores whose addresses were learned, and Splits the regions that should be
  // split. Orders may arrive when the reporter is gone, so they share both.
  class KnownStores;
  class Splits;

  asio::awaitable<void> Run();
  asio::awaitable<absl::Status> ReportStore();
  asio::awaitable<absl::Status> ReportRegions();
  void AddWork(LedRegions::Due& due);
  schedulerpb::StoreStats Measure() const;
  // Notes that the store was removed from the cluster, and returns this as an error.
  absl::Status EndForGood();
  // Returns whether the reporter should end.
  bool IsOver() const;
  // Logs that the scheduler does not answer, or that it answers again.
  void LogChange(const absl::Status& status);

  const Parts parts_;
  const std::shared_ptr<KnownStores> known_;
  const std::shared_ptr<Splits> splits_;
  bool is_busy_ = false;    // the last result of Parts::is_busy
  uint64_t work_ = 0;       // of all regions, at the last report of the store
  bool has_error_ = false;  // whether the last reports have failed

  mutable Mutex mutex_;
  CondVar ended_;
  bool is_closing_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_running_ ABSL_GUARDED_BY(mutex_) = true;
  bool was_removed_ ABSL_GUARDED_BY(mutex_) = false;
  std::optional<schedulerpb::StoreStats> reported_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace tinykv::raftstore
