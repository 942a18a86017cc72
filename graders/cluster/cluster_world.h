// ClusterWorld runs a ClusterPlan: it simulates whole stores, with clients and faults.
//
// At first, faults occur, and the clients must not see any wrong result. Then all faults are
// repaired, and every client must make progress within a time limit. In the end, all stores must
// have the same content, which must match the acknowledged writes. This must still be true after a
// power failure of all stores.
//
// Thread-safety: none.
#pragma once

#include <array>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "graders/cluster/cluster_clients.h"
#include "graders/cluster/cluster_plan.h"
#include "graders/cluster/power_cuts.h"
#include "graders/cluster/store_process.h"
#include "graders/cluster/store_watch.h"
#include "graders/cluster/wrong_requests.h"
#include "graders/raft/world_faults.h"
#include "graders/sim/sim_clock.h"
#include "graders/sim/sim_executor.h"
#include "graders/sim/world.h"
#include "graders/task/finding.h"

namespace tinykv::grading {

class ClusterWorld {
 public:
  ClusterWorld(const ClusterPlan& plan, bool keep_trace);
  ~ClusterWorld();

  // Runs the plan. Returns nothing if there is no error. REQUIRES: this is the first call.
  Result Run();

  const sim::Trace& trace() { return world_.trace(); }
  // Marks in the trace the event that `finding` describes. `finding` is the result of Run().
  void MarkInTrace(const Finding& finding);
  // Returns how many times a store was restarted because an error had stopped it.
  uint64_t restarts() const { return restarts_; }

 private:
  // Without faults, each step of a run ends within this time.
  static constexpr Duration kLivenessLimit = std::chrono::seconds(60);

  StoreSetup SetupOf();
  // Returns the handler of CompactLog. It also reports proposals that would delete nothing.
  raftstore::AdminHandler WatchedCompactLog();
  void AddStores();
  StoreProcess* Working(uint64_t store);

  // Updates the states of the stores in the trace.
  void NoteViews();

  // Regularly sends a wrong request, and proposes a command that increases the region's conf_ver by
  // one. Each copy of the command in the log must take effect exactly once.
  void ScheduleBumps();
  void Bump(StoreProcess& store);
  void ScheduleHolds();

  // Checks the messages between the stores, and counts the transfers of snapshots. If the plan says
  // so, also drops messages, and slows down or interrupts the receiver of a snapshot.
  void WatchNetwork();
  bool IsLost(uint64_t from, uint64_t to, const raft_serverpb::RaftMessage& message);
  // Checks a message, and cuts the power of its sender if the plan says so.
  void CheckMessage(uint64_t from, const raft_serverpb::RaftMessage& sent);
  // Slows down a store to which the first snapshot is being sent, if the plan says so.
  void SlowDown(uint64_t store);
  void CrashAtChange(uint64_t store, uint32_t change);

  // Returns true if `store` may lose its disk. Only one store at a time may be without its data.
  bool MayWipe(uint64_t store);

  // Restarts stores that have stopped or could not start, as a service manager like systemd does.
  void ScheduleSupervisor();

  // Returns true if there is a leader, and all stores have applied all entries.
  bool IsQuiet();
  Result RunFaultyTime();
  Result RunLiveness();
  // Checks that the stores sync a command in parallel. Does nothing if the plan has faults.
  Result CheckLatency();
  // Checks that a leader with a lease serves reads while it syncs its disk, which takes
  // `sync_delay`. REQUIRES: the cluster is quiet.
  Result CheckReadLatency(Duration sync_delay);
  Result CheckStores();
  Result CheckAnswers();
  Result CheckTransfers();
  Result CheckSnapshotFolders();
  Result CheckLogs(uint64_t store);
  Result Blackout();
  // Lets the watches check the stores. Returns a finding if there is one by now.
  Result Found();
  bool IsOver() { return Found().has_value(); }
  std::string DescribeState();

  const ClusterPlan plan_;
  sim::World world_;
  std::map<uint64_t, StoreProcess*> processes_;
  // Contains, for each store, a summary of the last state in the trace. A new NodeView is
  // expensive, so the trace gets one only if the summary has changed.
  std::map<uint64_t, std::array<uint64_t, 6>> noted_;
  WorldFaults faults_;
  PowerCuts power_cuts_;
  LeaderFaults leader_faults_;
  ClusterClients clients_;
  WrongRequests wrong_requests_;
  Random random_;  // for wrong requests
  std::map<uint64_t, StoreWatch> watches_;
  Result violation_;
  // Contains, for each store, the sender and the number of every transfer to it that has begun.
  std::map<uint64_t, std::set<std::pair<uint64_t, uint64_t>>> transfers_;
  // Contains each term and link (sender, receiver) on which the first append was dropped.
  std::set<std::pair<uint64_t, std::pair<uint64_t, uint64_t>>> first_appends_;
  std::optional<uint64_t> wiped_;  // the last store that lost its disk, until it has rejoined
  bool is_repaired_ = false;
  bool is_interrupted_ = false;  // a snapshot was interrupted
  bool is_resting_ = false;
  bool is_blackout_over_ = false;
  uint64_t restarts_ = 0;
  uint64_t bumps_tried_ = 0;
  uint64_t bumps_done_ = 0;
  absl::Status prepare_error_;
};

// Runs `plan`. If the run fails, if a trace is wanted, or if `run_twice` is true, runs the plan
// again with a trace, and checks that both runs are the same.
Result RunKvPlan(const ClusterPlan& plan, bool run_twice);

}  // namespace tinykv::grading
