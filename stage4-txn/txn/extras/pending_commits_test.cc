#include "stage4-txn/txn/extras/pending_commits.h"

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>

#include "graders/sim/coroutines.h"
#include "graders/sim/sim_clock.h"

namespace tinykv::txn {
namespace {

class PendingCommitsTest : public testing::Test {
 protected:
  // Starts to wait. The result says whether the reader may continue.
  std::shared_ptr<sim::Pending<bool>> Read(std::string start, std::string end, uint64_t timestamp) {
    auto pending = sim::Spawn(executor_, WaitFor(std::move(start), std::move(end), timestamp));
    executor_.RunUntilIdle();
    return pending;
  }

  sim::SimClock clock_;
  sim::SimExecutor executor_{clock_};
  PendingCommits commits_{executor_};

 private:
  asio::awaitable<bool> WaitFor(std::string start, std::string end, uint64_t timestamp) {
    co_await commits_.WaitForRange(start, end, timestamp);
    co_return true;
  }
};

TEST_F(PendingCommitsTest, HoldOnlyReadersOfTheirKeysWithLaterTimestamps) {
  std::optional<PendingCommits::Entry> commit(commits_.Add({"b", "d"}, 10));
  EXPECT_TRUE(Read("a", "b", 20)->done());
  EXPECT_TRUE(Read("c", "d", 20)->done());
  EXPECT_TRUE(Read("e", "", 20)->done());
  EXPECT_TRUE(Read("e", "a", 20)->done());
  EXPECT_TRUE(Read("", "", 9)->done());
  const auto one = Read("d", "e", 10);
  const auto all = Read("", "", 20);
  EXPECT_FALSE(one->done());
  EXPECT_FALSE(all->done());
  commit.reset();
  executor_.RunUntilIdle();
  EXPECT_TRUE(one->done());
  EXPECT_TRUE(all->done());
  EXPECT_TRUE(Read("", "", 20)->done());
}

// Otherwise, a reader of a hot key could wait forever.
TEST_F(PendingCommitsTest, HoldNoReaderThatHasArrivedBefore) {
  std::optional<PendingCommits::Entry> first(commits_.Add({"a"}, 10));
  const auto reader = Read("", "", 20);
  const PendingCommits::Entry other = commits_.Add({"b"}, 11);
  first.reset();
  const PendingCommits::Entry next = commits_.Add({"a"}, 12);
  executor_.RunUntilIdle();
  EXPECT_TRUE(reader->done());
}

}  // namespace
}  // namespace tinykv::txn
