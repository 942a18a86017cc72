// CourseWatches runs the checks of the course's graders on the servers and clients of the product:
// StoreWatch, RegionWatch and ClientWatch. A broken promise ends the simulation with a finding.
//
// Thread-safety: none.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include "graders/cluster/region_watch.h"
#include "graders/cluster/store_watch.h"
#include "graders/txn/client_watch.h"
#include "tests/simulation/watches/running_stores.h"
#include "tests/simulation/watches/traffic.h"

namespace tinykv::simulation {

class CourseWatches {
 public:
  // Checks a Raft message. REQUIRES: called on the thread that sends it.
  void OnSend(const RunningStore& sender, const raft_serverpb::RaftMessage& sent);
  // Checks a call of our own protocol.
  void See(const Exchange& exchange);
  // Looks at the stores, unless it has done so a moment ago. REQUIRES: called between events.
  void Look(RunningStores& stores, Duration now);
  // See Cluster::ForgetSchedulerLog().
  void ForgetSchedulerLog() { regions_[1] = {}; }

 private:
  struct Machine {
    const RunningStore* last = nullptr;  // This store was opened last.
    int erasures = 0;                    // of its disk
    grading::StoreWatch watch = {};
    // In these regions and terms, the machine has told another member to campaign.
    std::set<std::pair<raftstore::RegionId, raft::Term>> called_elections = {};
  };

  // Returns whether a store asks about a transaction that a client of TiKV's protocol has told it
  // to end. Such a question may end the transaction, which those of our library must not do.
  bool IsOnBehalfOfTikvClient(const Exchange& exchange);
  grading::StoreWatch& WatchOf(const RunningStore& store);
  // A leader has no lease from its TimeoutNow on, for the rest of its term (leader_transfer.h).
  void CheckLeaseOfSender(const RunningStore& sender, const raft_serverpb::RaftMessage& sent);

  std::map<uint64_t, Machine> machines_;
  std::array<grading::RegionWatch, 2> regions_;  // of the stores, and of the schedulers
  std::set<uint64_t> resolved_by_tikv_clients_;
  grading::ClientWatch clients_;
  std::map<const Process*, uint64_t> senders_;  // Each run of a program has its own number.
  Duration next_regions_ = {};
  Duration next_stores_ = {};
};

}  // namespace tinykv::simulation
