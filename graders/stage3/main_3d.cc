// grade-3d runs the tasks of part 3d, in which all parts of stage 3 work together.
#include <vector>

#include "graders/cluster/regions_world.h"
#include "graders/process/raw_load.h"
#include "graders/task/property.h"
#include "graders/task/task.h"

namespace tinykv::grading {
namespace {

// Consecutive seeds cut the power at each write of each store, during the same changes of regions.
// After that, other histories follow.
Result RunPowerCut(uint64_t seed) {
  constexpr uint64_t kStores = 4;
  const uint64_t run = seed - 1;
  const RegionsPlan plan = ScriptedPlan(run / (kStores * kScriptedWritesMax), 1 + run % kStores,
                                        1 + run / kStores % kScriptedWritesMax);
  Result finding = RunRegionsPlan(plan, /*run_twice=*/false);
  if (finding) finding->program = TextOf(plan);
  return finding;
}

Result RunScheduled(uint64_t seed) {
  return CheckProgram<RegionsPlan>(seed, AnyScheduledPlan(), [](const RegionsPlan& plan) {
    return RunRegionsPlan(plan, /*run_twice=*/false);
  });
}

Result GrowRawKeys(RealCluster& cluster, uint64_t seed) {
  const auto client = RawClient::Open(cluster.options(seed)).value();
  return cluster.Grow(
      {.put = [&](const auto& key, const auto& value) { return client->Put(key, value); },
       .get = [&](const auto& key) { return client->Get(key); }},
      seed);
}

Result RunServers(uint64_t seed) {
  RealCluster cluster(/*stage=*/3);
  RawLoad load(cluster);
  std::vector<std::function<Result()>> steps = {[&] { return cluster.Start(); },
                                                [&] { return load.Start(seed); }};
  for (const char* key : {"m", "e", "r", "i", "v"}) {
    steps.emplace_back([&cluster, key] { return cluster.Split(key); });
  }
  steps.insert(steps.end(),
               {[&] { return GrowRawKeys(cluster, seed); },
                [&] { return cluster.KillLeaderOf("m"); }, [&] { return cluster.AddStore(); },
                [&] { return cluster.KillAll(); }, [&] { return load.Finish(); }});
  Result finding = cluster.Run(steps);
  if (!finding) CountWork("steps with real servers", steps.size());
  return finding;
}

}  // namespace
}  // namespace tinykv::grading

int main(int argc, char** argv) {
  namespace grading = tinykv::grading;
  return grading::GraderMain({{"3d-power", grading::RunPowerCut},
                              {"3d-scheduled", grading::RunScheduled},
                              {"3d-servers", grading::RunServers}},
                             argc, argv);
}
