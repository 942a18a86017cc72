#include "stage2-raftkv/raftstore/extras/command_batcher.h"

#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <future>
#include <map>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "common/base/status.h"
#include "common/storage/region_error.h"
#include "graders/sim/sim_executor.h"
#include "stage2-raftkv/raftstore/region_life_test_util.h"
#include "stage2-raftkv/raftstore/store_test_util.h"

namespace tinykv::raftstore {
namespace {

// The name of each command is one letter, which is also its data. So each command has one byte.
class CommandBatcherTest : public testing::Test {
 protected:
  static constexpr uint64_t kBytesMax = 200;
  static constexpr size_t kLarge = CommandBatcher::kLargeBatchCommands;

  void Add(std::string_view names) {
    for (const char name : names) {
      batcher_.Add({.data = {name}, .done = [this, name](const absl::Status& status) {
                      (status.ok() ? answered_ : refused_) += name;
                      error_ = status;
                    }});
    }
  }

  // Takes the commands if the batcher has asked for this, and returns their names.
  std::string Take() {
    if (std::exchange(wakes_, 0) == 0) return "";
    std::string names;
    for (auto& command : batcher_.Take()) {
      names += command.data;
      taken_[command.data.front()] = std::move(command.done);
    }
    return names;
  }

  // Finishes the commands in one task of the applier's executor.
  void Apply(std::string names) {
    apply_.Post([this, names = std::move(names)] {
      for (const char name : names) taken_.at(name)(absl::OkStatus());
    });
  }

  // Runs the applier's executor until the commands are answered, and no longer.
  void RunUntilAnswered(std::string_view names) {
    while (answered_ != names) ASSERT_TRUE(apply_.RunOne()) << "answered: " << answered_;
  }

  // Leaves the batcher just after it has answered "a", while `others` still wait for their answers.
  void BeginToAnswer(const std::string& others) {
    Add("a" + others);
    ASSERT_EQ(Take(), "a" + others);
    Apply("a");
    RunUntilAnswered("a");
  }

  // Lets the store take a large batch, which begins with "a".
  void TakeLargeBatch() {
    Add("a" + std::string(kLarge - 1, '.'));
    ASSERT_EQ(Take().size(), kLarge);
  }

  bool WasBusy() const {
    const auto error = RegionErrorOf(error_);
    return error && error->has_server_is_busy();
  }

  sim::SimClock clock_;
  sim::SimExecutor apply_{clock_};
  int wakes_ = 0;
  std::string answered_;
  std::string refused_;
  absl::Status error_;  // of the last answer
  std::map<char, CommandDone> taken_;
  CommandBatcher batcher_{kBytesMax, apply_, [this] { ++wakes_; }};
};

TEST_F(CommandBatcherTest, WakesTheStoreOnceForAllCommands) {
  Add("abc");
  EXPECT_EQ(wakes_, 1);
  EXPECT_EQ(Take(), "abc");
}

TEST_F(CommandBatcherTest, DoesNotWaitForASmallBatch) {
  Add(std::string(kLarge - 1, '.'));
  EXPECT_EQ(Take().size(), kLarge - 1);
  Add("x");
  EXPECT_EQ(Take(), "x");
}

TEST_F(CommandBatcherTest, FollowsALargeBatchWithOneOfHalfItsSize) {
  TakeLargeBatch();
  Add(std::string(kLarge / 2 - 1, '.'));
  EXPECT_EQ(Take(), "");
  Add("x");
  EXPECT_EQ(Take().size(), kLarge / 2);
  Add("y");
  EXPECT_EQ(Take(), "y");
}

// The other commands of the batch may be for a region that cannot commit.
TEST_F(CommandBatcherTest, WaitsOnlyForTheFirstAnswerOfALargeBatch) {
  Add("o");
  Take();
  TakeLargeBatch();
  Add("x");
  Apply("o");
  apply_.RunUntilIdle();
  EXPECT_EQ(Take(), "") << "this answer belongs to an older batch";
  Apply("a");
  apply_.RunUntilIdle();
  EXPECT_EQ(Take(), "x");
}

TEST_F(CommandBatcherTest, DoesNotWaitForALargeBatchThatIsRefused) {
  TakeLargeBatch();
  Add("x");
  taken_.at('a')(NotFound("no such region"));
  EXPECT_EQ(Take(), "x");
}

TEST_F(CommandBatcherTest, WaitsTwoTicksForALargeBatchThatIsNeverAnswered) {
  TakeLargeBatch();
  Add("x");
  batcher_.Tick();
  EXPECT_EQ(Take(), "");
  batcher_.Tick();
  EXPECT_EQ(Take(), "x");
  Add("y");
  EXPECT_EQ(Take(), "y");
}

TEST_F(CommandBatcherTest, AnswersABatchInTheOrderOfArrival) {
  Add("abcde");
  Take();
  Apply("dbea");
  apply_.RunUntilIdle();
  EXPECT_EQ(answered_, "abde");  // They do not wait for "c".
}

TEST_F(CommandBatcherTest, PassesErrorsOnAtOnce) {
  Add("ab");
  Take();
  taken_.at('b')(NotFound("no such region"));
  EXPECT_EQ(refused_, "b");
  EXPECT_TRUE(absl::IsNotFound(error_));
}

TEST_F(CommandBatcherTest, HoldsCommandsBackUntilTheApplierHasNoMoreAnswers) {
  Add("abcdef");
  Take();
  Apply("a");
  ASSERT_TRUE(apply_.RunOne());
  Apply("b");  // The next batch waits while "a" is answered.
  RunUntilAnswered("a");
  Add("x");
  RunUntilAnswered("ab");
  Add("y");
  EXPECT_EQ(Take(), "");
  apply_.RunUntilIdle();
  EXPECT_EQ(Take(), "xy");
  Add("z");
  EXPECT_EQ(Take(), "z");
}

TEST_F(CommandBatcherTest, HoldsBackLessThanHalfOfTheWaitingBytes) {
  BeginToAnswer("bcd");
  Add("xy");
  EXPECT_EQ(Take(), "");
  Add("z");
  EXPECT_EQ(Take(), "xyz");
}

TEST_F(CommandBatcherTest, HoldsCommandsBackForTwoTicksIfTheApplierIsBlocked) {
  BeginToAnswer("bcd");
  for (const std::string name : {"x", "y"}) {
    batcher_.Tick();  // Ticks before the arrival do not count.
    Add(name);
    batcher_.Tick();
    EXPECT_EQ(Take(), "");
    batcher_.Tick();
    EXPECT_EQ(Take(), name);
  }
}

TEST_F(CommandBatcherTest, LimitsTheBytesOfUnansweredCommands) {
  Add("ab" + std::string(kBytesMax - 2, '.'));
  Take();
  Add("kl");
  EXPECT_EQ(refused_, "kl");
  EXPECT_TRUE(WasBusy());
  taken_.at('a')(NotFound("no such region"));
  Apply("b");
  apply_.RunUntilIdle();
  Add("xyz");
  EXPECT_EQ(Take(), "xy");
  EXPECT_EQ(refused_, "klaz");
}

TEST_F(CommandBatcherTest, AnswersAllCommandsThatItHasWhenItCloses) {
  BeginToAnswer("bcd");
  taken_.at('b')(absl::OkStatus());
  Add("x");
  batcher_.Close();
  EXPECT_EQ(answered_, "ab");
  Add("y");
  EXPECT_EQ(refused_, "xy");
  EXPECT_TRUE(WasBusy());
}

// This test uses threads and no ticks. So it times out if a held command is not released.
TEST(CommandBatcherOnThreads, AnswersEachCommandOnce) {
  constexpr int kClients = 3;
  constexpr int kCommands = 2000;
  const auto apply = MakeThreadExecutor({});
  const auto store = MakeThreadExecutor({});
  std::vector<int> answers(size_t{kClients} * kCommands);  // Only `apply` changes these.
  std::atomic<size_t> unanswered = answers.size();
  std::promise<void> all_answered;
  CommandBatcher batcher(answers.size(), *apply, [&] {
    store->Post([&] {
      apply->Post([commands = batcher.Take()]() mutable {
        for (auto& command : commands) command.done(absl::OkStatus());
      });
    });
  });
  std::vector<std::jthread> clients;
  for (int client = 0; client < kClients; ++client) {
    clients.emplace_back([&, client] {
      for (int i = client * kCommands; i < (client + 1) * kCommands; ++i) {
        batcher.Add({.data = "x", .done = [&, i](const absl::Status& status) {
                       if (status.ok()) ++answers[i];
                       if (--unanswered == 0) all_answered.set_value();
                     }});
      }
    });
  }
  ASSERT_EQ(all_answered.get_future().wait_for(std::chrono::minutes(1)), std::future_status::ready);
  EXPECT_EQ(answers, std::vector<int>(answers.size(), 1));
}

class StoreWithBusyApplier : public WholeStoreTest {
 protected:
  // Runs the store's actor for a time that is much shorter than a tick.
  void Replicate() { actor_.RunFor(std::chrono::milliseconds(1)); }

  Members network_;
};

TEST_F(StoreWithBusyApplier, ProposesAHeldCommandAfterTwoTicks) {
  apply_ = &own_apply_;
  Start({1, 2, 3}, network_, {});
  actor_.RunFor(std::chrono::seconds(5));
  own_apply_.RunUntilIdle();
  Put("a");
  Replicate();
  ASSERT_TRUE(own_apply_.RunOne());  // applies "a"
  for (const char* key : {"b", "c", "d"}) Put(key);
  Replicate();
  ASSERT_TRUE(own_apply_.RunOne());  // answers "a"; the others wait for the applier

  const raft::Index last = core().log().last_index();
  Put("x");
  Replicate();
  EXPECT_EQ(core().log().last_index(), last);
  actor_.RunFor(2 * StoreOptions().tick_interval);
  EXPECT_EQ(core().log().last_index(), last + 1);
}

using BatchesOfTwoRegions = RegionLifeTest;

TEST_F(BatchesOfTwoRegions, ALargeBatchThatCannotCommitDelaysOtherRegionsOnlyBriefly) {
  ASSERT_TRUE(Split().ok());
  RunFor(seconds(1));
  const StoreId leader = LeaderOf(1);
  ASSERT_EQ(LeaderOf(2), leader);
  // Region 1 keeps two of its three members, but region 2 only two of four.
  ASSERT_TRUE(Change(2, eraftpb::AddNode, 40, 4).ok());
  for (const StoreId store : {StoreId{4}, FollowerOf(leader)}) nodes_[store]->wire->is_cut = true;
  for (size_t i = 0; i < CommandBatcher::kLargeBatchCommands; ++i) {
    Put(2, "x", /*waits=*/false).IgnoreError();
  }
  RunFor(milliseconds(1));

  const Duration begin = clock_.Now();
  EXPECT_TRUE(Put(1, "a").ok());
  EXPECT_GT(clock_.Now() - begin, options_.tick_interval / 2) << "the put was not held back";
  EXPECT_LE(clock_.Now() - begin, 2 * options_.tick_interval + milliseconds(10));
  EXPECT_EQ(KeysOn(leader), "a");
}

}  // namespace
}  // namespace tinykv::raftstore
