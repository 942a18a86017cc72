// ScriptedCluster is a Cluster whose answers a test decides. It records all calls. By default, each
// key has a region of its own.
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
  // Call is a request for a timestamp, or a request to the region of `key`.
  struct Call {
    std::string text = {};  // such as: timestamp; commit "a" at 30
    std::string key = {};
    TxnRequest request = {};
    uint64_t timestamp = 0;  // the result, or 0 for other requests
    size_t sent = 0;         // The calls and their answers are numbered in the order of time.
    size_t answered = 0;     // 0 if there is no answer yet
  };

  // Returns the answer to a request.
  using Answer = std::function<absl::StatusOr<TxnResponse>(const TxnRequest& request)>;

  // `executor` must outlive the cluster. Calls take a random number of its turns.
  ScriptedCluster(sim::SimExecutor& executor, Random random)
      : executor_(executor), random_(random) {}

  // By default, all requests succeed.
  void SetAnswer(Answer answer) { answer_ = std::move(answer); }
  // Makes each request wait for some time before it is answered.
  void SetDelay(std::function<Duration(const TxnRequest&)> delay) { delay_ = std::move(delay); }
  // Puts all keys into one region, or each into its own again.
  void SetOneRegion(bool is_one) { is_one_region_ = is_one; }
  // Makes all requests for timestamps fail, after `count` more have succeeded.
  void FailTimestampsAfter(int count) { timestamps_left_ = count; }

  const std::vector<Call>& calls() const { return calls_; }
  // Returns the texts of all calls.
  std::vector<std::string> Events() const;

  asio::awaitable<absl::StatusOr<uint64_t>> Timestamp() override;
  std::vector<Keys> GroupByRegion(Keys keys) override;

 protected:
  asio::awaitable<absl::StatusOr<TxnResponse>> Send(KeySpan keys, TxnRequest request) override;

 private:
  size_t Begin(Call call);
  asio::awaitable<void> TakeTime();

  sim::SimExecutor& executor_;
  Random random_;
  Answer answer_;
  std::function<Duration(const TxnRequest&)> delay_;
  bool is_one_region_ = false;
  int timestamps_left_ = -1;  // negative if they never fail
  uint64_t last_timestamp_ = 1'000'000;
  size_t now_ = 0;
  std::vector<Call> calls_;
};

// Returns an empty response of the right type, which means success.
TxnResponse Success(const TxnRequest& request);

}  // namespace tinykv::grading
