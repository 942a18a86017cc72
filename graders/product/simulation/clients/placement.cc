// An admin splits and scatters regions with PD's calls. So short transactions span regions, and
// there are small regions that the scheduler merges while clients use them.
#include <chrono>

#include "common/base/key_codec.h"
#include "graders/product/simulation/clients/shift.h"
#include "stage3-multiraft/product/ranges/cluster_caller.h"

namespace tinykv::simulation {

void StartPlacement(Shift& shift) {
  Cluster& cluster = shift.cluster();
  shift.AddClient("placement", [&]() -> Shift::Step {
    return [&, caller = std::make_shared<ranges::ClusterCaller>(cluster.OptionsOfClient())] {
      Random& random = cluster.random();
      rangepb::SplitRegionsRequest request;
      request.add_split_keys(EncodeBytes(
          Concat(shift.prefix(), random.OneIn(3) ? "table/" : "shared/", random.Uniform(6))));
      rangepb::SplitRegionsResponse response;  // The other response begins like this, too.
      const char* const path =
          random.OneIn(3) ? "/pdpb.PD/SplitAndScatterRegions" : "/pdpb.PD/SplitRegions";
      const Duration began = cluster.Now();
      const absl::Status status =
          WaitFor(InlineExecutor(), caller->AskScheduler(path, request, response));
      if (status.ok() && response.finished_percentage() == 100)
        cluster.Note(Feature::kPlacement, began);
      Rest(cluster, std::chrono::seconds(5));
    };
  });
}

}  // namespace tinykv::simulation
