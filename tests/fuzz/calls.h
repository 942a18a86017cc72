// Calls starts request handlers, and checks that each of them answers.
//
// Thread-safety: none.
#pragma once

#include <exception>
#include <utility>

#include <asio/awaitable.hpp>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/base/check.h"
#include "common/env/coroutine.h"

namespace tinykv::fuzz {

class Calls {
 public:
  // `executor` must outlive this object, and this object must outlive the calls.
  explicit Calls(Executor& executor) : executor_(executor) {}

  template <typename Response>
  void Start(asio::awaitable<absl::StatusOr<Response>> call) {
    Spawn(StatusOf(std::move(call)));
  }

  bool is_idle() const { return running_ == 0; }

  // Returns the first error of a call. Fails a check if a call has not answered.
  absl::Status Finish() const {
    TKV_CHECK(is_idle() && "every request gets an answer");
    return status_;
  }

 private:
  template <typename Response>
  static asio::awaitable<absl::Status> StatusOf(asio::awaitable<absl::StatusOr<Response>> call) {
    const absl::StatusOr<Response> response = co_await std::move(call);
    co_return response.status();
  }

  void Spawn(asio::awaitable<absl::Status> call) {
    ++running_;
    StartCoroutine(AsioExecutor(executor_), std::move(call),
                   [this](const std::exception_ptr& error, const absl::Status& status) {
                     if (error != nullptr) std::rethrow_exception(error);
                     --running_;
                     status_.Update(status);
                   });
  }

  Executor& executor_;
  int running_ = 0;
  absl::Status status_;
};

}  // namespace tinykv::fuzz
