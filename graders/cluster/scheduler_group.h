// SchedulerGroup runs the members of a scheduler on machines of a simulated world, and connects
// stores to them. Requests and answers take time, and get lost. They do not pass cut links. Some
// orders arrive so late that the scheduler has already repeated them, or has other plans.
//
// A client of its own asks for timestamps all the time. No timestamp may be below one that was
// known when the client asked.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include <asio/awaitable.hpp>

#include "absl/status/statusor.h"
#include "common/client/scheduler_client.h"
#include "graders/cluster/scheduler_process.h"
#include "graders/sim/world.h"
#include "graders/task/finding.h"

namespace tinykv::grading {

class SchedulerGroup {
 public:
  static constexpr uint64_t kClusterId = 7;  // of the cluster that is scheduled

  struct Options {
    uint64_t seed = 0;
    uint64_t members = 1;
    uint32_t loss_percent = 0;  // share of requests and of answers that get lost
    uint32_t late_percent = 0;  // share of orders that arrive up to 30 s late
    scheduler::SchedulerOptions core = {};
  };

  // Adds the members to `world`, which must outlive the group. The world must run no events after
  // the group is destroyed.
  SchedulerGroup(sim::World& world, const Options& options);

  // Starts all members. REQUIRES: they are down.
  void Start();

  // Returns a client for the process on the machine `store`. The client runs on `executor`.
  std::unique_ptr<SchedulerClient> Connect(uint64_t store, Executor& executor);

  // Asks the leader to move the peers of a region to random stores. Does nothing without a leader.
  void Scatter(uint64_t region);

  // Returns the machine of the member that leads, or 0.
  uint64_t FindLeader();
  const absl::Status& prepare_error() const { return prepare_error_; }
  // Returns what is wrong with the timestamps, or nothing.
  const Result& finding() const { return finding_; }

  // Reply has the bytes of a response, as on a real network.
  using Reply = absl::StatusOr<std::string>;
  using Handler = std::function<asio::awaitable<Reply>(scheduler::Scheduler&)>;
  // Passes a request of `store` to a member. `answer` is called later, or never.
  void Ask(uint64_t store, uint64_t member, const Handler& handler,
           const std::function<void(const Reply&)>& answer);

  // Gives a policy for merges to each member that starts from now on.
  void SetMergePolicy(scheduler::MergePolicy policy) {
    options_.core.merge_policy = std::move(policy);
  }

 private:
  class Client;

  // Returns null while the member does not work.
  SchedulerProcess* Working(uint64_t member);
  // Runs `arrive` after some time, unless the message gets lost.
  void Send(uint64_t from, uint64_t to, const std::function<void()>& arrive);

  void AskForTimestamps();
  asio::awaitable<void> TakeTimestamps(SchedulerProcess& member, uint64_t known);

  sim::World& world_;
  Options options_;
  Random random_;
  std::map<uint64_t, SchedulerProcess*> members_;  // by machine
  absl::Status prepare_error_;
  Result finding_;
  uint64_t highest_timestamp_ = 0;
};

}  // namespace tinykv::grading
