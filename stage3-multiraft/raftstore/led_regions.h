// LedRegions knows the regions that this store leads, and when to report each of them to the
// scheduler.
//
// A region is due at once when the scheduler must know a change: another leader, other members or
// boundaries, or a member that has received its data. It is due again 5 to 10 s later, and then
// every 10 s. A sleeping region does not change, so its last report is repeated without waking it.
//
// Thread-safety: safe.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <utility>

#include "common/base/mutex.h"
#include "common/client/scheduler_client.h"
#include "common/env/clock.h"
#include "stage2-raftkv/raftstore/peer.h"

namespace tinykv::raftstore {

class LedRegions {
 public:
  using Report = SchedulerClient::RegionReport;

  static constexpr Duration kInterval = std::chrono::seconds(10);

  // Learns the current state of a peer. This function is fast if nothing has changed, because the
  // store's actor calls it at each tick (Extensions::observe).
  void Update(const Peer& peer);

  struct Due {
    Report report;
    Duration led_since{0};  // the time of the first report
  };
  // Returns the report of a region that is due, or nothing. The report has no requests, and
  // usually no size. Forgets regions that are not in `views` any more, because the store has
  // removed its peer or has stopped.
  std::optional<Due> TakeDue(const RegionViews& views, Duration now);

  // Returns the region with the lowest id above `region`, or nothing.
  std::optional<metapb::Region> After(RegionId region) const;

  // Makes a region due at the time `due`, unless it is due before. The next reports have this size,
  // until kInterval has passed since it was measured. Measuring a busy region takes long.
  void ReportBy(RegionId region, Duration due, uint64_t bytes);
  // Makes all regions due, because the scheduler may not know the last reports.
  void ReportAll();

 private:
  struct Led {
    Report report = {};
    Duration due{0};
    std::optional<Duration> since = std::nullopt;  // the time of the first report
    Duration size_expiry{0};
  };

  mutable Mutex mutex_;
  std::map<RegionId, Led> regions_ ABSL_GUARDED_BY(mutex_);
  std::set<std::pair<Duration, RegionId>> queue_ ABSL_GUARDED_BY(mutex_);  // sorted by due time
};

}  // namespace tinykv::raftstore
