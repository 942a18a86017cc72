#include "benchmarks/lsm/workloads.h"

#include <gtest/gtest.h>

#include <set>

#include "common/env/temporary_directory.h"

namespace tinykv::bench {
namespace {

// Runs all workloads on our engine with little data. They check what they read.
TEST(Workloads, ReportPositiveResults) {
  const TemporaryDirectory directory;
  for (const bool is_large : {false, true}) {
    for (const Group& group : Groups(is_large)) {
      bench::Run run({.subject = {.name = "tinykv", .library = "", .build = ""},
                      .folder = directory.path() + "/data",
                      .records = 2000,
                      .duration = std::chrono::milliseconds(5)});
      for (const Workload& workload : group.workloads) run.Measure(workload);
      std::set<std::string> reported;
      for (const Result& result : run.results()) {
        EXPECT_GT(result.value, 0) << result.workload << ", " << result.measure;
        reported.insert(result.workload);
      }
      EXPECT_EQ(reported.size(), group.workloads.size());
    }
  }
}

}  // namespace
}  // namespace tinykv::bench
