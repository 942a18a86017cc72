#include "graders/track-engine/turns.h"

#include <pthread.h>

#include <cerrno>
#include <thread>

namespace tinykv::lsm::track {
namespace {

// A turn has at most 2^this points. Some turns end within an operation, and others span several.
constexpr uint64_t kTurnBitsMax = 10;

thread_local Turns* turns_of_thread = nullptr;

template <typename Lock>
int LockInTurns(int (*try_lock)(Lock*), Lock* lock) {
  int error = try_lock(lock);
  for (; error == EBUSY && turns_of_thread != nullptr; error = try_lock(lock)) {
    turns_of_thread->WaitForLock();
  }
  return error;
}

}  // namespace

Turns::Turns(uint64_t seed) : random_(seed) {
  for (sem_t& semaphore : may_run_) sem_init(&semaphore, /*pshared=*/0, /*value=*/0);
}

Turns::~Turns() {
  for (sem_t& semaphore : may_run_) sem_destroy(&semaphore);
}

void Turns::Run(const std::function<void()>& first, const std::function<void()>& second) {
  // The calling thread runs one of them, because the report of a hang shows only its stack.
  std::thread other([&] { RunThread(1, second); });
  sem_post(may_run_.data());
  RunThread(0, first);
  other.join();
}

void Turns::PassPoint() {
  if (--points_left_ == 0) Switch();
}

void Turns::WaitForLock() {
  has_waited_for_lock_ = true;
  Switch();
}

void Turns::RunThread(size_t number, const std::function<void()>& body) {
  WaitForTurn(number);
  turns_of_thread = this;
  body();
  turns_of_thread = nullptr;
  one_has_ended_ = true;
  sem_post(&may_run_[1 - number]);
}

void Turns::Switch() {
  points_left_ = random_.Between(1, uint64_t{1} << random_.Between(1, kTurnBitsMax));
  if (one_has_ended_) return;
  const size_t own = running_;
  sem_post(&may_run_[1 - own]);
  WaitForTurn(own);
}

void Turns::WaitForTurn(size_t number) {
  while (sem_wait(&may_run_[number]) != 0) {  // A signal has interrupted it.
  }
  running_ = number;
}

// The compiler and the linker choose these names.
// NOLINTBEGIN(bugprone-reserved-identifier,readability-identifier-naming)
extern "C" {

void __cyg_profile_func_enter(void* /*function*/, void* /*caller*/) {
  if (turns_of_thread != nullptr) turns_of_thread->PassPoint();
}

void __cyg_profile_func_exit(void* function, void* caller) {
  __cyg_profile_func_enter(function, caller);
}

// A thread that blocked in one of these functions would never end its turn.
int __wrap_pthread_mutex_lock(pthread_mutex_t* mutex) {
  return LockInTurns(pthread_mutex_trylock, mutex);
}

int __wrap_pthread_rwlock_rdlock(pthread_rwlock_t* lock) {
  return LockInTurns(pthread_rwlock_tryrdlock, lock);
}

int __wrap_pthread_rwlock_wrlock(pthread_rwlock_t* lock) {
  return LockInTurns(pthread_rwlock_trywrlock, lock);
}
}
// NOLINTEND(bugprone-reserved-identifier,readability-identifier-naming)

}  // namespace tinykv::lsm::track
