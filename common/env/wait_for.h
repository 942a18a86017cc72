// WaitFor() lets a thread wait for a coroutine.
#pragma once

#include <exception>
#include <future>
#include <optional>
#include <utility>

#include <asio/any_io_executor.hpp>
#include <asio/awaitable.hpp>
#include <asio/co_spawn.hpp>

#include "common/env/burst.h"
#include "common/env/coroutine.h"

namespace tinykv {

// Runs `coroutine` on `executor`, and blocks the calling thread until it ends. Returns its result.
// REQUIRES: the coroutine does not need the calling thread after it has suspended.
void WaitFor(const asio::any_io_executor& executor, asio::awaitable<void> coroutine);

template <typename T>
T WaitFor(const asio::any_io_executor& executor, asio::awaitable<T> coroutine) {
  std::optional<T> result;
  WaitFor(executor, internal::StoreResult(std::move(coroutine), result));
  return *std::move(result);
}

}  // namespace tinykv
