#include "common/client/txn/turns.h"

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/env/coroutine.h"
#include "graders/sim/coroutines.h"
#include "graders/sim/sim_clock.h"
#include "graders/sim/sim_executor.h"

namespace tinykv {
namespace {

class TurnsTest : public testing::Test {
 protected:
  void RunAll() { executor_.RunUntilIdle(); }

  // Starts a transaction that notes its name when it gets its turn, and keeps the turn in turns_.
  void Start(const std::string& name, const Keys& keys, const Keys& read = {}) {
    sim::Spawn(executor_, Take(*turns_, name, keys, read));
    RunAll();
  }

  asio::awaitable<bool> Take(Turns& turns, std::string name, Keys keys, Keys read) {
    Turns::Turn turn = co_await turns.Wait(std::move(keys), std::move(read));
    order_.push_back(name);
    held_.emplace(name, std::move(turn));
    co_return true;
  }

  void End(const std::string& name) {
    held_.erase(name);
    RunAll();
  }

  sim::SimClock clock_;
  sim::SimExecutor executor_{clock_, Random(1)};
  std::unique_ptr<Turns> turns_ = std::make_unique<Turns>(executor_);
  std::vector<std::string> order_;
  std::map<std::string, Turns::Turn> held_;
};

using Names = std::vector<std::string>;

TEST_F(TurnsTest, BeginWhenAllKeysAreFree) {
  Start("first", {"a", "b"});
  Start("second", {"b", "c"});
  Start("third", {"c", "d"});  // The second one came earlier, so "c" is not free.
  Start("other", {"e"});
  EXPECT_EQ(order_, (Names{"first", "other"}));
  End("first");
  EXPECT_EQ(order_, (Names{"first", "other", "second"}));
  End("second");
  EXPECT_EQ(order_, (Names{"first", "other", "second", "third"}));
}

TEST_F(TurnsTest, AreSharedByReadersWhoStopAWriterOnlyBriefly) {
  Start("first", {"a"}, {"r"});
  Start("second", {"b"}, {"r"});
  Start("writer", {"r"});
  executor_.RunFor(Turns::kReadingTime / 2);
  Start("third", {"c"}, {"r"});
  End("second");
  EXPECT_EQ(order_, (Names{"first", "second"}));
  executor_.RunFor(Turns::kReadingTime / 2);
  EXPECT_EQ(order_, (Names{"first", "second", "writer"}));
  End("writer");
  EXPECT_EQ(order_.back(), "third");
}

TEST_F(TurnsTest, AreTakenWhileATransactionNeedsTheKey) {
  const WriteBuffer writes = {{"b", {}}, {"c", {}}};
  EXPECT_EQ(turns_->FindTaken(writes), std::nullopt);
  Start("first", {"a", "c"});
  EXPECT_EQ(turns_->FindTaken(writes), "c");
  End("first");
  EXPECT_EQ(turns_->FindTaken(writes), std::nullopt);
}

TEST_F(TurnsTest, DestroyWaitingTransactions) {
  const auto witness = std::make_shared<int>();
  Start("first", {"a"});
  auto wait = [](Turns& turns, Keys keys, std::shared_ptr<int>) -> asio::awaitable<bool> {
    co_await turns.Wait(std::move(keys));
    co_return true;
  };
  sim::Spawn(executor_, wait(*turns_, {"a"}, witness));
  RunAll();
  EXPECT_EQ(witness.use_count(), 2);
  turns_.reset();
  RunAll();
  EXPECT_EQ(witness.use_count(), 1);
}

}  // namespace
}  // namespace tinykv
