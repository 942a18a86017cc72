// ScheduledStore runs a store of a cluster with a scheduler as a process of a simulated world. At
// its first start, the store registers with the scheduler. Then it reports its regions, and
// executes the scheduler's orders.
//
// Thread-safety: none.
#pragma once

#include <memory>
#include <optional>

#include <asio/awaitable.hpp>

#include "graders/cluster/scheduler_group.h"
#include "graders/cluster/store_process.h"
#include "stage3-multiraft/raftstore/led_regions.h"
#include "stage3-multiraft/raftstore/reporter.h"
#include "stage3-multiraft/raftstore/request_sample.h"

namespace tinykv::grading {

class ScheduledStore final : public sim::Process {
 public:
  // Sets `opened` to the store when it works, and to null before that. The number of the machine is
  // the id of the store, because the simulated network finds it by this number.
  ScheduledStore(sim::Machine& machine, const StoreSetup& setup, SchedulerGroup& schedulers,
                 StoreProcess*& opened);
  ~ScheduledStore() override;

 private:
  // Opens the store if it has data. Otherwise begins to register it.
  void Open();
  asio::awaitable<void> Register();
  void StartReporter();

  sim::Machine& machine_;
  StoreProcess*& opened_;
  Executor& background_;
  Executor& actor_;
  metapb::Store record_;
  raftstore::LedRegions regions_;
  raftstore::RequestSample requests_{machine_.clock(), machine_.id()};  // remains empty
  StoreSetup setup_;
  std::unique_ptr<lsm::DB> raft_;  // these two are open while the store registers
  std::unique_ptr<lsm::DB> kv_;
  std::optional<StoreProcess> store_;
  std::unique_ptr<SchedulerClient> client_;
  std::unique_ptr<raftstore::Reporter> reporter_;
};

}  // namespace tinykv::grading
