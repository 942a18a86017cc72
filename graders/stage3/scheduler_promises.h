// These are the promises that the tasks of part 3c enforce.
#pragma once

#include "graders/task/quote_required.h"

namespace tinykv::grading::promise {

constexpr const char* kReportH = "stage3-multiraft/scheduler/check_report.h";
constexpr Promise kNewReport{
    kReportH, "CheckReport",
    "Returns OK if report is at least as new as everything that regions knows about its keys."};
constexpr Promise kOldReport{kReportH, "CheckReport",
                             "a report is too old if its version, its conf_ver or its term is "
                             "lower than in the known report of the same region."};
constexpr Promise kOtherRegions{
    kReportH, "CheckReport",
    "The report is then also too old if any of these regions has a higher version."};
constexpr Promise kInvalidReport{
    kReportH, "CheckReport",
    "kInvalidArgument if the region has no id, or its leader is not a member."};

constexpr const char* kNextStepH = "stage3-multiraft/scheduler/next_step.h";
constexpr Promise kStepOrder{kNextStepH, "NextStep",
                             "First the new peer is added and gets its data. Then the leadership "
                             "moves. Only then is the old peer removed, and never while it leads."};
constexpr Promise kOtherChange{kNextStepH, "NextStep",
                               "The region's conf_ver is not plan.conf_ver plus the number of "
                               "changes that the plan has made."};
constexpr Promise kNoSuccessor{
    kNextStepH, "NextStep",
    "The removal is next, but the peer to remove leads, and the plan names no successor."};

constexpr Promise kOperator{
    "stage3-multiraft/scheduler/operator.h", "operator",
    "An operator is a plan to change the peers or the leader of one region."};

constexpr const char* kRepairH = "stage3-multiraft/scheduler/repair_region.h";
constexpr Promise kPlaces{
    kRepairH, "RepairRegion",
    "A new peer goes to a store that can take it. The leadership goes to a peer that works, or to "
    "the new one. If the leader is removed and another peer works, the plan names a successor."};
constexpr Promise kAddition{
    kRepairH, "RepairRegion",
    "A peer is only added if there are fewer than replicas, and only moved if all peers work."};
constexpr Promise kRemoval{
    kRepairH, "RepairRegion",
    "A peer is only removed without a move if there are too many, or if it is useless and another "
    "store can take a peer. No peer that works is removed while another one does not work."};
constexpr Promise kDeadPeer{kRepairH, "RepairRegion",
                            "While the store of a peer is dead, no peer is added."};
constexpr Promise kPlansEnd{kRepairH, "RepairRegion",
                            "this function must return nothing after some plans."};
constexpr Promise kNotBusy{
    kRepairH, "RepairRegion",
    "The leader's store is not busy, unless all followers that work are on busy stores."};
constexpr Promise kReplicas{kRepairH, "RepairRegion",
                            "There are at most replicas peers. - If another store can take a peer, "
                            "there are exactly replicas, and none is on a dead store. A peer "
                            "without data on a busy store has been replaced, too"};
constexpr Promise kSpread{
    kRepairH, "RepairRegion",
    "none is on a store that leaves the cluster (Offline). No two peers share a zone if a store in "
    "an unused zone can take one. If only one zone has several peers, no two share a rack"};
constexpr Promise kNoReturn{
    kRepairH, "RepairRegion",
    "no plan may remove a peer from a store to which an earlier plan has moved it."};
constexpr Promise kNoPlan{
    kRepairH, "RepairRegion",
    "A region gets no plan if it has replicas peers that all work, none is on a store that is "
    "leaving, its leader need not change, and no move would put a peer farther from the others."};

constexpr const char* kBalanceH = "stage3-multiraft/scheduler/balance_region.h";
constexpr Promise kMoveAllowed{
    kBalanceH, "BalanceRegion",
    "The new store can take the peer. - The new store is not closer to the other peers than the "
    "old store is (Closeness()). - After the move, the new store is not fuller than the old store "
    "is then. - The leadership moves with the leader's peer, and otherwise stays."};
constexpr Promise kMoveRequired{kBalanceH, "BalanceRegion",
                                "A plan is required if after some allowed move, the new store's "
                                "fill would still be below 95 % of the old store's fill."};
constexpr Promise kMovesEnd{
    kBalanceH, "BalanceRegion",
    "the moves must end, and copy at most 1.5 times the data that the result needs."};

constexpr const char* kLeaderH = "stage3-multiraft/scheduler/balance_leader.h";
constexpr Promise kTransferAllowed{
    kLeaderH, "BalanceLeader",
    "A plan is allowed only if the next leader is a follower whose store is not busy, and if that "
    "store's load, with this region added, is less than the old store's load is now."};
constexpr Promise kTransferRequired{
    kLeaderH, "BalanceLeader",
    "A plan is required if there is such a follower on a store that stays in the cluster, and the "
    "load of this store, with the region added, is more than 10 % below the old store's load now."};

constexpr Promise kStoreLoad{
    "stage3-multiraft/scheduler/store_table.h", "bytes",
    "The load, which includes the changes that running operators will make."};

constexpr const char* kSchedulerMd = "docs/book/stage3/scheduler.md";
constexpr Promise kHealthy{
    kSchedulerMd, "The invariants",
    "No plan leaves a region with fewer healthy peers than before, unless it has too many."};
constexpr Promise kOrdersEnd{kSchedulerMd, "Holes 3C-balance-region, 3C-balance-leader",
                             "the scheduler must stop giving orders in the end"};

constexpr const char* kWindowH = "stage3-multiraft/scheduler/timestamp_window.h";
constexpr Promise kHigher{kWindowH, "TimestampWindow",
                          "A timestamp must be higher than all earlier ones, even after a crash "
                          "and on another scheduler."};
constexpr Promise kNextBound{
    kWindowH, "NextBound",
    "Returns the bound to save, which is 3 s after the present. Returns nothing if the current "
    "bound is still at least 1 s after the present."};
constexpr Promise kConsecutive{
    kWindowH, "Take",
    "Gives out count consecutive timestamps with the same physical part, and returns the highest. "
    "Their physical part is now_ms if that is above the physical part of the last timestamp. "
    "Otherwise they directly follow the last timestamp."};
constexpr Promise kTakeErrors{kWindowH, "Take",
                              "kInvalidArgument if count is 0 or above kLogicals; kUnavailable if "
                              "their physical part would reach the bound"};

}  // namespace tinykv::grading::promise
