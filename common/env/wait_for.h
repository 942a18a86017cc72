// WaitFor() lets a thread wait for a coroutine.
#pragma once

#include <exception>
#include <future>
#include <utility>

#include <asio/any_io_executor.hpp>
#include <asio/awaitable.hpp>
#include <asio/co_spawn.hpp>

#include "common/env/burst.h"

namespace tinykv {

// Runs `coroutine` on `executor`, and blocks the calling thread until it ends. Returns its result.
// REQUIRES: the coroutine does not need the calling thread after it has suspended.
template <typename T>
T WaitFor(const asio::any_io_executor& executor, asio::awaitable<T> coroutine) {
  Burst::End();
  std::promise<T> promise;
  std::future<T> result = promise.get_future();
  // Move the promise into the callback. On this thread's stack, it could be destroyed before
  // set_value() has returned.
  asio::co_spawn(executor, std::move(coroutine),
                 [promise = std::move(promise)](std::exception_ptr error, T value) mutable {
                   if (error != nullptr) return promise.set_exception(std::move(error));
                   promise.set_value(std::move(value));
                 });
  return result.get();
}

}  // namespace tinykv
