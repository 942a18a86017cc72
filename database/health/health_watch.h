// HealthWatch keeps a server that cannot serve from leading. Each store and each member of the
// scheduler has one.
//
// Once per second, it measures the server's health, and exchanges it with the other servers. Then
// it applies one rule, whatever the cause of a sickness is: if another server has been in a better
// state for some seconds (causes.h), it gets the leaderships that it can take. So nothing moves if
// all are equally sick. The rule needs no scheduler, because the scheduler may be the one that is
// sick.
//
// Thread-safety: safe.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "absl/functional/function_ref.h"
#include "common/config/server_config.h"
#include "common/server/rpc.h"
#include "common/server/server.h"
#include "database/health/neighbours.h"
#include "database/health/self_check.h"
#include "database/health/waits.h"

namespace tinykv::control {

class HealthWatch {
 public:
  // All references must outlive the watch. It calls the functions on its own thread.
  struct Parts {
    SelfCheck::Parts check;
    GrpcTransport& transport;
    Server& server;  // must answer no calls after the end of the watch
    const ServerConfig& config;
    bool is_scheduler = false;
    // Returns the other servers that this one should be able to reach.
    std::function<std::map<ServerId, Neighbours::Target>()> targets = {};
    // Adds the facts that only the owner knows.
    std::function<void(carepb::Health&)> complete = {};
    Neighbours::Listener listener = {};  // runs on any thread
  };

  // Begins to watch, and to answer the call GetHealth.
  explicit HealthWatch(Parts parts);
  // Ends the work with the store and the transport. The other methods then return old results.
  // REQUIRES: no call of GreetNewServers() runs or follows.
  void Close();

  // Returns the result of the last measurement.
  carepb::Health own() const;
  carepb::HealthReport Report() const;
  const Neighbours& neighbours() const { return neighbours_; }
  ActorWaits& actors() { return actors_; }
  // Returns false if at least half of the stores keep old versions for longer than this one, or if
  // it is too early to know.
  bool MayRaiseSafePoint() const;

  // Answers a call of Greet with `self` and the own health, unless `check` refuses the greeting.
  void AnswerGreeting(UnaryCall& call, carepb::Identity self,
                      absl::FunctionRef<absl::Status(const carepb::Identity&)> check);
  // Greets the servers that have never answered, without waiting for the next round.
  void GreetNewServers();
  // Notes that the server stops, and returns HandoverParts::ranks.
  std::map<StoreId, int> PrepareStop();

 private:
  // These methods run on the thread of the rounds.
  void Round(Executor& rounds);
  carepb::Health Measure(const HealthMap& heard);
  bool MissesHeartbeatsOf(const carepb::Health& other) const;
  void Greet(bool only_new);
  // Returns the ranks of the servers that have been fitter than this one for long enough.
  std::map<StoreId, int> FindSuccessors(const carepb::Health& health, const HealthMap& heard);

  void HandOver(const std::map<StoreId, int>& successors, const std::string& why);

  const Parts parts_;
  std::unique_ptr<SelfCheck> check_;
  Neighbours neighbours_;
  ActorWaits actors_;
  const std::shared_ptr<void> watched_snapshots_ =
      actors_.Add(kSnapshotActor, parts_.check.store.snapshot_actor());
  std::atomic<bool> is_stopping_ = false;
  std::atomic<bool> is_handing_over_ = false;
  mutable Mutex mutex_;
  carepb::Health own_ ABSL_GUARDED_BY(mutex_);

  // Only the thread of the rounds uses these.
  StoreWaits replicas_{parts_.check.store, parts_.transport, parts_.check.clock};
  Duration awake_since_ = parts_.check.clock.Now();
  Facts facts_ = {.now = awake_since_};
  std::map<StoreId, int> fitter_rounds_;  // in a row
  bool was_slow_ = false;

  // Each thread uses only those above it.
  std::unique_ptr<Executor> timers_ = MakeThreadExecutor({.name = "resign-timers"});
  std::unique_ptr<Executor> resigning_ = MakeThreadExecutor({.name = "resign"});
  std::unique_ptr<Executor> rounds_ = MakeThreadExecutor({.name = "health"});
};

}  // namespace tinykv::control
