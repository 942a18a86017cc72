// SchedulerCore decides where the peers and the leaders of all regions should be.
//
// Stores and leaders report to it. The answer to a report of a region is the next order for this
// region. Each region is considered when it reports, which it does every few seconds. So there is
// no other queue of work, and a lost order is repeated soon.
//
// The core is pure: the owner passes in the time, saves the records of stores, and sends the
// orders. The core does not save anything about regions. A new core learns them from the next
// reports, and gives no orders until it knows most of them.
//
// Thread-safety: none.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "stage3-multiraft/scheduler/id_range.h"
#include "stage3-multiraft/scheduler/operator_log.h"
#include "stage3-multiraft/scheduler/region_tree.h"
#include "stage3-multiraft/scheduler/requested_move.h"
#include "stage3-multiraft/scheduler/store_table.h"

namespace tinykv::scheduler {

class SchedulerCore;

// A MergePolicy sees the reports of regions that need no repair. If it returns advice, the region
// is not balanced. Each core has its own copy of the policy. The course has none.
struct MergeAdvice {
  std::optional<Operator> move = {};
  std::optional<Order> order = {};
};
using MergePolicy = std::function<std::optional<MergeAdvice>(
    const SchedulerCore&, const RegionReport&, IdRange&, Duration now)>;

// A LoadPolicy splits and places busy regions. It sees the same reports. If it returns a placement,
// the region is neither merged nor balanced. An empty placement keeps the region where it is.
struct Placement {
  std::optional<Operator> move = {};
  std::optional<Order> split = {};
};
using LoadPolicy = std::function<std::optional<Placement>(const SchedulerCore&, const RegionReport&,
                                                          Duration now)>;

struct SchedulerOptions {
  size_t replicas = 3;  // the number of peers of each region
  StoreLimits stores = {};
  // A store takes part in at most this number of operators, as the leader or with a new peer.
  // Balancing uses only half of it, so that repairs do not have to wait.
  size_t operators_per_store_max = 4;
  // An operator that takes longer is given up.
  Duration operator_time_max = std::chrono::minutes(5);
  MergePolicy merge_policy = {};
  // If a store loses a leadership without an order, or because it is busy, balancing gives it none
  // for this time. The time doubles if this soon happens again. The graders use no ban.
  Duration leader_ban{0};
  LoadPolicy load_policy = {};
};

class SchedulerCore {
 public:
  // `ids` has the ids for new peers, and must outlive the core.
  SchedulerCore(const SchedulerOptions& options, IdRange& ids);

  // The number of peers that each region should have.
  size_t replicas() const { return options_.replicas; }
  void SetReplicas(size_t replicas) { options_.replicas = replicas; }

  // Lets the time pass. Operators that take too long end. The reports below do the same.
  void AdvanceTo(Duration now);

  // Adds a store, or replaces its record, which the owner saves.
  void SetStore(const metapb::Store& record, Duration now);
  void SetHealth(StoreId store, const StoreHealth& health) { stores_.SetHealth(store, health); }

  // Handles the heartbeat of a store. Errors: kNotFound if the store is unknown;
  // kFailedPrecondition if it is a tombstone. It must then stop.
  absl::Status OnStoreReport(const schedulerpb::StoreStats& stats, Duration now);

  // Handles the heartbeat of a region. Returns the order for its leader, or nothing if there is
  // nothing to do. Errors: kInvalidArgument if the range of keys is empty; those of CheckReport().
  absl::StatusOr<std::optional<Order>> OnRegionReport(RegionReport report, Duration now);

  // Moves the peers of a region to random stores, after its next reports (scatter_region.h).
  // Errors: kNotFound if the region has not reported; kFailedPrecondition for too few stores.
  absl::Status Scatter(RegionId region);
  bool IsScattering(RegionId region) const { return scattered_.contains(region); }
  // Moves the peer of a region from one store to another, after its next reports. The move is given
  // up if it becomes impossible. Until it ends, the same request has no further effect. Errors:
  // kNotFound if the region has not reported; kFailedPrecondition if the move is not possible now.
  absl::Status Move(RegionId region, const RequestedMove& move);

  struct Running {
    Operator plan;
    StoreId leader;  // the store that led the region at the start
    Duration began;
    bool can_wait = false;  // It only balances or prepares a merge, so it respects bans.
  };

  const RegionTree& regions() const { return regions_; }
  // Returns the time of a region's last report. REQUIRES: regions() has the region.
  Duration ReportedAt(RegionId region) const { return reported_at_.at(region); }
  const StoreTable& stores() const { return stores_; }
  const std::map<RegionId, Running>& operators() const { return operators_; }
  // Returns the running operator of a region, or null.
  const Operator* FindOperator(RegionId region) const;
  const OperatorLog& ended_operators() const { return ended_operators_; }

 private:
  // Bans the store that has led a region so far, if it has lost the leadership without an order,
  // or because it is busy.
  void NoteNewLeader(const RegionReport& known, const RegionReport& report);
  // Returns the next order of the running operator, or ends it.
  std::optional<Order> Continue(const RegionReport& region, Duration now);
  // Returns whether the plan is still safe. Otherwise the scheduler must plan again, because stores
  // have failed or come back since, and another peer should be removed.
  bool CanContinue(const RegionReport& region, const Operator& plan) const;
  // Plans and starts a new operator if the region needs one. Returns its first order.
  std::optional<Order> Begin(const RegionReport& region, Duration now);
  // Return the next operator that Move() or Scatter() needs.
  std::optional<Operator> ContinueToMove(const RegionReport& region);
  std::optional<Operator> ContinueToScatter(const RegionReport& region);
  bool HasCapacity(const RegionReport& region, const Operator& plan, size_t operators_max) const;
  // Ends the operator of a region, if there is one.
  void End(RegionId region, bool is_finished, Duration now);
  // Ends operators that take too long, even if their regions no longer report.
  void EndLateOperators(Duration now);
  // Returns whether most regions have reported to this core.
  bool KnowsMostRegions();

  SchedulerOptions options_;
  IdRange& ids_;
  RegionTree regions_;
  absl::flat_hash_map<RegionId, Duration> reported_at_;
  StoreTable stores_;
  std::map<RegionId, Running> operators_;
  OperatorLog ended_operators_;
  std::map<RegionId, RequestedMove> moves_;
  std::map<RegionId, std::vector<StoreId>> scattered_;  // to these stores
  bool knows_most_regions_ = false;
};

}  // namespace tinykv::scheduler
