// This header defines where the coroutines of request handlers run, and how they wait for actors.
//
// A handler is an asio::awaitable<T>. StartCoroutine() runs it on one of the two executors below.
#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/associated_executor.hpp>
#include <asio/async_result.hpp>
#include <asio/awaitable.hpp>
#include <asio/dispatch.hpp>
#include <asio/use_awaitable.hpp>
#include <exception>
#include <memory>
#include <optional>
#include <type_traits>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "common/env/clock.h"
#include "common/env/executor.h"

namespace tinykv {

class ReadBudget;

// Returns an executor that runs each task immediately, on the calling thread, before the call
// returns. A coroutine on this executor starts inside StartCoroutine(). If it never suspends, it
// also ends there. After it suspends, it continues on the thread that resumes it.
//
// With this executor, even asio::post() runs the task before it returns. This breaks a rule of Asio
// (the property blocking.never has no effect), but it is intended: co_spawn() posts its coroutine,
// and this executor exists to avoid the cost of a queue.
//
// On both executors, `budget` is the current one while a task runs. It may be null.
asio::any_io_executor InlineExecutor(ReadBudget* budget = nullptr);

// Returns an Asio executor that posts every task to `executor`. `executor` must outlive these
// tasks.
asio::any_io_executor AsioExecutor(Executor& executor, ReadBudget* budget = nullptr);

namespace internal {

// Returns whether `executor` is InlineExecutor(), and this thread is deep in its tasks.
bool IsNestedDeeply(const asio::any_io_executor& executor);
// Runs `task` as soon as this thread's innermost inline task has ended.
// REQUIRES: IsNestedDeeply(executor).
void RunAfterInlineTask(const asio::any_io_executor& executor, Task task);

// Implements AwaitCallback(). This template is compiled for each T, and not for each caller.
template <typename T>
asio::awaitable<T> AwaitAnyCallback(absl::AnyInvocable<void(absl::AnyInvocable<void(T)>)> start) {
  // Captured objects are part of the coroutine's frame. Another thread may call back and free the
  // frame before `start` has returned, so move `start` to the stack.
  auto initiation = [start = std::move(start)](auto handler) mutable {
    auto running = std::move(start);
    auto executor = asio::get_associated_executor(handler);
    running([executor = std::move(executor), handler = std::move(handler)](T value) mutable {
      auto resume = [handler = std::move(handler), value = std::move(value)]() mutable {
        std::move(handler)(std::move(value));
      };
      if (IsNestedDeeply(executor)) return RunAfterInlineTask(executor, std::move(resume));
      asio::dispatch(executor, std::move(resume));
    });
  };
  return asio::async_initiate<const asio::use_awaitable_t<>, void(T)>(std::move(initiation),
                                                                      asio::use_awaitable);
}

template <typename T>
asio::awaitable<void> StoreResult(asio::awaitable<T> coroutine, std::optional<T>& result) {
  result.emplace(co_await std::move(coroutine));
}

}  // namespace internal

// Starts `coroutine` on `executor`, and calls `done` there when it has ended. `done` gets its
// exception, or null. This is asio::co_spawn(), which would be compiled again for each caller.
void StartCoroutine(const asio::any_io_executor& executor, asio::awaitable<void> coroutine,
                    absl::AnyInvocable<void(std::exception_ptr)> done = nullptr);

// Like above, but `done` also gets the result, which is T() after an exception.
template <typename T>
void StartCoroutine(const asio::any_io_executor& executor, asio::awaitable<T> coroutine,
                    std::type_identity_t<absl::AnyInvocable<void(std::exception_ptr, T)>> done) {
  auto result = std::make_unique<std::optional<T>>();
  asio::awaitable<void> storing = internal::StoreResult(std::move(coroutine), *result);
  auto end = [result = std::move(result),
              done = std::move(done)](std::exception_ptr error) mutable {
    done(std::move(error), result->has_value() ? *std::move(*result) : T());
  };
  StartCoroutine(executor, std::move(storing), std::move(end));
}

// Lets a coroutine wait for the answer of an actor:
//
//   absl::Status status = co_await AwaitCallback<absl::Status>([&](auto done) {
//     peer.Post(Proposal{.command = …, .done = std::move(done)});
//   });
//
// Calls `start` with a callback of type absl::AnyInvocable<void(T)>, suspends until the callback is
// called on any thread, and returns the argument of that call. The coroutine continues on its own
// executor. On InlineExecutor(), it continues inside the call of the callback. If many such calls
// are nested, it continues when the calling coroutine suspends or ends. So neither a loop with
// immediate answers nor a chain of coroutines that resume each other can overflow the stack.
// REQUIRES: the callback is called exactly once, during `start` or later. If the callback is
// destroyed without a call, the suspended coroutine and all coroutines that wait for it are
// destroyed.
template <typename T, typename Start>
asio::awaitable<T> AwaitCallback(Start start) {
  return internal::AwaitAnyCallback<T>(std::move(start));
}

// Continues the coroutine in a new task of `executor`. So other tasks can run in between.
asio::awaitable<void> SwitchTo(Executor& executor);

// Suspends the coroutine until `delay` has passed on `executor`.
asio::awaitable<void> SleepFor(Executor& executor, Duration delay);

}  // namespace tinykv
