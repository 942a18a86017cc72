// This fuzzer sends requests of clients and stores to a scheduler whose records are in memory.
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "graders/sim/model_storage.h"
#include "proto/fuzz_inputs.pb.h"
#include "stage3-multiraft/scheduler/service/cluster_calls.h"
#include "stage3-multiraft/scheduler/service/etcd_calls.h"
#include "stage3-multiraft/scheduler/service/pd_calls.h"
#include "stage3-multiraft/scheduler/service/region_calls.h"
#include "stage3-multiraft/scheduler/service/store_calls.h"
#include "tests/fuzz/calls.h"
#include "tests/fuzz/fuzzer.h"

namespace tinykv::fuzz {
namespace {

std::map<StoreId, std::string> SchedulerAddresses() { return {{1, "scheduler:2379"}}; }

// LeadingScheduler is the only member of its group.
class LeadingScheduler {
 public:
  LeadingScheduler() {
    views_.Replace(std::make_shared<raftstore::RegionView>(metapb::Region(), metapb::Peer(), 1));
    storage_.SetPause([](auto, const auto&) -> asio::awaitable<void> { co_return; });
    Restart();
  }
  ~LeadingScheduler() { actor_.Clear(); }

  void Run(const SchedulerInput::Step& step) {
    if (step.restart()) Restart();
    clock_.Advance(std::chrono::seconds(step.seconds() % 10'000));
    actor_.RunUntilIdle();
    Start(step);
    while (!calls_.is_idle()) actor_.RunOne();
  }

  absl::Status Finish() const { return calls_.Finish(); }

 private:
  void Restart() {
    actor_.Clear();
    // The cluster has the id 0, so that requests without a header are valid.
    scheduler_.emplace(
        scheduler::Scheduler::Options{.cluster_id = 0, .addresses = SchedulerAddresses},
        scheduler::Scheduler::Environment{storage_, views_, clock_, actor_});
    scheduler_->Start();
    actor_.RunUntilIdle();
    TKV_CHECK(scheduler_->IsActive() && "a scheduler can load the records that it has saved");
  }

  void Start(const SchedulerInput::Step& step) {
    using namespace scheduler;  // NOLINT(google-build-using-namespace)
    if (step.has_get_members()) calls_.Start(scheduler_->GetMembers(step.get_members()));
    if (step.has_tso()) calls_.Start(scheduler_->Tso(step.tso()));
    if (step.has_range()) calls_.Start(Range(storage_, step.range()));
    if (step.has_member_list()) calls_.Start(MemberList(*scheduler_));
    if (step.has_bootstrap()) Serve(Bootstrap, step.bootstrap());
    if (step.has_is_bootstrapped()) Serve(IsBootstrapped, step.is_bootstrapped());
    if (step.has_alloc_id()) Serve(AllocID, step.alloc_id());
    if (step.has_put_store()) Serve(PutStore, step.put_store());
    if (step.has_get_store()) Serve(GetStore, step.get_store());
    if (step.has_get_all_stores()) Serve(GetAllStores, step.get_all_stores());
    if (step.has_get_region()) Serve(GetRegion, step.get_region());
    if (step.has_get_prev_region()) Serve(GetPrevRegion, step.get_prev_region());
    if (step.has_get_region_by_id()) Serve(GetRegionByID, step.get_region_by_id());
    if (step.has_scan_regions()) Serve(ScanRegions, step.scan_regions());
    if (step.has_store_heartbeat()) Serve(StoreHeartbeat, step.store_heartbeat());
    if (step.has_region_heartbeat()) Serve(RegionHeartbeat, step.region_heartbeat());
    if (step.has_ask_split()) Serve(AskSplit, step.ask_split());
    if (step.has_get_cluster_config()) Serve(GetClusterConfig, step.get_cluster_config());
    if (step.has_put_cluster_config()) Serve(PutClusterConfig, step.put_cluster_config());
    if (step.has_scatter_region()) Serve(ScatterRegion, step.scatter_region());
    if (step.has_move_region()) Serve(MoveRegion, step.move_region());
    if (step.has_get_safe_point()) Serve(GetGCSafePoint, step.get_safe_point());
    if (step.has_update_safe_point()) Serve(UpdateGCSafePoint, step.update_safe_point());
    if (step.has_get_operator()) Serve(GetOperator, step.get_operator());
    if (step.has_get_all_operators()) Serve(GetAllOperators, step.get_all_operators());
    if (step.has_set_store_state()) Serve(SetStoreState, step.set_store_state());
    if (step.has_get_pd_store()) Serve(GetPdStore, step.get_pd_store());
    if (step.has_get_all_pd_stores()) Serve(GetAllPdStores, step.get_all_pd_stores());
    if (step.has_scan_pd_regions()) Serve(ScanPdRegions, step.scan_pd_regions());
  }

  template <typename Call, typename Request>
  void Serve(Call call, const Request& request) {
    calls_.Start(scheduler_->Serve(call, request));
  }

  sim::SimClock clock_;
  sim::SimExecutor actor_{clock_};
  grading::ModelStorage storage_{actor_};
  raftstore::RegionViews views_;
  Calls calls_{actor_};
  std::optional<scheduler::Scheduler> scheduler_;
};

absl::Status RunScheduler(const SchedulerInput& input) {
  LeadingScheduler scheduler;
  for (const SchedulerInput::Step& step : input.steps()) scheduler.Run(step);
  return scheduler.Finish();
}

}  // namespace

Fuzzer SchedulerFuzzer() { return MakeFuzzer(RunScheduler); }

}  // namespace tinykv::fuzz
