// This file replaces the functions with which a program reaches its machine. Ours are marked
// TKV_REPLACEABLE. Those of shared libraries are replaced by a definition here, or by the linker's
// option --wrap.
#include <linux/futex.h>
#include <pthread.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <cstdarg>
#include <filesystem>
#include <future>
#include <random>

#include "common/base/check.h"
#include "common/base/log.h"
#include "common/server/connection_watch.h"
#include "common/server/descriptor_limit.h"
#include "common/server/process_output.h"
#include "common/server/process_usage.h"
#include "common/server/server_main.h"
#include "tests/simulation/system/process.h"

using tinykv::Duration;
using tinykv::simulation::Process;
using tinykv::simulation::Thread;

namespace tinykv {

Clock& SystemClock() { return Process::Current().clock(); }

std::unique_ptr<Executor> MakeThreadExecutor(const ThreadExecutorOptions& options) {
  return simulation::MakeThreadPool(Process::Current(), options);
}

FileSystem& PosixFileSystem() { return Process::Current().disk(); }

absl::StatusOr<uint64_t> FreeBytes(const std::string& /*directory*/) {
  return Process::Current().disk().space().available;
}

DescriptorUse ReadDescriptorUse() {
  constexpr uint64_t kLimit = 1000;
  return {.used = Process::Current().lacks_descriptors ? kLimit : 0, .limit = kLimit};
}

load::ProcessUsage load::ReadProcessUsage() {
  Process& process = Process::Current();
  const Duration seeming = std::min(process.clock().Now(), Process::seem_busy_until);
  return {.processor_time = process.processor_time() + seeming, .processors = 1};
}

bool WaitForStopSignal(Duration timeout) {
  const Process& process = Process::Current();
  if (!process.has_stop_signal()) Thread::Wait(&process, timeout);
  return process.has_stop_signal();
}

// A simulated process has no signal handlers, no standard output and no sockets.
void PrepareProcess() {}
void PrintLine(const std::string& /*text*/) {}
void PrintErrorLine(const std::string& text) { log::Warning("ends", {{"reason", text}}); }
void FlushOutput() {}
void ConnectionWatch::Start() {}
absl::Status StatusServer::Start(const std::string& /*listen*/) { return absl::OkStatus(); }
void StatusServer::SetReady(bool is_ready) { Process::Current().is_ready = is_ready; }

}  // namespace tinykv

// NOLINTBEGIN(readability-identifier-naming): the libraries and the linker choose these names.

// The C library.

extern "C" {

int chmod(const char* /*path*/, mode_t /*mode*/) noexcept { return 0; }

int __real_pthread_mutex_lock(pthread_mutex_t* mutex);
int __real_pthread_mutex_unlock(pthread_mutex_t* mutex);

int __wrap_pthread_mutex_lock(pthread_mutex_t* mutex) {
  constexpr Duration kPreemptionMax = std::chrono::milliseconds(2);
  constexpr uint64_t kLocksPerStall = 12;
  if (Thread::Current() == nullptr) return __real_pthread_mutex_lock(mutex);
  Process& process = Process::Current();
  const uint64_t period = process.locks_per_preemption();
  tinykv::Random& random = process.machine().random();
  if (period != 0 && random.OneIn(period)) {
    Thread::Sleep(Duration(random.Uniform(kPreemptionMax.count())));
  }
  if (!process.slow_threads.empty() && process.slow_threads == Thread::Current()->name() &&
      random.OneIn(kLocksPerStall)) {
    Thread::Sleep(Duration(random.Uniform(process.stall_max.count())));
  }
  process.Compute(1);
  while (pthread_mutex_trylock(mutex) != 0) Thread::Wait(mutex);
  ++process.held_mutexes;
  return 0;
}

int __wrap_pthread_mutex_unlock(pthread_mutex_t* mutex) {
  if (Thread::Current() != nullptr) {
    --Process::Current().held_mutexes;
    Thread::NotifyOne(mutex);
  }
  return __real_pthread_mutex_unlock(mutex);
}

// Our code makes only one system call in this way: std::counting_semaphore uses a futex.
long __wrap_syscall(long number, ...) {
  TKV_CHECK(number == SYS_futex);
  va_list arguments;
  va_start(arguments, number);
  const int* const address = va_arg(arguments, const int*);
  const int operation = va_arg(arguments, int) & FUTEX_CMD_MASK;
  const int expected = va_arg(arguments, int);
  const timespec* const end =
      operation == FUTEX_WAIT_BITSET ? va_arg(arguments, timespec*) : nullptr;
  va_end(arguments);
  if (operation == FUTEX_WAKE) {
    Thread::NotifyAll(address);
    return 0;
  }
  const Duration timeout = end == nullptr
                               ? Thread::kForever
                               : std::chrono::seconds(end->tv_sec) + Duration(end->tv_nsec) -
                                     tinykv::SystemClock().Now();
  if (*address != expected || Thread::Wait(address, timeout)) return 0;
  errno = ETIMEDOUT;
  return -1;
}

}  // extern "C"

// The standard library. Shared libraries get these functions, too, and may use some on real
// threads.

std::chrono::steady_clock::time_point std::chrono::steady_clock::now() noexcept {
  if (Thread::Current() != nullptr) return time_point(tinykv::SystemClock().Now());
  timespec time = {};
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time_point(seconds(time.tv_sec) + nanoseconds(time.tv_nsec));
}

std::random_device::result_type std::random_device::_M_getval() {
  result_type value = 0;
  if (Thread::Current() != nullptr) return Process::Current().machine().random().Next();
  TKV_CHECK(getrandom(&value, sizeof(value), 0) == sizeof(value));
  return value;
}

std::filesystem::space_info std::filesystem::space(const path& /*path*/,
                                                   error_code& error) noexcept {
  error.clear();
  return Process::Current().disk().space();
}

void std::condition_variable::wait(unique_lock<mutex>& lock) {
  if (Thread::Current() == nullptr) return _M_cond.wait(*lock.mutex());
  lock.unlock();
  Thread::Wait(this);
  lock.lock();
}

void std::condition_variable::notify_one() noexcept {
  Thread::Current() == nullptr ? _M_cond.notify_one() : static_cast<void>(Thread::NotifyOne(this));
}

void std::condition_variable::notify_all() noexcept {
  Thread::Current() == nullptr ? _M_cond.notify_all() : Thread::NotifyAll(this);
}

// std::future waits with the next three functions.

bool std::__atomic_futex_unsigned_base::_M_futex_wait_until_steady(unsigned* address,
                                                                   unsigned expected,
                                                                   bool has_timeout,
                                                                   chrono::seconds end,
                                                                   chrono::nanoseconds end_rest) {
  const Duration timeout =
      has_timeout ? end + end_rest - tinykv::SystemClock().Now() : Thread::kForever;
  return *address != expected || Thread::Wait(address, timeout);
}

bool std::__atomic_futex_unsigned_base::_M_futex_wait_until(unsigned* address, unsigned expected,
                                                            bool has_timeout,
                                                            chrono::seconds /*end*/,
                                                            chrono::nanoseconds /*end_rest*/) {
  TKV_CHECK(!has_timeout && "no wait ends at a date");
  return *address != expected || Thread::Wait(address);
}

void std::__atomic_futex_unsigned_base::_M_futex_notify_all(unsigned* address) {
  Thread::NotifyAll(address);
}

// NOLINTEND(readability-identifier-naming)
