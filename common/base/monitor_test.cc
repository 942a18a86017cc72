#include "common/base/monitor.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "common/base/status.h"
#include "graders/sim/sim_clock.h"

namespace tinykv {
namespace {

constexpr Monitor::Job kSweepJob = {.name = "sweep", .trouble = "cannot sweep", .remedy = "wait"};

class MonitorTest : public testing::Test {
 protected:
  void Pass(int seconds) { clock_.Advance(std::chrono::seconds(seconds)); }
  void Fail(int runs, uint64_t subject = 0) {
    for (int i = 0; i < runs; ++i) {
      Pass(5);
      monitor_.Report(kSweepJob, Unavailable("no broom"), subject);
    }
  }
  std::string Problems() const {
    std::string text;
    for (const Monitor::Finding& finding : monitor_.Findings()) text += finding.problem;
    return text;
  }

  sim::SimClock clock_;
  Monitor monitor_{clock_};
};

TEST_F(MonitorTest, NamesTheCauseOnlyIfAJobKeepsFailing) {
  Fail(2);
  EXPECT_EQ(Problems(), "");
  Fail(1);
  EXPECT_EQ(Problems(), "cannot sweep: no broom");
  EXPECT_TRUE(monitor_.Jobs().at(0).keeps_failing);
  monitor_.Report(kSweepJob, absl::OkStatus());
  EXPECT_EQ(Problems(), "");
  EXPECT_FALSE(monitor_.Jobs().at(0).keeps_failing);
  EXPECT_EQ(monitor_.Jobs().at(0).failures, 3U);
}

TEST_F(MonitorTest, ToleratesManyFailuresWithinAMoment) {
  for (int i = 0; i < 100; ++i) monitor_.Report(kSweepJob, Unavailable("no broom"));
  EXPECT_EQ(Problems(), "");
}

TEST_F(MonitorTest, DoesNotLetOneSubjectHideAnother) {
  for (int i = 0; i < 3; ++i) {
    Fail(1, /*subject=*/7);
    Fail(1, /*subject=*/8);
    monitor_.Report(kSweepJob, absl::OkStatus(), /*subject=*/9);
  }
  EXPECT_EQ(Problems(), "cannot sweep: no broom (and 1 more)");
}

TEST_F(MonitorTest, ForgetsASubjectThatIsNotTriedAnyMore) {
  Fail(3);
  Pass(31);
  EXPECT_EQ(Problems(), "");
  Fail(1);
  EXPECT_EQ(Problems(), "");
}

TEST_F(MonitorTest, WarnsOncePerMinute) {
  testing::internal::CaptureStderr();
  Fail(14);
  const std::string text = testing::internal::GetCapturedStderr();
  const size_t first = text.find("a job keeps failing job=sweep");
  EXPECT_NE(first, std::string::npos);
  EXPECT_EQ(text.rfind("a job keeps failing"), first);
  EXPECT_NE(text.find("error=\"no broom\""), std::string::npos);
}

TEST_F(MonitorTest, HasTheFindingsOfChecks) {
  monitor_.AddCheck([] { return std::vector<Monitor::Finding>{{"is dusty", "sweep"}}; });
  EXPECT_EQ(Problems(), "is dusty");
}

}  // namespace
}  // namespace tinykv
