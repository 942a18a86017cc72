// RegionsWorld runs a RegionsPlan: it simulates whole stores, whose regions split, move and change
// their leaders while clients read and write.
//
// At first, faults occur. No client may see a wrong result, and the rules of RegionWatch and
// StoreWatch must hold. Then all faults are repaired. Every client must make progress, and each
// region must end with equal data on its members and with nothing on other stores.
//
// If the plan has a scheduler, one store may be destroyed forever. Before that, no region may lose
// its third member again. In the end, the scheduler must be quiet, and each region must have three
// members.
//
// Thread-safety: none.
#pragma once

#include <array>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "graders/cluster/region_watch.h"
#include "graders/cluster/regions_plan.h"
#include "graders/cluster/scheduler_group.h"
#include "graders/cluster/store_process.h"
#include "graders/cluster/store_watch.h"
#include "graders/cluster/world_clients.h"
#include "graders/raft/world_faults.h"
#include "graders/sim/world.h"
#include "graders/task/finding.h"

namespace tinykv::grading {

// Creates RegionClients.
std::unique_ptr<WorldClients> MakeRegionClients(sim::World& world, const RegionsPlan& plan,
                                                WorldClients::FindStore find_store);

class RegionsWorld {
 public:
  RegionsWorld(const RegionsPlan& plan, bool keep_trace,
               const MakeClients& make_clients = MakeRegionClients);
  virtual ~RegionsWorld();

  // Runs the plan. Returns nothing if there is no error. REQUIRES: this is the first call.
  Result Run();

  const sim::Trace& trace() { return world_.trace(); }
  // Marks in the trace the event that `finding` describes. `finding` is the result of Run().
  void MarkInTrace(const Finding& finding);
  // Returns how many changes of regions were applied.
  uint64_t changes() const { return changes_; }
  // Returns how often the store plan.cut_store has changed its disk before the repair of faults.
  uint64_t disk_changes() const { return disk_changes_; }

 protected:  // Worlds that test the database beyond the course add to this one.
  // Led is the latest leader of a region, and the store on which this leader runs.
  struct Led {
    StoreProcess* store = nullptr;
    const raftstore::Peer* peer = nullptr;
  };

  void AddStores();
  virtual std::unique_ptr<sim::Process> StartStore(sim::Machine& machine, const StoreSetup& setup);
  // Returns null unless the store is up and has no error.
  StoreProcess* Working(uint64_t store);
  std::map<uint64_t, Led> Leaders();

  // Updates the states of the stores and of their peers in the trace.
  void NoteViews();

  // Restarts stores that have stopped, as an operator's supervisor does.
  void ScheduleSupervisor();
  // Destroys one store forever.
  void ScheduleDeath();
  // Returns whether each region keeps its data if any one store is destroyed.
  bool MayLoseAStore();
  void ScheduleChanges();
  // Makes the changes of a scripted plan.
  void ScheduleScript();
  // Changes one region at random.
  void Change(const Led& led);
  void Ask(const Led& led, const raft_cmdpb::AdminRequest& admin);
  // Returns an id for a region or a peer.
  uint64_t NewId() { return plan_.id_origin + ++next_id_; }
  // Return requests for a region.
  raft_cmdpb::AdminRequest SplitOf(const metapb::Region& region, const std::string& key);
  raft_cmdpb::AdminRequest TransferOf(const metapb::Region& region);
  raft_cmdpb::AdminRequest MoveOf(const metapb::Region& region, uint64_t leader, uint64_t store);

  // Notes the finding of the RegionWatch, if it has one.
  void WatchRegions();
  // These show the stores, or one message, to the StoreWatches, and note their findings.
  void WatchStores();
  void WatchMessage(uint64_t from, std::string_view message);
  Result Found();
  bool IsOver() { return Found().has_value(); }
  // Notes the time if the regions, their members or their leaders have changed. Notes a finding if
  // a region has lost a member without need.
  void NoteChanges();
  void CheckReplicas(const metapb::Region& region);
  // Returns why the regions are not at rest yet, or "" if they are.
  std::string Unrest();
  bool IsQuiet() { return Unrest().empty(); }

  virtual Result RunFaultyTime();
  Result RunLiveness();
  // Runs until the regions have been at rest for a second.
  Result Settle();
  // Looks for data outside of the regions of its store.
  Result FindStrayData();
  Result CheckData();
  Result Blackout();
  virtual Result CheckClients() { return clients_->Check(); }

  const RegionsPlan plan_;
  sim::World world_;
  std::map<uint64_t, StoreProcess*> processes_;  // all stores that are not destroyed
  std::optional<SchedulerGroup> schedulers_;
  // Contains a summary of the state of each peer in the trace. A new NodeView is expensive, so the
  // trace gets one only if the summary has changed.
  std::map<sim::ViewId, std::array<uint64_t, 8>> noted_;
  WorldFaults faults_;
  const std::unique_ptr<WorldClients> clients_;
  Random random_;  // for changes of regions
  absl::Status prepare_error_;
  RegionWatch region_watch_;
  std::map<uint64_t, StoreWatch> store_watches_;
  Result finding_;
  std::vector<std::array<uint64_t, 5>> last_regions_;
  Duration last_change_{0};
  std::map<uint64_t, uint64_t> complete_;  // regions that had three members, with their conf_ver
  uint64_t next_id_ = 100;                 // The ids of a scheduler begin at 1000.
  uint64_t changes_ = 0;
  uint64_t disk_changes_ = 0;
  uint64_t moved_store_ = 0;  // A scripted plan removes its peer, and adds another one.
  uint64_t events_ = 0;
  uint64_t messages_ = 0;
  bool is_repaired_ = false;
};

// Runs `plan`. Runs it again with a trace if it fails, if the student wants a trace, or if
// `run_twice` is set. Both runs must be equal.
Result RunRegionsPlan(const RegionsPlan& plan, bool run_twice,
                      const MakeClients& make_clients = MakeRegionClients);

}  // namespace tinykv::grading
