// PlainMutex, PlainCondition and Atomic are like std::mutex and so on, but each access to them is a
// sync point (sync_point.h): a test decides there, through ThreadSchedule, which thread runs next.
#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>

#include "common/base/check.h"

namespace tinykv {

// ThreadSchedule decides which thread continues at a sync point. Only one of its threads runs at a
// time. It is implemented in graders/lsm/threads/seeded_schedule.h.
//
// Thread-safety: safe.
class ThreadSchedule {
 public:
  virtual ~ThreadSchedule() = default;

  // Returns at once, or lets other threads run first.
  virtual void Pass() = 0;
  // Holds the calling thread until another one calls Wake() with the same object. May also return
  // earlier.
  virtual void Sleep(const void* object) = 0;
  // Wakes one of the threads that sleep on `object`, or all of them.
  virtual void Wake(const void* object, bool all) = 0;

  // Returns the schedule of the calling thread, or null if no test controls this thread.
  static ThreadSchedule*& Current() {
    static thread_local ThreadSchedule* current = nullptr;
    return current;
  }
};

inline void PassSyncPoint() {
  if (ThreadSchedule* schedule = ThreadSchedule::Current()) schedule->Pass();
}

// PlainMutex is a mutex with sync points before it is locked and after it is unlocked.
//
// Thread-safety: safe.
class PlainMutex {
 public:
  void lock() {
    PassSyncPoint();
    while (!mutex_.try_lock()) Schedule().Sleep(this);
  }
  void unlock() {
    Release();
    PassSyncPoint();
  }

  // Unlocks without a sync point. Others may then delete this object, so use only its address.
  void Release() {
    mutex_.unlock();
    if (ThreadSchedule* schedule = ThreadSchedule::Current()) schedule->Wake(this, /*all=*/true);
  }

  static ThreadSchedule& Schedule() {
    ThreadSchedule* schedule = ThreadSchedule::Current();
    TKV_CHECK(schedule != nullptr && "a thread without a schedule must not wait");
    return *schedule;
  }

 private:
  std::mutex mutex_;
};

// PlainCondition is a condition variable for PlainMutex. If it is notified after its destruction, a
// check fails.
//
// Thread-safety: safe.
class PlainCondition {
 public:
  PlainCondition() = default;
  ~PlainCondition() { alive_ = 0; }

  PlainCondition(const PlainCondition&) = delete;
  PlainCondition& operator=(const PlainCondition&) = delete;

  void wait(std::unique_lock<PlainMutex>& lock) {
    // Release() has no sync point, so no other thread can notify before this one sleeps.
    lock.mutex()->Release();
    PlainMutex::Schedule().Sleep(this);
    lock.mutex()->lock();
  }
  void notify_one() { Notify(/*all=*/false); }
  void notify_all() { Notify(/*all=*/true); }

 private:
  static constexpr uint64_t kAlive = 0xa11e0fa11ca11ed0;

  void Notify(bool all) {
    TKV_CHECK(alive_ == kAlive && "a condition variable is used only while it exists");
    if (ThreadSchedule* schedule = ThreadSchedule::Current()) schedule->Wake(this, all);
  }

  volatile uint64_t alive_ = kAlive;  // volatile, or the compiler may drop the destructor's write
};

// Atomic is a std::atomic with a sync point before each access.
//
// Thread-safety: safe.
template <typename T>
class Atomic {
 public:
  Atomic(T value) : value_(value) {}  // NOLINT(google-explicit-constructor): as in std::atomic

  T load(std::memory_order order = std::memory_order_seq_cst) const {
    PassSyncPoint();
    return value_.load(order);
  }
  void store(T value, std::memory_order order = std::memory_order_seq_cst) {
    PassSyncPoint();
    value_.store(value, order);
  }

 private:
  std::atomic<T> value_;
};

}  // namespace tinykv
