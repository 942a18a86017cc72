// ClientLocksTest runs the client library against the handlers of one store, in simulated time.
#pragma once

#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "common/client/txn/blocking.h"
#include "common/client/txn/database.h"
#include "common/server/error_response.h"
#include "common/storage/region_error.h"
#include "database/txn/large_data/direct_scan.h"
#include "database/txn/locks/pessimistic_locks.h"
#include "database/txn/serializable/serializable_calls.h"
#include "graders/sim/model_storage.h"
#include "graders/txn/sim_txn_server.h"

namespace tinykv::grading::one_store {

using std::chrono::milliseconds;
using std::chrono::seconds;

// OneStore is a cluster in which the keys with the same first letter form a region.
class OneStore final : public Cluster {
 public:
  OneStore(sim::SimExecutor& executor, const Clock& clock) : executor_(executor), clock_(clock) {}

  asio::awaitable<absl::StatusOr<uint64_t>> Timestamp() override {
    co_return last_ = TimestampAfter(last_, clock_);
  }
  std::vector<Keys> GroupByRegion(Keys keys) override {
    std::vector<Keys> groups;
    for (const std::string& key : keys) {
      if (groups.empty() || groups.back()[0][0] != key[0]) groups.emplace_back();
      groups.back().push_back(key);
    }
    return groups;
  }
  bool has_locking() const override { return true; }
  asio::awaitable<absl::StatusOr<kvextpb::LockResponse>> Lock(
      kvextpb::LockRequest request) override {
    if (is_old) co_return absl::UnimplementedError("");
    ++lock_requests;
    if (round_trip != Duration()) co_await SleepFor(executor_, round_trip);
    if (ignores_more_keys) request.clear_more_keys();
    const auto result = co_await txn::PessimisticLocks::Of(handlers_).KvLock(request);
    kvextpb::LockResponse response = result.value_or(kvextpb::LockResponse());
    if (!result.ok()) SetError(response, result.status());
    if (response.has_region_error()) co_return result;
    if (!first_lock) first_lock = request;
    co_return response;
  }
  asio::awaitable<absl::StatusOr<kvextpb::RangesResponse>> SendRanges(
      kvextpb::RangesRequest request, Duration) override {
    if (is_old) co_return absl::UnimplementedError("no such call");
    if (request.has_reservation()) co_return co_await checks_.KvReserve(request);
    co_return co_await checks_.KvCheckReads(request);
  }
  kvextpb::LockWaitsResponse ListReservations() {
    kvextpb::LockWaitsResponse response;
    checks_.ListReservations(response);
    return response;
  }

  const TimeLimit* time_limit() const override { return silent_key.empty() ? nullptr : &limit_; }
  asio::awaitable<absl::StatusOr<TxnResponse>> SendUntil(KeySpan keys, TxnRequest request,
                                                         Duration until) override {
    if (!silent_key.empty()) {
      if (std::holds_alternative<kvrpcpb::BatchRollbackRequest>(request))
        co_await SleepFor(executor_, milliseconds(200));
      if (keys.first == silent_key || clock_.Now() > until) co_return DeadlineExceeded("no answer");
    }
    co_return co_await Send(std::move(keys), std::move(request));
  }

  asio::awaitable<absl::StatusOr<TxnResponse>> SendWatched(
      KeySpan keys, TxnRequest request, Duration until, std::atomic<Duration>& sent_at) override {
    if (time_in_client != Duration()) co_await SleepFor(executor_, time_in_client);
    sent_at = clock_.Now();
    co_return co_await SendUntil(std::move(keys), std::move(request), until);
  }

  bool is_old = false;
  bool loses_heartbeats = false;
  bool loses_commit_answers = false;
  bool ignores_more_keys = false;
  int lock_requests = 0;
  int packed_pages = 0;
  int heartbeats = 0;
  int lost_heartbeats = 0;
  Duration time_in_client = {};  // The prewrite of a primary key waits this long to be sent.
  Duration commit_delay = {};
  Duration round_trip = {};  // of a request for locks or for several keys
  bool refuses_batch_gets = false;
  Duration prewrite_time = {};  // If it is set, all but reads wait behind earlier prewrites.
  // If it is set, requests for this key fail. Rollbacks take 200 ms, and fail if they are late.
  std::string silent_key;
  std::optional<kvextpb::LockRequest> first_lock;

 private:
  asio::awaitable<absl::StatusOr<TxnResponse>> Send(KeySpan, TxnRequest request) override {
    if (std::holds_alternative<kvrpcpb::BatchGetRequest>(request)) {
      if (round_trip != Duration()) co_await SleepFor(executor_, round_trip);
      if (refuses_batch_gets) co_return Internal("refused");
    }
    if (std::holds_alternative<kvrpcpb::TxnHeartBeatRequest>(request)) ++heartbeats;
    if (prewrite_time != Duration() && !std::holds_alternative<kvrpcpb::GetRequest>(request)) {
      const bool is_prewrite = std::holds_alternative<kvrpcpb::PrewriteRequest>(request);
      busy_until_ = std::max(busy_until_, clock_.Now());
      busy_until_ += is_prewrite ? prewrite_time : milliseconds(1);
      co_await SleepFor(executor_, busy_until_ - clock_.Now());
    }
    if (loses_heartbeats && std::holds_alternative<kvrpcpb::TxnHeartBeatRequest>(request)) {
      ++lost_heartbeats;
      co_await SleepFor(executor_, seconds(20));
      co_return Unavailable("no answer");
    }
    if (std::holds_alternative<kvrpcpb::CommitRequest>(request)) {
      co_await SleepFor(executor_, std::exchange(commit_delay, Duration()));
      if (loses_commit_answers) {
        co_await HandleWith(handlers_, request);
        co_return DeadlineExceeded("no answer");
      }
    }
    if (const auto* scan = std::get_if<kvrpcpb::ScanRequest>(&request);
        scan != nullptr && !is_old) {
      TKV_CO_ASSIGN_OR_RETURN(const auto page, co_await txn::KvScanDirectly(handlers_, *scan));
      if (!page.packed_pairs().empty()) ++packed_pages;
      co_return TxnResponse(page);
    }
    txn::TxnHandlers& handlers = is_old ? old_handlers_ : handlers_;
    TxnResponse response = co_await HandleWith(handlers, std::move(request));
    // A prewrite that waits for a reservation gets this error, and the client repeats it.
    const auto* const prewrite = std::get_if<kvrpcpb::PrewriteResponse>(&response);
    if (prewrite != nullptr && prewrite->has_region_error()) {
      co_return RegionErrorStatus(prewrite->region_error());
    }
    co_return response;
  }

  sim::SimExecutor& executor_;
  const Clock& clock_;
  uint64_t last_ = 0;
  Duration busy_until_ = {};
  TimeLimit limit_;
  ModelStorage storage_{executor_};
  txn::TxnHandlers old_handlers_{storage_, executor_, {}};
  const txn::StatusHandler ask_primary_ = [this](const auto& asked) {
    return Call(KeySpan(asked.primary_key()), asked);
  };
  txn::TxnHandlers handlers_{
      storage_,
      executor_,
      {},
      {.new_timestamp = [this] { return Timestamp(); }},
      txn::PessimisticLocks::With({.clock = clock_, .ask_primary = ask_primary_})};
  txn::SerializableCalls checks_{{handlers_, clock_, executor_}};
};

class ClientLocksTest : public testing::Test {
 protected:
  void TearDown() override { executor_.RunFor(seconds(60)); }

  // Starts a call, and lets it run until it waits.
  template <typename T>
  std::shared_ptr<sim::Pending<T>> Start(asio::awaitable<T> call) {
    auto pending = sim::Spawn(executor_, std::move(call));
    executor_.RunFor(milliseconds(1));
    return pending;
  }
  template <typename T>
  T Await(const std::shared_ptr<sim::Pending<T>>& pending) {
    while (!pending->done()) TKV_CHECK(executor_.RunOne());
    return pending->Take();
  }
  template <typename T>
  T Await(asio::awaitable<T> call) {
    return Await(Start(std::move(call)));
  }

  std::unique_ptr<Transaction> Begin(const std::vector<std::string>& locked = {}) {
    auto txn = Await(database_.Begin()).value();
    for (const std::string& key : locked) {
      EXPECT_EQ(Await(txn->GetForUpdate(key)).status(), absl::OkStatus());
    }
    return txn;
  }
  absl::Status Commit(const Transaction& txn) { return Await(database_.Commit(txn)).status(); }
  void Put(const std::string& key, const std::string& value) {
    const auto txn = Begin({key});
    txn->Put(key, value);
    EXPECT_EQ(Commit(*txn), absl::OkStatus());
  }
  std::optional<std::string> Get(const std::string& key) {
    return Await(Begin()->Get(key)).value();
  }

  // Locks the keys with a pause in between, and appends to their values.
  asio::awaitable<absl::Status> Append(Transaction& txn, std::string keys) {
    ++bodies_;
    for (const char letter : keys) {
      const std::string key(1, letter);
      TKV_CO_ASSIGN_OR_RETURN(const auto value, co_await txn.GetForUpdate(key));
      txn.Put(key, value.value_or("") + keys.front());
      co_await SleepFor(executor_, milliseconds(10));
    }
    co_return absl::OkStatus();
  }

  sim::SimClock clock_;
  sim::SimExecutor executor_{clock_};
  OneStore store_{executor_, clock_};
  Database database_{
      store_, clock_, executor_, {.seed = 0, .isolation = IsolationLevel::kSnapshot}};
  const Duration began_ = clock_.Now();
  int bodies_ = 0;
};

}  // namespace tinykv::grading::one_store
