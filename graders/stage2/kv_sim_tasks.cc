// These tasks of parts 2b and 2c run whole stores in a simulated world. Each seed determines a plan
// of faults.
#include "graders/cluster/cluster_world.h"
#include "graders/stage2/kv_tasks.h"
#include "graders/task/property.h"

namespace tinykv::grading {
namespace {

// If a seed is a multiple of this number, its plan runs twice, and both runs must be the same.
constexpr uint64_t kCompareEvery = 16;

Task SimTask(std::string id, rc::Gen<ClusterPlan> plans) {
  return {.id = std::move(id), .run = [plans = std::move(plans)](uint64_t seed) {
            const auto drawn = WithFewerWrongRequests(seed % 2 == 0 ? WithEdges(plans) : plans);
            return CheckProgram<ClusterPlan>(seed, drawn, [seed](const ClusterPlan& plan) {
              return RunKvPlan(plan, seed % kCompareEvery == 0);
            });
          }};
}

Task SimTask(std::string id, const ClusterPlanKind& kind) {
  return SimTask(std::move(id), AnyKvPlan(kind));
}

// Returns a SimTask. In half of its plans, leaders also fail, and clients read from every store.
Task HuntTask(std::string id, const ClusterPlanKind& kind) {
  return SimTask(std::move(id), WithReadsEverywhere(AnyKvPlan(kind), kind));
}

// Adds a smaller check to `task`, which runs first, for one in `every` seeds.
Task With(Result (*check)(uint64_t), uint64_t every, Task task) {
  task.run = [check, every, run = task.run](uint64_t seed) {
    Result finding = seed % every == 0 ? check(seed) : Result();
    return finding ? finding : run(seed);
  };
  return task;
}

}  // namespace

Task KvCalm() { return With(CheckSinglePeer, 1, SimTask("2b-calm", {})); }
Task KvNetwork() {
  return With(
      CheckSingleRequests, 4,
      HuntTask("2b-network", {.faults = {.partitions = true}, .bad_links = true, .drift = true}));
}
Task KvCrash() {
  return HuntTask("2b-crash", {.faults = {.crashes = true, .kills = true, .partitions = true},
                               .bad_links = true});
}
Task KvDisk() { return SimTask("2b-disk", {.faults = {.crashes = true, .disks = true}}); }
Task KvSnapshotNetwork() {
  return With(CheckCompactionChoice, 1,
              HuntTask("2c-network",
                       {.faults = {.partitions = true}, .bad_links = true, .compaction = true}));
}
Task KvSnapshotCrash() {
  return SimTask("2c-crash", {.faults = {.crashes = true, .kills = true, .partitions = true},
                              .bad_links = true,
                              .compaction = true});
}
Task KvSnapshotInterrupt() { return SimTask("2c-interrupt", AnyInterruptedSnapshot()); }
Task KvSnapshotDisk() {
  return SimTask("2c-disk", {.faults = {.crashes = true, .partitions = true, .disks = true},
                             .compaction = true});
}
Task KvRejoin() { return SimTask("2c-rejoin", AnyLostDisks()); }

}  // namespace tinykv::grading
