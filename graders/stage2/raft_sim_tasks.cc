// Tasks 2a-network and 2a-crash run a group in a simulated world. Each seed determines a plan of
// faults.
#include "graders/raft/raft_plan.h"
#include "graders/raft/raft_world.h"
#include "graders/raft/script_task.h"
#include "graders/stage2/tasks.h"
#include "graders/task/property.h"

namespace tinykv::grading {
namespace {

// If a seed is a multiple of this number, its plan runs twice, and both runs must be the same.
constexpr uint64_t kCompareEvery = 16;

// Runs `plan`. If the core cannot switch its members yet, runs it again without their changes.
Result RunWithOrWithoutChanges(RaftPlan plan, bool run_twice) {
  Result finding = RunRaftPlan(plan, run_twice);
  if (!finding || !WaitsForMembers(*finding)) return finding;
  plan.change_every_ms = 0;
  return RunRaftPlan(plan, run_twice);
}

Task SimTask(std::string id, const RaftPlanKind& kind) {
  return {.id = std::move(id), .run = [kind](uint64_t seed) {
            return CheckProgram<RaftPlan>(seed, AnyRaftPlan(kind), [seed](const RaftPlan& plan) {
              return RunWithOrWithoutChanges(plan, seed % kCompareEvery == 0);
            });
          }};
}

}  // namespace

Task RaftNetwork() { return SimTask("2a-network", {.partitions = true, .bad_links = true}); }
Task RaftCrash() {
  return SimTask("2a-crash", {.crashes = true, .partitions = true, .bad_links = true});
}

}  // namespace tinykv::grading
