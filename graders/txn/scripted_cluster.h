// ScriptedCluster is a Cluster in which all requests succeed, after delays that a test decides. It
// records all calls. Each key has a region of its own.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "common/client/txn/cluster.h"
#include "graders/sim/sim_executor.h"

namespace tinykv::grading {

class ScriptedCluster final : public Cluster {
 public:
  // `executor` must outlive the cluster. Calls take a random number of its turns.
  ScriptedCluster(sim::SimExecutor& executor, Random random)
      : executor_(executor), random_(random) {}

  // Makes each request wait for some time before it is answered.
  void SetDelay(std::function<Duration(const TxnRequest&)> delay) { delay_ = std::move(delay); }

  // Returns a text for each call, such as: timestamp 20; commit "a" at 30.
  const std::vector<std::string>& Events() const { return events_; }

  asio::awaitable<absl::StatusOr<uint64_t>> Timestamp() override;
  std::vector<Keys> GroupByRegion(Keys keys) override;

 protected:
  asio::awaitable<absl::StatusOr<TxnResponse>> Send(KeySpan keys, TxnRequest request) override;

 private:
  asio::awaitable<void> TakeTime();

  sim::SimExecutor& executor_;
  Random random_;
  std::function<Duration(const TxnRequest&)> delay_;
  uint64_t last_timestamp_ = 1'000'000;
  std::vector<std::string> events_;
};

}  // namespace tinykv::grading
