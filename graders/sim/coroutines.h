// These helpers run coroutines on a SimExecutor, whose seed determines their order.
#pragma once

#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <variant>

#include <asio/awaitable.hpp>

#include "common/env/coroutine.h"
#include "graders/sim/sim_executor.h"

namespace tinykv::sim {

// Pending holds the result of a coroutine that Spawn() has started.
template <typename T>
class Pending {
 public:
  bool done() const { return error_ != nullptr || value_.has_value(); }

  // Returns the result, or throws the exception that left the coroutine.
  // REQUIRES: done(), and Take() was not called before.
  T Take() {
    if (error_ != nullptr) std::rethrow_exception(error_);
    return *std::move(value_);
  }

  void End(std::exception_ptr error, T value) {
    error_ = std::move(error);
    if (error_ == nullptr) value_ = std::move(value);
  }

 private:
  std::exception_ptr error_;
  std::optional<T> value_;
};

// Starts `coroutine` on `executor`, which must outlive it. The coroutine advances only while the
// executor runs tasks.
template <typename T>
std::shared_ptr<Pending<T>> Spawn(SimExecutor& executor, asio::awaitable<T> coroutine) {
  auto pending = std::make_shared<Pending<T>>();
  StartCoroutine(AsioExecutor(executor), std::move(coroutine),
                 [pending](std::exception_ptr error, T value) {
                   pending->End(std::move(error), std::move(value));
                 });
  return pending;
}

}  // namespace tinykv::sim
