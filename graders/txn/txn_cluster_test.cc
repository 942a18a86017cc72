// This test checks that the simulations of part 4f do what they are for.
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>

#include "common/base/log.h"
#include "common/base/strings.h"
#include "graders/cluster/regions_world.h"
#include "graders/cluster/test_seeds.h"
#include "graders/txn/txn_cluster_clients.h"

namespace tinykv::grading {
namespace {

class TxnClusterTest : public testing::Test {
 protected:
  TxnClusterTest() { log::SetLevel(log::Level::kOff); }
  ~TxnClusterTest() override { log::SetLevel(log::Level::kInfo); }
};

std::string TextOfResult(const Result& result) {
  if (!result) return "passed";
  std::string text = result->sentence + '\n';
  for (const std::string& event : result->events) text += event + '\n';
  return text + result->program;
}

// The tasks would also pass if hardly any transaction succeeded.
TEST_F(TxnClusterTest, ManyTransactionsSucceedWhileRegionsChange) {
  size_t successes = 0;
  uint64_t changes = 0;
  uint64_t collections = 0;
  const uint64_t seeds = TestSeeds(10);
  for (uint64_t seed = 1; seed <= seeds; ++seed) {
    const TxnClusterClients* clients = nullptr;
    RegionsWorld world({.seed = seed}, /*keep_trace=*/false,
                       [&](sim::World& base, const RegionsPlan& plan, auto find_store) {
                         auto made = std::make_unique<TxnClusterClients>(base, plan, find_store);
                         clients = made.get();
                         return made;
                       });
    const Result result = world.Run();
    ASSERT_FALSE(result.has_value()) << "seed " << seed << ": " << TextOfResult(result);
    successes += clients->successes();
    changes += world.changes();
    if (clients->has_collected_garbage()) ++collections;
  }
  EXPECT_GT(successes, 50 * seeds);
  EXPECT_GT(changes, 5 * seeds);
  EXPECT_GT(collections, seeds / 4);
}

}  // namespace
}  // namespace tinykv::grading
