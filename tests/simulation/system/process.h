// Process is one run of a program on a simulated machine. The program is the code that users run,
// and does not know of the simulation. It gets its threads, its clock, its disk and its network
// from the usual functions, which this folder replaces when the test is linked:
//
//   system_calls.cc   those of common/env and common/server, and of the standard library
//   grpc_client.cc    the C functions of gRPC with which a client makes calls
//   grpc_server.cc    the ports of a server
//
// A crash is a real one: the threads never run again, and no destructor runs. So nothing of a
// process is ever freed, and each simulation needs a real process of its own.
//
// Thread-safety: none.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "common/env/executor.h"
#include "graders/sim/machine.h"
#include "tests/simulation/system/disk.h"
#include "tests/simulation/system/thread.h"
#include "tests/simulation/system/thread_pool.h"

namespace tinykv::simulation {

class Network;

class Process {
 public:
  struct Parts {
    sim::Machine& machine;
    Disk& disk;
    Network& network;
    // Before it locks a mutex, a thread loses its processor once in this many times. 0 means never.
    uint64_t locks_per_preemption = 0;
    std::chrono::milliseconds date_error = {};  // It is added to the date of the machine.
  };

  // REQUIRES: the machine is starting.
  Process(std::string name, const Parts& parts)
      : name_(std::move(name)),
        parts_(parts),
        grpc_threads_(MakeThreadPool(*this, {.threads = kGrpcThreads, .name = "grpc"})) {}

  // Returns the process of the running thread. REQUIRES: there is one.
  static Process& Current() { return Thread::Current()->process(); }

  const std::string& name() const { return name_; }
  sim::Machine& machine() const { return parts_.machine; }
  Clock& clock() { return clock_; }
  Disk& disk() const { return parts_.disk; }
  Network& network() const { return parts_.network; }
  uint64_t locks_per_preemption() const { return parts_.locks_per_preemption; }

  // Runs `task` as gRPC runs a callback.
  void CallBack(Task task) { grpc_threads_->Post(std::move(task)); }

  // Blocks the running thread until it has had the only processor for so many steps. Threads get it
  // in the order in which they ask.
  void Compute(int steps) {
    if (step_time == Duration(0)) return;
    AddWork(steps);
    // A switch of threads takes real time, so a thread keeps the processor for several steps.
    if (Thread::Current()->AddSteps(steps)) Thread::Sleep(busy_until_ - clock_.Now());
  }
  // Keeps the processor busy, but lets the caller go on.
  void AddWork(int steps) {
    busy_until_ = std::max(busy_until_, clock_.Now()) + steps * step_time;
    processor_time_ += steps * step_time;
  }
  Duration processor_time() const { return processor_time_; }

  // Makes the clock miss a pause of this length, as that of a virtual machine can. The date misses
  // it, too, until it is corrected a second later. REQUIRES: the pause ends now.
  void MissPause(Duration length) { clock_.Miss(length); }

  // Does what SIGTERM does.
  void SendStopSignal() {
    has_stop_signal_ = true;
    Thread::NotifyAll(this);
  }
  bool has_stop_signal() const { return has_stop_signal_; }

  // REQUIRES: the machine crashes.
  void End() {
    has_ended_ = true;
    is_ready = false;
  }
  bool has_ended() const { return has_ended_; }

  bool is_serving = false;                    // the answer of the server to gRPC's health checks
  bool is_ready = false;                      // its answer to /readyz
  bool lacks_address = false;                 // It can then open no port.
  bool lacks_descriptors = false;             // It then refuses new connections.
  int held_mutexes = 0;                       // by all threads together
  std::map<std::string, uint64_t> tasks_run;  // by the name of each executor
  // The executors with this name begin no task. The counter grows while a task waits for them.
  std::string stalled_executor;
  uint64_t stall_hits = 0;
  // The threads with this name often lose their processor, for up to `stall_max`.
  std::string slow_threads;
  Duration stall_max = {};
  // Locking a mutex is one step of the processor, and a callback of gRPC is several. If this time
  // is zero, the process has any number of infinitely fast processors.
  Duration step_time = {};
  // Until this time, all processes measure that their processor is fully used, but are not slower.
  static inline Duration seem_busy_until = {};

 private:
  class OwnClock final : public Clock {
   public:
    explicit OwnClock(const Parts& parts) : parts_(parts) {}

    Duration Now() const override { return parts_.machine.clock().Now() - missed_; }
    int64_t UnixMillis() const override {
      const Duration error = parts_.date_error - (Now() < corrected_at_ ? lag_ : Duration(0));
      return parts_.machine.clock().UnixMillis() + error / std::chrono::milliseconds(1);
    }

    void Miss(Duration length) {
      missed_ += length;
      lag_ = length;
      corrected_at_ = Now() + std::chrono::seconds(1);
    }

   private:
    const Parts& parts_;
    Duration missed_ = {};
    Duration lag_ = {};  // of the date, until corrected_at_
    Duration corrected_at_ = {};
  };

  static constexpr int kGrpcThreads = 4;

  const std::string name_;
  const Parts parts_;
  OwnClock clock_{parts_};
  Duration busy_until_ = {};
  Duration processor_time_ = {};
  bool has_stop_signal_ = false;
  bool has_ended_ = false;
  const std::unique_ptr<Executor> grpc_threads_;
};

}  // namespace tinykv::simulation
