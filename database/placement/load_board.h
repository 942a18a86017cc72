// LoadBoard keeps the loads of the stores and the busiest regions for an hour. It describes them in
// two JSON objects, whose size does not depend on the number of regions:
//
//   /load          {"cluster": FIGURES, "stores": [{"id": 4, FIGURES and those of the machine}],
//                   "hot_key": {"key": "a", "store": 4, "share": 0.8, "per_second": 90} or null,
//                   "contended_key": {"key": "b", "store": 4, "share": 0.9} or null}
//   /load-history  {"ages": [20, 10, 0],             in seconds, the oldest first
//                   "cluster": {"errors": [0, 0, 2], and the other FIGURES},
//                   "stores": [{"id": 4, "sync_ms": [null, 1, 1], "processors_used",
//                   "memory_bytes"}], "ranges": [{"region": 7, "start": "a", "end": "", "store": 4,
//                               "requests": [null, 80, 90]}]}
//
// FIGURES are counts per second and percentiles; see FiguresOf(). An unknown value is null.
//
// Thread-safety: safe. No lock is held while the JSON is built.
#pragma once

#include <deque>
#include <map>
#include <memory>

#include <nlohmann/json_fwd.hpp>

#include "absl/status/status.h"
#include "common/base/mutex.h"
#include "proto/loadpb.pb.h"
#include "stage3-multiraft/scheduler/scheduler_core.h"

namespace tinykv::load {

class LoadBoard {
 public:
  // The owner calls AddPoint() at this interval.
  static constexpr Duration kPointInterval = std::chrono::seconds(10);

  // Replaces the load of a store. Errors: kNotFound if `core` does not know the store;
  // kInvalidArgument if the load is malformed.
  absl::Status Note(const scheduler::SchedulerCore& core, StoreId store, loadpb::Load load,
                    Duration now);
  void AddPoint(const scheduler::SchedulerCore& core, Duration now);
  // Forgets everything, because another scheduler leads.
  void Clear();

  nlohmann::json Present(Duration now) const;
  nlohmann::json Past(Duration now) const;

 private:
  struct Point;
  struct Entry {
    Duration time{0};
    loadpb::Load load = {};
  };

  // Returns the loads that are not out of date.
  std::map<StoreId, loadpb::Load> Loads(Duration now) const;

  mutable Mutex mutex_;
  std::map<StoreId, Entry> entries_ ABSL_GUARDED_BY(mutex_);
  std::deque<std::shared_ptr<const Point>> points_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace tinykv::load
