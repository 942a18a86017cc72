#include "stage4-txn/txn/latches.h"

#include <algorithm>
#include <variant>

#include "common/base/status.h"
#include "common/env/coroutine.h"
#include "common/storage/region_error.h"

namespace tinykv::txn {

Latches::~Latches() {
  std::vector<Resume> waiting;  // is destroyed after the lock is released
  MutexLock lock(mutex_);
  for (auto& [key, queue] : queues_) {
    for (const auto& command : queue) waiting.push_back(std::move(command->resume));
  }
}

asio::awaitable<absl::StatusOr<Latches::Held>> Latches::Acquire(std::vector<std::string> keys) {
  std::sort(keys.begin(), keys.end());
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  const auto command = std::make_shared<Command>(Command{.keys = std::move(keys)});
  TKV_CO_ASSIGN_OR_RETURN(const bool holds_all, Join(command));
  if (!holds_all) {
    co_await AwaitCallback<std::monostate>(
        [&](auto done) { Wait(*command, [done = std::move(done)]() mutable { done({}); }); });
  }
  co_return Held(*this, command);
}

asio::awaitable<absl::Status> Latches::WaitForAll() {
  std::vector<std::string> keys;
  {
    MutexLock lock(mutex_);
    for (const auto& [key, queue] : queues_) keys.push_back(key);
  }
  co_return (co_await Acquire(std::move(keys))).status();
}

absl::StatusOr<bool> Latches::Join(const std::shared_ptr<Command>& command) {
  MutexLock lock(mutex_);
  for (const std::string& key : command->keys) {
    const auto queue = queues_.find(key);
    if (queue != queues_.end() && queue->second.size() > kWaitingMax) {
      return ServerIsBusy(Concat(kWaitingMax, " commands wait for key ", Quote(key)));
    }
  }
  for (const std::string& key : command->keys) {
    auto& queue = queues_[key];
    if (!queue.empty()) ++command->keys_missing;
    queue.push_back(command);
  }
  return command->keys_missing == 0;
}

void Latches::Wait(Command& command, Resume resume) {
  {
    MutexLock lock(mutex_);
    if (command.keys_missing > 0) {
      command.resume = std::move(resume);
      return;
    }
  }
  resume();
}

void Latches::Release(const Command& command) {
  std::vector<Resume> ready;
  {
    MutexLock lock(mutex_);
    for (const std::string& key : command.keys) {
      const auto queue = queues_.find(key);
      queue->second.pop_front();
      if (queue->second.empty()) {
        queues_.erase(queue);
        continue;
      }
      Command& next = *queue->second.front();
      if (--next.keys_missing == 0 && next.resume) ready.push_back(std::move(next.resume));
    }
  }
  // This thread may have other work to do, such as answering the command that has just ended.
  for (Resume& resume : ready) executor_.Post(std::move(resume));
}

}  // namespace tinykv::txn
