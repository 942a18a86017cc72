#include "stage2-raftkv/raft/options.h"

#include <gtest/gtest.h>

#include "common/base/status.h"

namespace tinykv::raft {
namespace {

using std::chrono::milliseconds;

const RaftOptions kWithLease = {
    .id = 1, .check_quorum = true, .lease = LeaseOptions{.tick_interval = milliseconds(100)}};

void ExpectInvalid(const RaftOptions& options, std::string_view name) {
  const absl::Status status = Validate(options);
  EXPECT_EQ(status.code(), absl::StatusCode::kInvalidArgument) << name;
  EXPECT_NE(MessageOf(status).find(name), std::string_view::npos) << status;
}

TEST(RaftOptions, NeedOnlyAnId) {
  EXPECT_TRUE(Validate({.id = 1}).ok());
  EXPECT_TRUE(Validate(kWithLease).ok()) << Validate(kWithLease);
}

TEST(RaftOptions, AreNamedIfTheyAreInvalid) {
  ExpectInvalid({}, "id is 0");
  ExpectInvalid({.id = 1, .heartbeat_ticks = 0}, "heartbeat_ticks");
  ExpectInvalid({.id = 1, .election_ticks = 3, .heartbeat_ticks = 3}, "election_ticks is 3");
  ExpectInvalid({.id = 1, .flow = {.in_flight_messages_max = 0}}, "in_flight_messages_max");
  ExpectInvalid({.id = 1, .snapshot_ticks_max = 0}, "snapshot_ticks_max");
}

TEST(RaftOptions, ALeaseNeedsCheckQuorumAndLimitedDrift) {
  RaftOptions options = kWithLease;
  options.check_quorum = false;
  ExpectInvalid(options, "check_quorum");
  options = kWithLease;
  options.lease->clock_drift_percent = 100;
  ExpectInvalid(options, "clock_drift_percent is 100");
  options = kWithLease;
  options.lease->tick_interval = Duration::zero();
  ExpectInvalid(options, "tick_interval");
}

TEST(LeaseDuration, IsOneTickShorterThanTheShortestElectionTimeout) {
  EXPECT_EQ(LeaseDuration({.tick_interval = milliseconds(100), .clock_drift_percent = 0}, 10),
            milliseconds(900));
  EXPECT_EQ(LeaseDuration({.tick_interval = milliseconds(100), .clock_drift_percent = 0}, 1),
            milliseconds(0));
}

// In the worst case, the follower's clock is fast, so its ticks take less true time. The leader's
// clock is slow, so the leader believes that even less time has passed.
TEST(LeaseDuration, IsNeverLongerThanTheWorstClocksAllow) {
  for (const uint32_t drift : {0, 1, 5, 10, 50, 99}) {
    for (const uint32_t election_ticks : {2, 3, 10, 100}) {
      const LeaseOptions lease{.tick_interval = milliseconds(100), .clock_drift_percent = drift};
      const double follower_protects =
          1e8 * (election_ticks - 1) / (1 + drift / 100.0);  // true time, nanoseconds
      const double by_leader = follower_protects * (1 - drift / 100.0);
      const auto length = static_cast<double>(LeaseDuration(lease, election_ticks).count());
      EXPECT_LE(length, by_leader + 1e-3);
      EXPECT_GT(length, by_leader - 1000);  // not shorter either, except for rounding
    }
  }
}

}  // namespace
}  // namespace tinykv::raft
