// RunAll() lets a coroutine wait for several others, which run at the same time.
#pragma once

#include <atomic>
#include <cstddef>
#include <exception>
#include <memory>
#include <utility>
#include <variant>
#include <vector>

#include <asio/awaitable.hpp>
#include <asio/co_spawn.hpp>
#include <asio/this_coro.hpp>

#include "common/env/coroutine.h"

namespace tinykv {

// Starts all coroutines on the executor of the caller, and waits until they have ended. Returns
// their results in the same order. If one of them throws an exception, throws it after all have
// ended. If one of them is destroyed before its end, destroys the caller, too.
template <typename T>
asio::awaitable<std::vector<T>> RunAll(std::vector<asio::awaitable<T>> coroutines) {
  // Only the running coroutines own this. So if one of them is destroyed, `done` is destroyed, and
  // the caller with it.
  struct Countdown {
    std::atomic<size_t> running;
    absl::AnyInvocable<void(std::monostate)> done;

    void End() {
      if (running.fetch_sub(1, std::memory_order_acq_rel) == 1) done({});
    }
  };
  std::vector<T> results(coroutines.size());
  std::vector<std::exception_ptr> errors(coroutines.size());
  const auto executor = co_await asio::this_coro::executor;
  co_await AwaitCallback<std::monostate>([&](auto done) {
    // This function counts as one more, so that the caller does not continue before it returns.
    const auto countdown = std::make_shared<Countdown>(coroutines.size() + 1, std::move(done));
    for (size_t i = 0; i < coroutines.size(); ++i) {
      StartCoroutine(executor, std::move(coroutines[i]),
                     [&results, &errors, countdown, i](std::exception_ptr error, T result) {
                       errors[i] = std::move(error);
                       results[i] = std::move(result);
                       countdown->End();
                     });
    }
    countdown->End();
  });
  for (const std::exception_ptr& error : errors) {
    if (error != nullptr) std::rethrow_exception(error);
  }
  co_return results;
}

}  // namespace tinykv
