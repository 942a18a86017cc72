// These tasks of part 3b run whole stores in a simulated world, while their regions split and move.
// Each seed determines a plan.
#include <algorithm>

#include "common/base/strings.h"
#include "graders/cluster/regions_world.h"
#include "graders/stage3/region_tasks.h"
#include "graders/task/property.h"

namespace tinykv::grading {
namespace {

// If a seed is a multiple of this number, its plan runs twice, and both runs must be the same.
constexpr uint64_t kCompareRegionsEvery = 16;

// In a random plan, stores may refuse every change. So some seeds also run a plan without faults.
constexpr uint64_t kDemandChangesEvery = 32;

// The plan has two splits and three changes of members. A late election may cost the first one.
Result CheckRegionsChange() {
  constexpr uint64_t kRuns = 3;
  constexpr uint64_t kChangesMin = 4;
  uint64_t most = 0;
  for (uint64_t seed = 1; seed <= kRuns && most < kChangesMin; ++seed) {
    RegionsWorld world(ScriptedPlan(seed, /*cut_store=*/0, /*cut_write=*/0), /*keep_trace=*/false);
    if (Result finding = world.Run()) return finding;
    most = std::max(most, world.changes());
  }
  if (most >= kChangesMin) return std::nullopt;
  return Stuck(
      Concat("without any fault, a region is asked for two splits and three changes of "
             "its members, but it makes only ",
             most, " of them"));
}

Task RegionsTask(std::string id, const RegionsPlanKind& kind) {
  return {.id = std::move(id), .run = [plans = AnyRegionsPlan(kind)](uint64_t seed) {
            Result finding =
                CheckProgram<RegionsPlan>(seed, plans, [seed](const RegionsPlan& plan) {
                  return RunRegionsPlan(plan, seed % kCompareRegionsEvery == 0);
                });
            if (finding || seed % kDemandChangesEvery != 1) return finding;
            return Guarded(CheckRegionsChange);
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
