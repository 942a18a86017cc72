// SchedulerProcess runs one member of the scheduler as a process of a simulated world.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "common/base/strings.h"
#include "graders/cluster/store_process.h"
#include "stage3-multiraft/scheduler/service/scheduler.h"

namespace tinykv::grading {

// JumpingClock is the clock of a scheduler. Its date jumps, and its machine is sometimes paused
// while a task asks for the time, until EndPauses() is called.
//
// Thread-safety: none.
class JumpingClock final : public Clock {
 public:
  // `jump_ms` is the current difference from the right date. It must outlive the clock.
  JumpingClock(sim::Machine& machine, Duration wait_max, const int64_t& jump_ms)
      : machine_(machine),
        clock_(machine, wait_max, HandlerClock::Scope::kMachine),
        jump_ms_(jump_ms) {}

  void EndPauses() { has_pauses_ = false; }

  Duration Now() const override { return has_pauses_ ? clock_.Now() : machine_.clock().Now(); }
  int64_t UnixMillis() const override { return clock_.UnixMillis() + jump_ms_; }

 private:
  sim::Machine& machine_;
  const HandlerClock clock_;
  const int64_t& jump_ms_;
  bool has_pauses_ = true;
};

class SchedulerProcess final : public sim::Process {
 public:
  SchedulerProcess(sim::Machine& machine, const StoreSetup& setup, const int64_t& jump_ms,
                   const scheduler::SchedulerOptions& core = {})
      : machine_(machine),
        actor_(machine.NewExecutor()),
        clock_(machine, setup.handler_wait, jump_ms),
        group_(machine, setup) {
    if (!group_.error().ok()) return;
    scheduler::Scheduler::Options options = {.cluster_id = 7,
                                             .self = machine.id(),
                                             .addresses = [] { return Addresses(); },
                                             .core = core};
    scheduler_.emplace(std::move(options),
                       scheduler::Scheduler::Environment{.storage = group_.storage(),
                                                         .views = group_.store().views(),
                                                         .clock = clock_,
                                                         .actor = actor_});
    scheduler_->Start();
  }
  // The waiting requests have snapshots of the engine, so drop them before the engine is destroyed.
  ~SchedulerProcess() override { machine_.DropTasks(actor_); }

  void EndPauses() { clock_.EndPauses(); }

  StoreProcess& group() { return group_; }
  Executor& actor() { return actor_; }
  // REQUIRES: group().error() is OK.
  scheduler::Scheduler& scheduler() { return *scheduler_; }

 private:
  static std::map<StoreId, std::string> Addresses() {
    return {{1, "one:2379"}, {2, "two:2379"}, {3, "three:2379"}};
  }

  sim::Machine& machine_;
  Executor& actor_;
  JumpingClock clock_;
  StoreProcess group_;
  std::optional<scheduler::Scheduler> scheduler_;
};

}  // namespace tinykv::grading
