#include "common/env/coroutine.h"

#include <asio/co_spawn.hpp>
#include <asio/execution.hpp>
#include <asio/execution_context.hpp>
#include <concepts>
#include <future>
#include <typeinfo>
#include <variant>
#include <vector>

#include "common/base/read_budget.h"
#include "common/env/burst.h"
#include "common/env/wait_for.h"

namespace tinykv {
namespace {

// Returns an empty context. Asio requires that every executor belongs to a context, which holds its
// services. Our executors have no services.
asio::execution_context& EmptyContext() {
  static asio::execution_context context;
  return context;
}

// At this depth of inline tasks, AwaitCallback() nests no further.
constexpr int kInlineDepthMax = 32;

// An InlineTask marks the time in which a thread runs a task of InlineExecutor().
class InlineTask {
 public:
  InlineTask() : outer_(std::exchange(innermost, this)) {}
  ~InlineTask() { innermost = outer_; }
  InlineTask(const InlineTask&) = delete;
  InlineTask& operator=(const InlineTask&) = delete;

  static bool IsDeep() { return innermost != nullptr && innermost->depth_ >= kInlineDepthMax; }
  static void Defer(Task task) { innermost->deferred_.push_back(std::move(task)); }

  // Runs the deferred tasks, and those that they defer, without nesting them.
  void RunDeferred() {
    while (!deferred_.empty()) {
      for (Task& task : std::exchange(deferred_, {})) task();
    }
  }

 private:
  static inline thread_local InlineTask* innermost = nullptr;
  InlineTask* const outer_;
  const int depth_ = outer_ == nullptr ? 1 : outer_->depth_ + 1;
  std::vector<Task> deferred_;
};

template <typename Function>
auto WithBudget(ReadBudget* budget, Function function) {
  return [budget, function = std::move(function)]() mutable {
    const ReadBudget::Scope scope(budget);
    function();
  };
}

class RunInline {
 public:
  explicit RunInline(ReadBudget* budget) : budget_(budget) {}

  ReadBudget* budget() const { return budget_; }

  template <typename Function>
  void execute(Function&& function) const {
    InlineTask task;
    const ReadBudget::Scope scope(budget_);
    std::forward<Function>(function)();
    task.RunDeferred();
  }

  asio::execution_context& query(asio::execution::context_t) const { return EmptyContext(); }
  static constexpr asio::execution::blocking_t query(asio::execution::blocking_t) {
    return asio::execution::blocking.possibly;
  }
  const RunInline& require(asio::execution::blocking_t::never_t) const { return *this; }

  bool operator==(const RunInline&) const = default;

 private:
  ReadBudget* budget_;  // may be null
};

class RunOnExecutor {
 public:
  RunOnExecutor(Executor& executor, ReadBudget* budget) : executor_(&executor), budget_(budget) {}

  template <typename Function>
  void execute(Function&& function) const {
    executor_->Post(WithBudget(budget_, std::forward<Function>(function)));
  }

  asio::execution_context& query(asio::execution::context_t) const { return EmptyContext(); }
  static constexpr asio::execution::blocking_t query(asio::execution::blocking_t) {
    return asio::execution::blocking.never;
  }
  const RunOnExecutor& require(asio::execution::blocking_t::never_t) const { return *this; }

  bool operator==(const RunOnExecutor&) const = default;

 private:
  Executor* executor_;  // never null; a reference would prevent assignment
  ReadBudget* budget_;  // may be null
};

}  // namespace

asio::any_io_executor InlineExecutor(ReadBudget* budget) { return RunInline(budget); }

asio::any_io_executor AsioExecutor(Executor& executor, ReadBudget* budget) {
  return RunOnExecutor(executor, budget);
}

bool internal::IsNestedDeeply(const asio::any_io_executor& executor) {
  return InlineTask::IsDeep() && executor.target_type() == typeid(RunInline);
}

void internal::RunAfterInlineTask(const asio::any_io_executor& executor, Task task) {
  InlineTask::Defer(WithBudget(executor.target<RunInline>()->budget(), std::move(task)));
}

void StartCoroutine(const asio::any_io_executor& executor, asio::awaitable<void> coroutine,
                    absl::AnyInvocable<void(std::exception_ptr)> done) {
  asio::co_spawn(executor, std::move(coroutine),
                 [done = std::move(done)](std::exception_ptr error) mutable {
                   if (done != nullptr) done(std::move(error));
                 });
}

void WaitFor(const asio::any_io_executor& executor, asio::awaitable<void> coroutine) {
  Burst::End();
  std::promise<void> promise;
  std::future<void> end = promise.get_future();
  // Move the promise into the callback. On this thread's stack, it could be destroyed before
  // set_value() has returned.
  StartCoroutine(executor, std::move(coroutine),
                 [promise = std::move(promise)](std::exception_ptr error) mutable {
                   if (error != nullptr) return promise.set_exception(std::move(error));
                   promise.set_value();
                 });
  end.get();
}

asio::awaitable<void> SwitchTo(Executor& executor) {
  co_await AwaitCallback<std::monostate>(
      [&executor](auto done) { executor.Post([done = std::move(done)]() mutable { done({}); }); });
}

asio::awaitable<void> SleepFor(Executor& executor, Duration delay) {
  co_await AwaitCallback<std::monostate>([&executor, delay](auto done) {
    executor.PostAfter(delay, [done = std::move(done)]() mutable { done({}); });
  });
}

}  // namespace tinykv
