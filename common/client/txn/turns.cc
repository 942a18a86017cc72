#include "common/client/txn/turns.h"

#include <vector>

#include "common/env/coroutine.h"

namespace tinykv {

Turns::~Turns() {
  absl::flat_hash_map<std::string, Queue> queues;
  {
    MutexLock lock(mutex_);
    queues.swap(queues_);
  }
  for (auto& [key, queue] : queues) {
    for (const std::shared_ptr<Entry>& entry : queue) entry->resume = nullptr;
  }
}

asio::awaitable<Turns::Turn> Turns::Wait(Keys keys) {
  const auto entry = std::make_shared<Entry>(Entry{.keys = std::move(keys)});
  co_await AwaitCallback<bool>([&](auto done) {
    {
      MutexLock lock(mutex_);
      for (const std::string& key : entry->keys) {
        Queue& queue = queues_[key];
        if (!queue.empty()) ++entry->queues_with_others;
        queue.push_back(entry);
      }
      if (entry->queues_with_others > 0) {
        entry->resume = std::move(done);
        return;
      }
    }
    done(true);
  });
  co_return Turn(*this, entry);
}

std::optional<std::string> Turns::FindTaken(const WriteBuffer& writes) {
  MutexLock lock(mutex_);
  if (queues_.empty()) return std::nullopt;
  for (const auto& [key, write] : writes) {
    if (queues_.contains(key)) return key;
  }
  return std::nullopt;
}

void Turns::End(const Entry& entry) {
  std::vector<std::shared_ptr<Entry>> next;
  {
    MutexLock lock(mutex_);
    for (const std::string& key : entry.keys) {
      const auto queue = queues_.find(key);
      if (queue == queues_.end()) return;  // The destructor is running.
      queue->second.pop_front();
      if (queue->second.empty()) {
        queues_.erase(queue);
      } else if (--queue->second.front()->queues_with_others == 0) {
        next.push_back(queue->second.front());
      }
    }
  }
  for (const std::shared_ptr<Entry>& first : next) {
    executor_.Post([resume = std::move(first->resume)]() mutable { resume(true); });
  }
}

}  // namespace tinykv
