// Sync points are places where a test can hold a thread while others continue. They show what
// happens if the operating system interrupts a thread at the worst moment.
//
// Every access to a Mutex or an Atomic and every wait on a CondVar (mutex.h) is a sync point, but
// only in code compiled with TINYKV_SYNC_POINTS, for the tests in graders/lsm/threads. Otherwise
// this file only renames std::mutex, std::condition_variable and std::atomic, and costs nothing.
#pragma once

#ifdef TINYKV_SYNC_POINTS
#include "common/base/thread_schedule.h"
#else

#include <atomic>
#include <condition_variable>
#include <mutex>

namespace tinykv {

using PlainMutex = std::mutex;
using PlainCondition = std::condition_variable;
template <typename T>
using Atomic = std::atomic<T>;

}  // namespace tinykv

#endif
