// These tasks of part 3b run whole stores in a simulated world, while their regions split and move.
// Each seed determines a plan.
#include "graders/cluster/regions_world.h"
#include "graders/stage3/region_tasks.h"
#include "graders/task/property.h"

namespace tinykv::grading {
namespace {

// If a seed is a multiple of this number, its plan runs twice, and both runs must be the same.
constexpr uint64_t kCompareRegionsEvery = 16;

Task RegionsTask(std::string id, const RegionsPlanKind& kind) {
  return {.id = std::move(id), .run = [plans = AnyRegionsPlan(kind)](uint64_t seed) {
            return CheckProgram<RegionsPlan>(seed, plans, [seed](const RegionsPlan& plan) {
              return RunRegionsPlan(plan, seed % kCompareRegionsEvery == 0);
            });
          }};
}

}  // namespace

Task RegionCalm() { return RegionsTask("3b-calm", {}); }
Task RegionNetwork() {
  return RegionsTask("3b-network", {.faults = {.partitions = true}, .bad_links = true});
}
Task RegionCrash() {
  return RegionsTask("3b-crash", {.faults = {.crashes = true, .kills = true, .partitions = true},
                                  .bad_links = true});
}
Task RegionSnapshot() {
  return RegionsTask("3b-snapshot", {.faults = {.crashes = true, .kills = true, .partitions = true},
                                     .bad_links = true,
                                     .compaction = true});
}

}  // namespace tinykv::grading
