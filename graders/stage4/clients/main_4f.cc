// grade-4f runs the finale. Its simulated tasks run transactions on clusters of whole stores, whose
// regions split, move and change their leaders, while stores crash, messages get lost and old
// versions are deleted.
#include <memory>
#include <optional>
#include <utility>

#include "common/base/log.h"
#include "graders/cluster/regions_world.h"
#include "graders/stage4/clients/tasks.h"
#include "graders/task/property.h"
#include "graders/txn/txn_cluster_clients.h"

namespace tinykv::grading {
namespace {

Task ClusterTask(std::string id, const rc::Gen<RegionsPlan>& plans,
                 std::optional<TxnWorkload> workload) {
  const MakeClients clients = [workload](sim::World& world, const RegionsPlan& plan,
                                         WorldClients::FindStore find_store) {
    return std::make_unique<TxnClusterClients>(world, plan, std::move(find_store), workload);
  };
  return {.id = std::move(id), .run = [plans, clients](uint64_t seed) {
            log::SetLevel(log::Level::kOff);
            return CheckProgram<RegionsPlan>(seed, plans, [&](const RegionsPlan& plan) {
              return RunRegionsPlan(plan, /*run_twice=*/false, clients);
            });
          }};
}

std::vector<Task> FinalTasks() {
  const rc::Gen<RegionsPlan> faulty =
      AnyRegionsPlan({.faults = {.crashes = true, .kills = true, .partitions = true},
                      .bad_links = true,
                      .compaction = true});
  return {ClusterTask("4f-bank", faulty, TxnWorkload::kBank),
          ClusterTask("4f-mixed", faulty, std::nullopt),
          ClusterTask("4f-scheduled", AnyScheduledPlan(), std::nullopt), BankServer()};
}

}  // namespace
}  // namespace tinykv::grading

int main(int argc, char** argv) {
  return tinykv::grading::GraderMain(tinykv::grading::FinalTasks(), argc, argv);
}
