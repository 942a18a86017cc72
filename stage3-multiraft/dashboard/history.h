// History remembers for an hour how the cluster has changed.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <deque>
#include <map>

#include <nlohmann/json_fwd.hpp>

#include "stage3-multiraft/scheduler/cluster_summary.h"

namespace tinykv {

class History {
 public:
  // Adds a point, unless the last one is less than 10 s old. The first point is added when all
  // regions are known, so that the lines do not begin at 0 after a change of the scheduler.
  void Add(const scheduler::ClusterSummary& cluster, Duration now);

  // Returns the answer to /history; see dashboard.h.
  nlohmann::json ToJson(Duration now) const;

 private:
  struct Store {
    uint64_t leaders = 0;
    uint64_t bytes = 0;
  };
  struct Point {
    Duration time{0};
    uint64_t stores_up = 0;
    uint64_t regions = 0;
    uint64_t bytes = 0;
    uint64_t requests = 0;
    uint64_t operators = 0;
    uint64_t lagging = 0;
    std::map<StoreId, Store> stores = {};
  };

  std::deque<Point> points_;
};

}  // namespace tinykv
