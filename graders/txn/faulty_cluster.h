// FaultyCluster is the Cluster of one client, on FakeStores and in virtual time. Any fault of
// CallFault can hit any call. The cluster records all calls, and shows them to a ClientWatch.
//
// Thread-safety: none.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/client/txn/cluster.h"
#include "graders/sim/sim_clock.h"
#include "graders/sim/sim_executor.h"
#include "graders/txn/client_plan.h"
#include "graders/txn/client_watch.h"
#include "graders/txn/cluster_call.h"
#include "graders/txn/fake_stores.h"

namespace tinykv::grading {

enum class OtherState { kRolledBack, kExpired, kCommitted, kRunning };

class FaultyCluster final : public Cluster {
 public:
  // Regions begin and split at some of `keys`, which is not empty. The client is expected to make
  // about `calls` calls.
  FaultyCluster(const ClientPlan& plan, Keys keys, uint64_t calls);

  // Lets another client lock `keys`, which are free, and returns the start timestamp of its new
  // transaction. A running one expires after `life`. Only its primary tells its state.
  uint64_t AddOther(const Keys& keys, OtherState state, Duration life);
  // Returns a new timestamp without a call.
  uint64_t NewTimestamp();
  // Returns the time at which a lock of the transaction `start` expires.
  Duration ExpiryOf(uint64_t start, uint64_t ttl_ms) const;
  // Sets a function that is called whenever a request is about to change the stores.
  void SetArrivalHook(std::function<void()> hook) { arrival_hook_ = std::move(hook); }

  // Runs the client until `is_done` returns true, or until it has no more work. Returns a finding
  // if it breaks a promise of ClientWatch, or if it never stops.
  Result Run(const std::function<bool()>& is_done = nullptr);
  // Destroys all coroutines. Call this before the client is destroyed, which would wait for them.
  void Stop() { executor_.Clear(); }
  // Adds the last calls to a finding.
  Result Explained(Result finding) const;

  // Returns the number of the region that had `key` at the beginning.
  size_t FirstRegionOf(const std::string& key) const;
  size_t first_regions() const { return first_bounds_.size() + 1; }
  // Returns whether two keys are in the same region now.
  bool AreTogether(const std::string& one, const std::string& other) const;
  bool has_faults() const { return faults_left_ < kFaultsMax; }
  bool has_one_phase() const { return has_one_phase_; }
  const std::deque<ClusterCall>& calls() const { return calls_; }
  const TransactionOptions& options() const { return timing_.options; }
  Duration round_trip() const { return timing_.round_trip; }
  // Returns how much earlier or later than at the deadline a client may give up.
  Duration Tolerance() const { return 2 * options().backoff_max + 4 * round_trip(); }
  FakeStores& stores() { return stores_; }
  sim::SimClock& clock() { return clock_; }
  sim::SimExecutor& executor() { return executor_; }

  asio::awaitable<absl::StatusOr<uint64_t>> Timestamp() override;
  std::vector<Keys> GroupByRegion(Keys keys) override;

 protected:
  asio::awaitable<absl::StatusOr<TxnResponse>> Send(KeySpan keys, TxnRequest request) override;

 private:
  static constexpr int kFaultsMax = 12;

  // Locks a key for another client. The lock expires after `life`.
  void LockForOther(const std::string& key, uint64_t start, const std::string& primary,
                    Duration life);
  // Records a call, and draws its fault.
  ClusterCall& Begin(ClusterCall call);
  // Returns the time of a message of `call`. It is long if the call has the fault `slow`.
  Duration OneWay(const ClusterCall& call, CallFault slow);
  Duration LongDelay();
  absl::Status TemporaryError();
  // Lets the fault of a request happen as it arrives, and returns the result of the call.
  absl::StatusOr<TxnResponse> Arrive(ClusterCall& call, const KeySpan& span);
  absl::StatusOr<TxnResponse> Deliver(const ClusterCall& call, const KeySpan& span);

  const Timing timing_;
  const Keys keys_;
  Random random_;
  sim::SimClock clock_;
  sim::SimExecutor executor_;
  FakeStores stores_;
  ClientWatch watch_;
  Result misrouted_;
  const uint64_t origin_ms_;  // A timestamp has this time plus that of the clock.
  uint64_t last_timestamp_ = 0;
  const bool has_one_phase_;
  // A region begins at each of these keys. The client learns of a split when it hits one.
  std::set<std::string> first_bounds_;
  std::set<std::string> known_bounds_;
  std::set<std::string> bounds_;

  Random fault_random_;
  CallFaults hits_;
  std::vector<CallFault> kinds_;  // the faults of this run
  int faults_left_ = kFaultsMax;
  std::string down_key_;  // The region of this key is down until `down_until_`.
  Duration down_until_ = {};
  Duration down_call_time_ = {};  // Its calls fail after this time.

  std::function<void()> arrival_hook_;
  std::deque<ClusterCall> calls_;
};

}  // namespace tinykv::grading
