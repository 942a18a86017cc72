#include "common/client/txn/background.h"

#include <memory>
#include <utility>

#include "common/env/coroutine.h"

namespace tinykv {

Background::Running::Running(Background& owner) : owner_(owner) {
  MutexLock lock(owner_.mutex_);
  ++owner_.running_;
}

Background::Running::~Running() {
  MutexLock lock(owner_.mutex_);
  --owner_.running_;
  owner_.ended_.NotifyAll();
}

Background::~Background() {
  while (running() > 0) {
    if (executor_.RunOne()) continue;
    MutexLock lock(mutex_);
    if (running_ > 0) ended_.Wait(mutex_);
  }
}

void Background::Start(asio::awaitable<absl::Status> coroutine) {
  // A coroutine may also be destroyed before its end.
  StartCoroutine(AsioExecutor(executor_), std::move(coroutine),
                 [running = std::make_unique<Running>(*this)](std::exception_ptr, absl::Status) {});
}

}  // namespace tinykv
