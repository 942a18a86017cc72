// FakeCluster is a model of a cluster without Raft and data. It shows how a scheduler behaves.
//
// Stores and regions are only numbers, so 50 stores with thousands of regions need little time. In
// each round, all stores and regions report to the scheduler, and the leaders execute its orders.
// They refuse what a real leader would refuse: orders for another epoch, and changes after which a
// region could not commit anything.
//
// Thread-safety: none.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "common/base/random.h"
#include "stage3-multiraft/scheduler/scheduler_core.h"

namespace tinykv::scheduler {

class FakeCluster {
 public:
  struct Options {
    uint64_t seed = 0;
    SchedulerOptions scheduler = {};
    // The network loses this percentage of all reports and orders. As many reports arrive a second
    // time, in the next round.
    uint32_t fault_percent = 0;
  };

  // Cost counts the work that the scheduler has caused.
  struct Cost {
    uint64_t orders = 0;       // orders that were sent
    uint64_t transfers = 0;    // leaderships that were handed over
    uint64_t moved_bytes = 0;  // data of new peers
  };

  // Usage is the load of one store.
  struct Usage {
    uint64_t bytes = 0;
    uint32_t peers = 0;
    uint32_t leaders = 0;
    uint64_t leader_load = 0;
  };

  struct Store {
    uint64_t disk_bytes = 0;
    bool is_alive = true;
    Duration last_report{0};  // the last one that has reached the scheduler
    metapb::Store record = {};
  };

  struct Region {
    RegionReport now = {};  // what the leader reports
    uint64_t start = 0;     // the region has the keys from `start` to `end`
    uint64_t end = 0;
    uint64_t requests = 0;  // per second, on average
  };

  explicit FakeCluster(const Options& options);

  // Adds an empty store.
  StoreId AddStore(uint64_t disk_bytes, const std::string& location = "");
  // Creates regions of random size, up to `bytes_max`. Their peers are on random stores. Some of
  // them get many requests. Call it once, before the first round.
  void CreateRegions(size_t count, uint64_t bytes_max);

  // A dead store does not report. Its regions get other leaders if most of their peers are alive.
  void SetAlive(StoreId store, bool is_alive) { stores_.at(store).is_alive = is_alive; }
  // Drains a store, keeps or removes it. Errors: those of CheckState().
  absl::Status SetState(StoreId store, metapb::StoreState state);
  // Adds data to random regions, and splits those that have more than 96 MiB.
  void Write(uint64_t bytes);
  // Replaces the scheduler by a new one, which knows only the saved records.
  void ReplaceScheduler();

  // Lets 10 seconds pass.
  void RunRound();

  const Cost& cost() const { return cost_; }
  const std::map<RegionId, Region>& regions() const { return regions_; }
  const std::map<StoreId, Store>& stores() const { return stores_; }
  const SchedulerCore& scheduler() const { return *scheduler_; }
  // Returns the load of each store, including empty ones.
  std::map<StoreId, Usage> MeasureStores() const;
  // Returns the last mistake of the scheduler, as a sentence, or an empty text.
  const std::string& violation() const { return violation_; }
  // Returns the last changes of regions, oldest first.
  const std::vector<std::string>& changes() const { return changes_; }

 private:
  bool HasData(const Region& region, const metapb::Peer& peer) const;
  size_t CountAlive(const Region& region) const;
  // Returns whether the region can have a leader.
  bool CanWork(const Region& region) const;
  void ReportStores();
  void ElectLeader(Region& region);
  void FinishSnapshots(Region& region);
  // Draws the rate of requests that the leader has measured. It varies by up to 3 %.
  void MeasureRequests(Region& region);
  void Report(Region& region);
  // Returns whether the region has changed.
  bool Execute(const Order& order);
  bool ChangePeer(Region& region, const schedulerpb::ChangePeer& change);
  void CheckRemoval(const Region& before, const metapb::Peer& removed);
  void NoteChange(const Region& region, const std::string& change);
  void Split(Region& region);
  void ReserveIds();
  uint64_t NewId();

  const Options options_;
  Random random_;
  Duration now_{0};
  IdRange ids_{1000};
  std::unique_ptr<SchedulerCore> scheduler_;
  std::map<StoreId, Store> stores_;
  std::map<RegionId, Region> regions_;
  std::vector<RegionReport> late_reports_;
  std::set<PeerId> used_peers_;  // the ids of all peers that the scheduler has added
  Cost cost_;
  std::string violation_;
  std::vector<std::string> changes_;
};

}  // namespace tinykv::scheduler
