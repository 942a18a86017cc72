// Turns let transactions of one client that need the same keys run one after the other.
//
// Only transactions that have failed because of a conflict wait for their turn. Otherwise, all of
// them would try again at the same time, and again only one would be committed.
//
// Thread-safety: safe.
#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <asio/awaitable.hpp>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/any_invocable.h"
#include "common/base/mutex.h"
#include "common/client/txn/cluster.h"
#include "common/client/txn/write_buffer.h"
#include "common/env/executor.h"

namespace tinykv {

class Turns {
 public:
  // Turn ends when it is destroyed.
  class Turn;

  // `executor` must outlive this object.
  explicit Turns(Executor& executor) : executor_(executor) {}
  // Destroys the waiting coroutines.
  ~Turns();

  Turns(const Turns&) = delete;
  Turns& operator=(const Turns&) = delete;

  // Waits until all earlier turns have ended that have a key of `keys`. REQUIRES: the caller has no
  // turn. Otherwise, two transactions could wait for each other.
  asio::awaitable<Turn> Wait(Keys keys);

  // Returns one of the keys for which a transaction has its turn or waits for it, if there is one.
  std::optional<std::string> FindTaken(const WriteBuffer& writes);

 private:
  // Entry is what a transaction adds to the queues of all its keys.
  struct Entry {
    Keys keys = {};
    size_t queues_with_others = 0;  // in which it is not the first
    absl::AnyInvocable<void(bool)> resume = nullptr;
  };
  using Queue = std::deque<std::shared_ptr<Entry>>;

  void End(const Entry& entry);

  Executor& executor_;
  Mutex mutex_;
  // A transaction has its turn if it is the first in all of its queues. There are no empty queues.
  absl::flat_hash_map<std::string, Queue> queues_ ABSL_GUARDED_BY(mutex_);
};

class Turns::Turn {
 public:
  Turn(Turns& turns, std::shared_ptr<const Entry> entry)
      : turns_(&turns), entry_(std::move(entry)) {}
  Turn(Turn&& other) noexcept = default;
  Turn& operator=(Turn&&) = delete;
  ~Turn() {
    if (entry_ != nullptr) turns_->End(*entry_);
  }

  // Returns the keys for which this is the turn.
  const Keys& keys() const { return entry_->keys; }

 private:
  Turns* turns_;
  std::shared_ptr<const Entry> entry_;  // null after a move
};

}  // namespace tinykv
