// These tests run a slow serializable report, while a shop keeps changing what the report reads.
#include <algorithm>

#include "database/client/one_store_test_util.h"

namespace tinykv::grading::one_store {
namespace {

class ReservationTest : public ClientLocksTest {
 protected:
  // Runs a report that scans the orders. Its attempts take these times; the last one is repeated.
  absl::Status RunReport(const std::vector<Duration>& times) {
    const auto body = [&](Transaction& txn) -> asio::awaitable<absl::Status> {
      const Duration time = times[std::min<size_t>(bodies_++, times.size() - 1)];
      const std::string changing = Concat("news/", bodies_);
      TKV_CO_RETURN_IF_ERROR((co_await txn.Scan("order/", "order0")).status());
      if (reads_new_keys_) {
        TKV_CO_RETURN_IF_ERROR((co_await txn.Get(changing)).status());
        TKV_CO_RETURN_IF_ERROR(co_await Write(changing));
      }
      co_await SleepFor(executor_, time);
      listed_ = store_.ListReservations();
      last_attempt_ = txn.timestamp();
      txn.Put("total", "written");
      co_return absl::OkStatus();
    };
    const auto shop = Start(RunShop());
    absl::Status status = Await(office_.Run(body)).status();
    is_over_ = true;
    EXPECT_EQ(Await(shop), absl::OkStatus());
    return status;
  }

  // Returns whether the store takes the reservation of a transaction for the key "hot".
  bool Reserve(uint64_t id) {
    kvextpb::RangesRequest request;
    request.mutable_context()->set_timeout_ms(1000);
    request.set_start_version(id);
    request.mutable_reservation()->set_id(id);
    request.mutable_reservation()->set_since(id);
    request.mutable_reservation()->set_ttl_ms(5000);
    request.add_ranges()->set_start_key("hot");
    request.mutable_ranges(0)->set_end_key("hou");
    return !Await(store_.SendRanges(request, {})).value().has_error();
  }

  bool reads_new_keys_ = false;  // Each attempt reads another key, which is then changed.
  Duration stalled_ = {};        // the time of all slow orders
  uint64_t last_attempt_ = 0;
  kvextpb::LockWaitsResponse listed_;  // at the end of the last attempt

 private:
  asio::awaitable<absl::Status> Write(std::string key) {
    TKV_CO_ASSIGN_OR_RETURN(const auto txn, co_await database_.Begin());
    txn->Put(std::move(key), "1");
    co_return (co_await database_.Commit(*txn)).status();
  }

  asio::awaitable<absl::Status> RunShop() {
    while (!is_over_) {
      const Duration began = clock_.Now();
      TKV_CO_RETURN_IF_ERROR(co_await Write("order/last"));
      if (clock_.Now() - began > milliseconds(100)) stalled_ += clock_.Now() - began;
      co_await SleepFor(executor_, milliseconds(70));
    }
    co_return absl::OkStatus();
  }

  bool is_over_ = false;
  Database office_{store_, clock_, executor_, {.deadline = seconds(60), .seed = 0}};
};

TEST_F(ReservationTest, LetsAReportCommitThatFitsIntoIt) {
  EXPECT_EQ(RunReport({milliseconds(4800)}), absl::OkStatus());
  EXPECT_EQ(bodies_, 2);
  EXPECT_LT(stalled_, seconds(5));
}

TEST_F(ReservationTest, IsListedWithItsWaiter) {
  ASSERT_EQ(RunReport({seconds(2)}), absl::OkStatus());
  ASSERT_EQ(listed_.reservations_size(), 1);
  const kvextpb::ListedReservation& listed = listed_.reservations(0);
  EXPECT_EQ(listed.owner(), last_attempt_);
  ASSERT_EQ(listed.ranges_size(), 2);
  EXPECT_EQ(listed.ranges(0).end_key(), "order0");
  EXPECT_EQ(listed.ranges(1).start_key(), "total");
  ASSERT_EQ(listed.waits_size(), 1);
  EXPECT_EQ(listed.waits(0).key(), "order/last");
  EXPECT_GT(listed.waits(0).waiter(), last_attempt_);
  EXPECT_EQ(store_.ListReservations().reservations_size(), 0);
}

TEST_F(ReservationTest, AllAreDroppedForSomeSecondsIfACrowdWantsThem) {
  for (uint64_t id = 1; id <= 256; ++id) ASSERT_TRUE(Reserve(id));
  const auto txn = Begin();
  txn->Put("hot", "1");
  const auto commit = Start(database_.Commit(*txn));
  EXPECT_FALSE(commit->done());
  EXPECT_FALSE(Reserve(257));
  EXPECT_TRUE(commit->done());
  EXPECT_FALSE(Reserve(1));
  executor_.RunFor(seconds(6));
  EXPECT_TRUE(Reserve(1));
}

TEST_F(ReservationTest, IsNotMadeForAReportThatOutlastsIt) {
  EXPECT_TRUE(absl::IsAborted(RunReport({seconds(6)})));
  EXPECT_GT(bodies_, 5);
  EXPECT_EQ(stalled_, Duration());
}

TEST_F(ReservationTest, IsMadeAgainIfOnlyOneAttemptWasTooSlow) {
  EXPECT_EQ(RunReport({seconds(1), seconds(6), seconds(2)}), absl::OkStatus());
  EXPECT_EQ(bodies_, 4);
}

TEST_F(ReservationTest, EndsForGoodIfEachReservedAttemptOutlastsIt) {
  std::vector<Duration> times;
  for (int i = 0; i < 10; ++i) times.insert(times.end(), {seconds(3), seconds(6)});
  EXPECT_TRUE(absl::IsAborted(RunReport(times)));
  EXPECT_LT(stalled_, seconds(6));
}

TEST_F(ReservationTest, EndsForGoodIfEachAttemptHasItsConflictAtAnotherKey) {
  reads_new_keys_ = true;
  EXPECT_TRUE(absl::IsAborted(RunReport({seconds(1)})));
  EXPECT_LT(stalled_, seconds(6));
}

}  // namespace
}  // namespace tinykv::grading::one_store
