// These tests let many transactions want the same keys.
#include <algorithm>
#include <deque>

#include "database/client/one_store_test_util.h"

namespace tinykv::grading::one_store {
namespace {

class CrowdTest : public ClientLocksTest {
 protected:
  using Work = std::function<asio::awaitable<absl::Status>(Transaction& txn, int client)>;

  // Lets each client repeat its transaction for five seconds. Returns the commits in that time.
  int RunCrowd(int clients, size_t databases, const Work& work) {
    store_.prewrite_time = milliseconds(6);
    store_.lock_requests = commits_ = 0;
    end_ = clock_.Now() + seconds(5);
    std::deque<Database> opened;
    while (opened.size() < databases) {
      opened.emplace_back(store_, clock_, executor_, TransactionOptions{.seed = opened.size()});
    }
    std::vector<std::shared_ptr<sim::Pending<absl::Status>>> running;
    running.reserve(clients);
    for (int i = 0; i < clients; ++i) {
      running.push_back(Start(Repeat(opened[i % databases], i, work)));
    }
    executor_.RunFor(end_ - clock_.Now());
    const int commits_in_time = commits_;
    for (const auto& client : running) EXPECT_EQ(Await(client), absl::OkStatus());
    executor_.RunFor(seconds(60));  // The background work must end before the databases do.
    return commits_in_time;
  }

  int commits() const { return commits_; }
  int attempts_max() const { return attempts_max_; }

 private:
  asio::awaitable<absl::Status> Repeat(Database& database, int client, Work work) {
    while (clock_.Now() < end_) {
      int attempts = 0;
      const auto body = [&](Transaction& txn) {
        attempts_max_ = std::max(attempts_max_, ++attempts);
        return work(txn, client);
      };
      TKV_CO_RETURN_IF_ERROR((co_await database.Run(body)).status());
      ++commits_;
    }
    co_return absl::OkStatus();
  }

  Duration end_ = {};
  int commits_ = 0;
  int attempts_max_ = 0;
};

asio::awaitable<absl::Status> CountVisit(Transaction& txn, int /*client*/) {
  co_return (co_await txn.Add("visits", 1)).status();
}

// All clients read the same key, and half of them change it.
asio::awaitable<absl::Status> OrderOrPay(Transaction& txn, int client) {
  TKV_CO_RETURN_IF_ERROR((co_await txn.Get("a/warehouse")).status());
  txn.Put(client % 2 == 0 ? "a/warehouse" : Concat("a/order/", client), "");
  txn.Put(Concat("a/customer/", client), "");
  co_return absl::OkStatus();
}

TEST_F(CrowdTest, AHotCounterKeepsItsRateAndNeedsFewRequests) {
  const int of_few = RunCrowd(16, 1, CountVisit);
  EXPECT_EQ(Get("visits"), Concat(commits()));
  EXPECT_GT(RunCrowd(300, 1, CountVisit), 0.8 * of_few);
  EXPECT_EQ(store_.lock_requests, commits());
  EXPECT_GT(RunCrowd(300, 300, CountVisit), 0.8 * of_few);
  EXPECT_LT(store_.lock_requests, 3 * commits());
}

TEST_F(CrowdTest, SerializableTransactionsOfOneDatabaseNeedTwoAttemptsAtMost) {
  RunCrowd(16, 1, OrderOrPay);
  EXPECT_EQ(attempts_max(), 2);
}

TEST_F(CrowdTest, AWaiterThatGivesUpLeavesNoRecord) {
  auto owner = Begin({"k"});
  const auto waiter = Begin();
  EXPECT_TRUE(absl::IsUnavailable(Await(waiter->GetForUpdate("k")).status()));
  owner.reset();
  executor_.RunFor(seconds(1));
  kvextpb::LockRequest again;
  again.set_key("k");
  again.set_primary_lock("k");
  again.set_start_version(waiter->timestamp());
  EXPECT_FALSE(Await(store_.Lock(again)).value().has_error());
}

}  // namespace
}  // namespace tinykv::grading::one_store
