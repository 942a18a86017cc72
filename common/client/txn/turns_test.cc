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
  void RunAll() {
    while (executor_.RunOne()) {
    }
  }

  // Starts a transaction that notes its name when it gets its turn, and keeps the turn in turns_.
  void Start(const std::string& name, const Keys& keys) {
    sim::Spawn(executor_, Take(*turns_, name, keys));
    RunAll();
  }

  asio::awaitable<bool> Take(Turns& turns, std::string name, Keys keys) {
    Turns::Turn turn = co_await turns.Wait(std::move(keys));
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
  // The first turn would have to end before the destructor begins, so it never ends.
  [[maybe_unused]] static const auto* const kEndless =
      new Turns::Turn(std::move(held_.at("first")));
  turns_.reset();
  RunAll();
  EXPECT_EQ(witness.use_count(), 1);
}

}  // namespace
}  // namespace tinykv
