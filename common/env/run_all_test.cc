#include "common/env/run_all.h"

#include <gtest/gtest.h>

#include <memory>
#include <stdexcept>
#include <vector>

#include "common/env/coroutine.h"
#include "common/env/executor.h"
#include "common/env/wait_for.h"

namespace tinykv {
namespace {

using Answer = absl::AnyInvocable<void(int)>;

asio::awaitable<int> WaitForAnswer(Answer* answer) {
  co_return co_await AwaitCallback<int>([answer](auto done) { *answer = std::move(done); });
}

asio::awaitable<int> Throws() {
  throw std::runtime_error("thrown");
  co_return 0;
}

std::vector<asio::awaitable<int>> WaitForAnswers(std::vector<Answer>& answers) {
  std::vector<asio::awaitable<int>> coroutines;
  for (Answer& answer : answers) coroutines.push_back(WaitForAnswer(&answer));
  return coroutines;
}

TEST(RunAll, ReturnsAllResultsInTheirOrder) {
  std::vector<Answer> answers(3);
  std::vector<int> results;
  StartCoroutine(InlineExecutor(), RunAll(WaitForAnswers(answers)),
                 [&](std::exception_ptr, std::vector<int> ended) { results = std::move(ended); });
  for (const int i : {2, 0, 1}) {
    EXPECT_TRUE(results.empty());
    answers[i](10 + i);
  }
  EXPECT_EQ(results, (std::vector<int>{10, 11, 12}));
}

TEST(RunAll, ThrowsAfterAllHaveEnded) {
  std::vector<Answer> answers(1);
  auto coroutines = WaitForAnswers(answers);
  coroutines.push_back(Throws());
  std::exception_ptr error;
  StartCoroutine(InlineExecutor(), RunAll(std::move(coroutines)),
                 [&](std::exception_ptr thrown, std::vector<int>) { error = thrown; });
  EXPECT_EQ(error, nullptr);
  answers[0](1);
  EXPECT_NE(error, nullptr);
}

TEST(RunAll, IsDestroyedWithOneOfItsCoroutines) {
  std::vector<Answer> answers(2);
  const auto token = std::make_shared<int>();
  const auto caller = [&answers](std::shared_ptr<int>) -> asio::awaitable<int> {
    co_return static_cast<int>((co_await RunAll(WaitForAnswers(answers))).size());
  };
  StartCoroutine(InlineExecutor(), caller(token), [](std::exception_ptr, int) { ADD_FAILURE(); });
  answers[0] = nullptr;
  EXPECT_GT(token.use_count(), 1);
  answers[1](1);
  EXPECT_EQ(token.use_count(), 1);
}

TEST(RunAll, WorksWithThreads) {
  const auto executor = MakeThreadExecutor({.threads = 4, .name = "run-all"});
  const auto one = [&](int number) -> asio::awaitable<int> {
    co_await SwitchTo(*executor);
    co_return number;
  };
  for (int round = 0; round < 100; ++round) {
    std::vector<asio::awaitable<int>> coroutines;
    for (int i = 0; i < 8; ++i) coroutines.push_back(one(i));
    const auto results = WaitFor(AsioExecutor(*executor), RunAll(std::move(coroutines)));
    ASSERT_EQ(results, (std::vector<int>{0, 1, 2, 3, 4, 5, 6, 7}));
  }
}

}  // namespace
}  // namespace tinykv
