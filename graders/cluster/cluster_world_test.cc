#include "graders/cluster/cluster_world.h"

#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

#include "common/base/log.h"
#include "common/base/strings.h"
#include "graders/cluster/test_seeds.h"
#include "graders/task/property.h"

namespace tinykv::grading {
namespace {

using Kind = WorldFault::Kind;

std::string Say(const Result& result) {
  if (!result) return "passed";
  std::string text = Concat(NameOf(result->verdict), ": ", result->sentence, "\n", result->program);
  for (const std::string& event : result->events) text += event + "\n";
  return text;
}

class KvWorldTest : public testing::Test {
 protected:
  // Stores with faulty disks would log thousands of errors.
  KvWorldTest() { log::SetLevel(log::Level::kOff); }
  ~KvWorldTest() override { log::SetLevel(log::Level::kInfo); }
};

TEST_F(KvWorldTest, StoresWithoutFaultsServeAllClientsDeterministically) {
  for (uint64_t seed = 1; seed <= TestSeeds(5); ++seed) {
    const Result result = RunKvPlan({.seed = seed, .lease = seed % 2 == 0}, true);
    ASSERT_FALSE(result.has_value()) << Say(result);
  }
}

// Returns the smallest program of a failure that needs the requests of `cause`.
std::string SmallestProgram(std::optional<WrongRequest> cause) {
  const auto fails = [cause](const ClusterPlan& plan) -> Result {
    if (cause && std::ranges::count(plan.wrong_requests, *cause) == 0) return std::nullopt;
    return Stuck("a store stops");
  };
  return CheckProgram<ClusterPlan>(1, WithFewerWrongRequests(AnyKvPlan({})), fails).value().program;
}

TEST(KvPlan, TheSmallestProgramShowsOnlyTheInvalidRequestsThatCauseTheFailure) {
  const std::string program = SmallestProgram(WrongRequest::kKey);
  EXPECT_NE(program.find("key is too long"), std::string::npos) << program;
  EXPECT_EQ(program.find("another peer"), std::string::npos) << program;
  EXPECT_EQ(SmallestProgram(std::nullopt).find("invalid"), std::string::npos);
}

TEST_F(KvWorldTest, StoresSurviveCrashesAndPartitions) {
  const ClusterPlan plan{
      .seed = 3,
      .faults = {{.kind = Kind::kCrash, .peer = 1, .at_ms = 1500, .for_ms = 800},
                 {.kind = Kind::kPartition, .group = 2, .at_ms = 2500, .for_ms = 900},
                 {.kind = Kind::kBlackout, .at_ms = 4000, .for_ms = 100}}};
  const Result result = RunKvPlan(plan, true);
  ASSERT_FALSE(result.has_value()) << Say(result);
}

TEST_F(KvWorldTest, NoStoreAnswersWithOldDataWhileEachLeaderIsHit) {
  using Fault = LeaderFault::Kind;
  for (const Fault kind : {Fault::kIsolate, Fault::kPause, Fault::kStuckDisk}) {
    const ClusterPlan plan{.seed = 6,
                           .probe_ms = 20,
                           .leader_faults = {{.kind = kind, .after_ms = 500, .for_ms = 2500},
                                             {.kind = Fault::kLostAppends, .for_ms = 1000}},
                           .handler_wait_ms = 1500,
                           .faulty_ms = 7000};
    const Result result = RunKvPlan(plan, true);
    ASSERT_FALSE(result.has_value()) << Say(result);
  }
}

TEST_F(KvWorldTest, AStoreThatLostItsDiskRecoversItsData) {
  for (const uint32_t log_entries_max : {0, 10}) {
    const ClusterPlan plan{
        .seed = 4,
        .log_entries_max = log_entries_max,
        .faults = {{.kind = Kind::kWipe, .peer = 2, .at_ms = 1500, .for_ms = 500}}};
    const Result result = RunKvPlan(plan, true);
    ASSERT_FALSE(result.has_value()) << Say(result);
  }
}

// Each compaction is an entry, too, so it can cause the next one.
TEST_F(KvWorldTest, TheCompactionOfTheShortestLogEnds) {
  const Result result = ClusterWorld({.seed = 6, .log_entries_max = 1}, false).Run();
  ASSERT_FALSE(result.has_value()) << Say(result);
}

TEST_F(KvWorldTest, TheTraceShowsTheStoresAndTheViolation) {
  ClusterWorld world({.seed = 1}, true);
  const Result result = world.Run();
  ASSERT_FALSE(result.has_value()) << Say(result);
  std::set<std::string> roles;
  std::string answer;
  for (const sim::Trace::Step& step : world.trace().steps()) {
    for (const auto& [id, view] : step.changed) roles.insert(view.role);
    if (step.event.text.starts_with("client 1: get")) answer = step.event.text;
  }
  EXPECT_TRUE(roles.contains("leader") && roles.contains("follower"));

  // A finding with events is marked at its last event, and any other finding at the trace's end.
  Finding finding = Wrong("no order explains the answers");
  finding.events = {answer};
  world.MarkInTrace(finding);
  world.MarkInTrace(Wrong("the end"));
  std::vector<std::string> violations;
  for (const sim::Trace::Step& step : world.trace().steps()) {
    if (step.event.kind == sim::TraceEvent::Kind::kViolation) violations.push_back(step.event.text);
  }
  EXPECT_EQ(violations, (std::vector<std::string>{answer, "the end"}));
}

TEST_F(KvWorldTest, StoresRefuseWritesWhileTheirDisksAreNearlyFull) {
  ClusterPlan plan{.seed = 5, .clients = 5, .pause_ms = 20, .value_bytes = 300};
  for (uint64_t store = 1; store <= 3; ++store) {
    plan.faults.push_back({.kind = Kind::kTightDisk, .peer = store, .at_ms = 1000, .for_ms = 3500});
  }
  ClusterWorld world(plan, false);
  const Result result = world.Run();
  ASSERT_FALSE(result.has_value()) << Say(result);
  EXPECT_EQ(world.restarts(), 0u);
  // Without the reserve, stores accept all writes until a full disk stops them.
  plan.disk_reserve = false;
  ClusterWorld careless(plan, false);
  EXPECT_FALSE(careless.Run().has_value());
  EXPECT_GT(careless.restarts(), 0u);
}

}  // namespace
}  // namespace tinykv::grading
