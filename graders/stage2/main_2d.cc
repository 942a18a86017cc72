// grade-2d runs task 2d-servers: three real servers, some of which are killed while clients work.
#include "graders/process/raw_load.h"
#include "graders/task/task.h"

namespace tinykv::grading {
namespace {

Result RunServers(uint64_t seed) {
  RealCluster cluster(/*stage=*/2);
  RawLoad load(cluster);
  // After the second kill, the store that was killed first is needed for a majority.
  return cluster.Run({[&] { return cluster.Start(); }, [&] { return load.Start(seed); },
                      [&] { return cluster.KillLeaderOf("a"); }, [&] { return cluster.Start(); },
                      [&] { return cluster.Work(); }, [&] { return cluster.KillLeaderOf("a"); },
                      [&] { return cluster.KillAll(); }, [&] { return load.Finish(); }});
}

}  // namespace
}  // namespace tinykv::grading

int main(int argc, char** argv) {
  return tinykv::grading::GraderMain({{"2d-servers", tinykv::grading::RunServers}}, argc, argv);
}
