#include "common/client/txn/turns.h"

#include <algorithm>
#include <cstddef>
#include <list>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/any_invocable.h"
#include "common/base/mutex.h"
#include "common/env/coroutine.h"

namespace tinykv {

// Entry is what a transaction adds to the queues of all its keys.
struct Turns::Entry {
  std::shared_ptr<Queues> queues;  // A timer may use them after the end of Turns.
  Keys keys = {};
  Keys read = {};
  size_t queues_with_others = 0;  // in which it still waits
  absl::AnyInvocable<void(bool)> resume = nullptr;
};

struct Turns::Queues {
  struct Place {
    std::shared_ptr<Entry> entry;
    bool only_reads = false;
    bool has_come = false;
  };
  using Queue = std::list<Place>;
  using Ready = std::vector<absl::AnyInvocable<void(bool)>>;

  explicit Queues(Executor& executor_used) : executor(executor_used) {}

  static void Admit(Place& place, Ready& ready) {
    if (std::exchange(place.has_come, true) || --place.entry->queues_with_others > 0) return;
    ready.push_back(std::move(place.entry->resume));
  }

  // Gives the key to the first transaction, and to the readers that directly follow a reader.
  static void Advance(Queue& queue, Ready& ready) {
    for (Place& place : queue) {
      if (&place != &queue.front() && !(place.only_reads && queue.front().only_reads)) return;
      Admit(place, ready);
    }
  }

  // Returns the function that resumes `entry`, if it need not wait.
  Ready Join(const std::shared_ptr<Entry>& entry) {
    Ready ready;
    MutexLock lock(mutex);
    for (const Keys* keys : {&entry->keys, &entry->read}) {
      for (const std::string& key : *keys) {
        Queue& queue = by_key[key];
        queue.push_back({.entry = entry, .only_reads = keys == &entry->read});
        Advance(queue, ready);
      }
    }
    return ready;
  }

  // Removes `entry` from those queues of `keys` that still have it.
  void Leave(const Entry& entry, const Keys& keys) {
    const auto is_own = [&entry](const Place& place) { return place.entry.get() == &entry; };
    Ready ready;
    {
      MutexLock lock(mutex);
      for (const std::string& key : keys) {
        const auto queue = by_key.find(key);
        if (queue == by_key.end()) continue;
        const auto own = std::ranges::find_if(queue->second, is_own);
        if (own == queue->second.end()) continue;
        Admit(*own, ready);  // A reader may leave before it has come to the front.
        queue->second.erase(own);
        Advance(queue->second, ready);
        if (queue->second.empty()) by_key.erase(queue);
      }
    }
    for (auto& resume : ready) {
      executor.Post([resume = std::move(resume)]() mutable { resume(true); });
    }
  }

  Executor& executor;
  Mutex mutex;
  absl::flat_hash_map<std::string, Queue> by_key ABSL_GUARDED_BY(mutex);  // None is empty.
};

Turns::Turns(Executor& executor) : queues_(std::make_shared<Queues>(executor)) {}

Turns::~Turns() {
  absl::flat_hash_map<std::string, Queues::Queue> by_key;
  {
    MutexLock lock(queues_->mutex);
    by_key.swap(queues_->by_key);
  }
  for (auto& [key, queue] : by_key) {
    for (const Queues::Place& place : queue) place.entry->resume = nullptr;
  }
}

asio::awaitable<Turns::Turn> Turns::Wait(Keys keys, Keys read) {
  const auto entry = std::make_shared<Entry>(queues_, std::move(keys), std::move(read));
  entry->queues_with_others = entry->keys.size() + entry->read.size();
  if (entry->queues_with_others == 0) co_return Turn(entry);
  if (!entry->read.empty()) {
    queues_->executor.PostAfter(kReadingTime, [weak = std::weak_ptr<Entry>(entry)] {
      if (const auto slow = weak.lock()) slow->queues->Leave(*slow, slow->read);
    });
  }
  co_await AwaitCallback<bool>([&](auto done) {
    entry->resume = std::move(done);
    // After Join(), another thread may resume the coroutine, and destroy its variables.
    const std::shared_ptr<Entry> kept = entry;
    for (auto& resume : kept->queues->Join(kept)) resume(true);
  });
  co_return Turn(entry);
}

std::optional<std::string> Turns::FindTaken(const WriteBuffer& writes) {
  MutexLock lock(queues_->mutex);
  if (queues_->by_key.empty()) return std::nullopt;
  for (const auto& [key, write] : writes) {
    if (queues_->by_key.contains(key)) return key;
  }
  return std::nullopt;
}

Turns::Turn::~Turn() {
  if (entry_ == nullptr) return;
  entry_->queues->Leave(*entry_, entry_->keys);
  if (!entry_->read.empty()) entry_->queues->Leave(*entry_, entry_->read);
}

const Keys& Turns::Turn::keys() const { return entry_->keys; }

}  // namespace tinykv
