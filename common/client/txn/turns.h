// Turns let transactions of one client that need the same keys run one after the other.
//
// Transactions that have failed because of a conflict wait for their turn. Otherwise, all of them
// would try again at the same time, and again only one would be committed. Those that only read a
// key have their turns together.
//
// Turns only save attempts. The stores check every commit, so no guarantee of isolation
// depends on a turn.
//
// Thread-safety: safe.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <asio/awaitable.hpp>

#include "common/client/txn/cluster.h"
#include "common/client/txn/write_buffer.h"
#include "common/env/executor.h"

namespace tinykv {

class Turns {
 public:
  // After this time, a transaction leaves the queues of the keys that it only reads. So a slow
  // reader stops no writer.
  static constexpr Duration kReadingTime = std::chrono::milliseconds(500);

  // Turn ends when it is destroyed.
  class Turn;

  // `executor` must outlive this object.
  explicit Turns(Executor& executor);
  // Destroys the waiting coroutines.
  ~Turns();

  Turns(const Turns&) = delete;
  Turns& operator=(const Turns&) = delete;

  // Waits until all earlier turns have ended that have a key of `keys`, or write a key of `read`.
  // REQUIRES: all keys differ, and the caller has no turn. Otherwise, it could wait for ever.
  asio::awaitable<Turn> Wait(Keys keys, Keys read = {});

  // Returns one of the keys for which a transaction has its turn or waits for it, if there is one.
  std::optional<std::string> FindTaken(const WriteBuffer& writes);

 private:
  struct Entry;
  struct Queues;

  const std::shared_ptr<Queues> queues_;
};

class Turns::Turn {
 public:
  explicit Turn(std::shared_ptr<const Entry> entry) : entry_(std::move(entry)) {}
  Turn(Turn&& other) noexcept = default;
  Turn& operator=(Turn&&) = delete;
  ~Turn();

  // Returns the keys that the transaction writes.
  const Keys& keys() const;

 private:
  std::shared_ptr<const Entry> entry_;  // null after a move
};

}  // namespace tinykv
