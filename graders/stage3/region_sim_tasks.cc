// These tasks of part 3b run whole stores in a simulated world, while their regions split and move.
// Each seed determines a plan, and the cases of region_cases.h that run before it.
#include <algorithm>

#include "common/base/strings.h"
#include "graders/cluster/regions_world.h"
#include "graders/stage3/region_cases.h"
#include "graders/stage3/region_promises.h"
#include "graders/stage3/region_tasks.h"
#include "graders/task/property.h"

namespace tinykv::grading {
namespace {

// If a seed is a multiple of this number, its plan runs twice, and both runs must be the same.
constexpr uint64_t kCompareRegionsEvery = 16;

// In a random plan, stores may refuse every change. So some seeds also run a plan without faults.
constexpr uint64_t kDemandChangesEvery = 32;

// These two cases have few variants, so only some seeds run them.
constexpr uint64_t kStoryEvery = 2;
constexpr uint64_t kWithoutPeerEvery = 16;

// The flood of messages is always the same, and takes long.
constexpr uint64_t kFloodEvery = 256;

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
  return Stuck(promise::kCommands,
               "without any fault, a region is asked for two splits and three changes of "
               "its members, but it makes only ",
               most, " of them");
}

// Tests the classes one by one. Each task passes another `variant`, and so gets other programs.
Result CheckRegionClasses(uint64_t seed, uint64_t variant, bool with_faults) {
  const uint64_t drawn = 4 * seed + variant;
  Result found = with_faults ? CheckRegionStates(drawn) : CheckRegionCommands(drawn);
  if (!found) found = CheckRegionLife(drawn, with_faults);
  if (!found && seed % kStoryEvery == 1) found = CheckLifeStory(drawn, with_faults);
  if (!found && with_faults && seed % kWithoutPeerEvery == 1) found = CheckRegionWithoutPeer(drawn);
  if (!found && !with_faults) found = CheckCampaignAfterSplit(drawn);
  if (!found && variant == 0 && seed % kFloodEvery == 1) found = CheckFloodOfStrangers();
  return found;
}

Task RegionsTask(std::string id, uint64_t variant, RegionsPlanKind kind) {
  kind.large_ids = true;
  return {.id = std::move(id), .run = [=, plans = AnyRegionsPlan(kind)](uint64_t seed) {
            Result finding = CheckRegionClasses(seed, variant, kind.faults.crashes);
            if (finding) return finding;
            finding = CheckProgram<RegionsPlan>(seed, plans, [seed](const RegionsPlan& plan) {
              return RunRegionsPlan(plan, seed % kCompareRegionsEvery == 0);
            });
            if (finding || seed % kDemandChangesEvery != 1) return finding;
            return Guarded(CheckRegionsChange);
          }};
}

}  // namespace

Task RegionCalm() { return RegionsTask("3b-calm", 0, {}); }
Task RegionNetwork() {
  return RegionsTask("3b-network", 1, {.faults = {.partitions = true}, .bad_links = true});
}
Task RegionCrash() {
  return RegionsTask(
      "3b-crash", 2,
      {.faults = {.crashes = true, .kills = true, .partitions = true}, .bad_links = true});
}
Task RegionSnapshot() {
  return RegionsTask("3b-snapshot", 3,
                     {.faults = {.crashes = true, .kills = true, .partitions = true},
                      .bad_links = true,
                      .compaction = true});
}

}  // namespace tinykv::grading
