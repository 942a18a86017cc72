#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <variant>

#include "common/base/status.h"
#include "common/client/txn/database.h"
#include "graders/sim/coroutines.h"
#include "graders/sim/sim_clock.h"
#include "graders/sim/sim_executor.h"
#include "graders/txn/scripted_cluster.h"

namespace tinykv::grading {
namespace {

asio::awaitable<absl::Status> WriteOneKey(Database& database) {
  TKV_CO_ASSIGN_OR_RETURN(const auto txn, co_await database.Begin());
  txn->Put("a", "new");
  co_return (co_await database.Commit(*txn)).status();
}

// A store may lock the keys instead of committing them, and its answer may be late.
TEST(CommitterTest, SendsHeartbeatsWhileAOnePhaseCommitIsUnanswered) {
  sim::SimClock clock;
  sim::SimExecutor executor(clock, Random(1));
  ScriptedCluster cluster(executor, Random(2));
  const TransactionOptions options = {.seed = 0, .isolation = IsolationLevel::kSnapshot};
  cluster.SetDelay([&](const TxnRequest& request) -> Duration {
    const bool is_prewrite = std::holds_alternative<kvrpcpb::PrewriteRequest>(request);
    return is_prewrite ? options.lock_ttl * 2 : Duration::zero();
  });
  Database database(cluster, clock, executor, options);
  const auto commit = sim::Spawn(executor, WriteOneKey(database));

  executor.RunFor(options.lock_ttl - std::chrono::milliseconds(1));
  EXPECT_EQ(std::ranges::count(cluster.Events(), "heartbeat \"a\""), 1);
  while (executor.RunOne()) {
  }
  EXPECT_TRUE(commit->Take().ok());
}

}  // namespace
}  // namespace tinykv::grading
