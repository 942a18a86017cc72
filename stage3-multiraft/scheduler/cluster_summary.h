// A ClusterSummary describes a cluster of any size in a limited space, for people and for metrics.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "stage3-multiraft/scheduler/scheduler_core.h"

namespace tinykv::scheduler {

struct PeerCounts {
  uint64_t peers = 0;
  uint64_t leaders = 0;
  uint64_t lagging = 0;  // peers that still wait for their data
};

// RangeSummary describes neighbouring regions.
struct RangeSummary {
  std::string start = {};
  std::string end = {};
  RegionId first_region = 0;
  uint64_t regions = 0;
  uint64_t bytes = 0;          // of one copy
  uint64_t requests = 0;       // per second
  uint64_t unavailable = 0;    // regions without a working leader and quorum
  uint64_t too_few_peers = 0;  // other regions that lack a working peer
  std::map<StoreId, PeerCounts> stores = {};
};

struct StoreSummary {
  enum class State {
    kUp,
    kLeaving,  // An administrator has drained it.
    kSilent,   // It has not reported for a while.
    kDead,     // It has been silent for so long that its peers are replaced.
  };
  StoreInfo info = {};
  State state = State::kUp;
  Duration silence{0};  // the time since the last report
  PeerCounts regions = {};

  bool answers() const { return state == State::kUp || state == State::kLeaving; }
};

struct ClusterSummary {
  RangeSummary all = {};                        // all known regions
  bool is_complete = false;                     // Each key belongs to a known region.
  std::vector<RangeSummary> ranges = {};        // the same regions, in parts of about equal numbers
  std::map<StoreId, StoreSummary> stores = {};  // without removed stores
  uint64_t stores_left_out = 0;                 // because there are too many
  std::vector<EndedOperator> running = {};      // the first running operators, which end now
  uint64_t running_all = 0;
  OperatorLog ended = {};
  size_t replicas = 0;        // the number of peers that each region should have
  Duration replace_after{0};  // the peers of a store are replaced when it is silent for so long
};

struct SummaryLimits {
  size_t ranges = 200;
  size_t stores = 100;
  size_t running = 50;
};

ClusterSummary Summarize(const SchedulerCore& core, Duration now, const SummaryLimits& limits = {});

}  // namespace tinykv::scheduler
