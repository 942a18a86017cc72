// WriteGate keeps other writes away from a key while a command reads and then writes it.
//
// Plain writes share their keys, so they never wait for each other. A command that reads first has
// its keys alone. Requests that have to wait get their turn in the order of their arrival. The gate
// knows keys only by a short hash, so different keys sometimes wait for each other.
//
// Thread-safety: safe.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <list>
#include <string_view>

#include <asio/awaitable.hpp>

#include "absl/container/inlined_vector.h"
#include "common/base/mutex.h"
#include "common/env/executor.h"

namespace tinykv {

class WriteGate {
 public:
  enum class Mode { kShared, kExclusive };
  class Pass;

  // Requests that had to wait continue on `executor`, which must outlive the gate.
  explicit WriteGate(Executor& executor) : executor_(executor) {}

 private:
  static constexpr size_t kSlots = 1024;

  // Slot is the state of all keys with the same hash.
  struct Slot {
    int holders = 0;
    int waiting = 0;
    Mode mode = Mode::kShared;  // of the holders
  };

  bool Enter(Pass& pass);
  void Leave(Pass& pass);
  bool Fits(const Pass& pass) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Admit(Pass& pass) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void AdmitWaiting() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  Executor& executor_;
  Mutex mutex_;
  std::array<Slot, kSlots> slots_ ABSL_GUARDED_BY(mutex_);
  std::list<Pass*> waiting_ ABSL_GUARDED_BY(mutex_);  // the oldest first
};

// Pass holds the keys of one request until it is destroyed:
//
//   WriteGate::Pass pass(gate, WriteGate::Mode::kShared);
//   pass.Add(key);
//   if (!pass.Enter()) co_await pass.Wait();
//
// Thread-safety: none.
class WriteGate::Pass {
 public:
  Pass(WriteGate& gate, Mode mode) : gate_(gate), mode_(mode) {}
  ~Pass() { gate_.Leave(*this); }

  Pass(const Pass&) = delete;
  Pass& operator=(const Pass&) = delete;

  // REQUIRES: Enter() was not called yet.
  void Add(std::string_view key);
  // Returns whether the pass holds its keys already. REQUIRES: the caller calls this exactly once.
  bool Enter() { return gate_.Enter(*this); }
  asio::awaitable<void> Wait();

 private:
  friend WriteGate;

  WriteGate& gate_;
  const Mode mode_;
  absl::InlinedVector<uint16_t, 8> slots_;
  // The mutex of the gate guards these two members.
  bool is_admitted_ = false;
  Task resume_ = nullptr;
};

}  // namespace tinykv
