// SimTxnLink connects a simulated client with TxnStores. It is the Cluster of the client.
//
// Requests and answers take time and get lost, and requests arrive twice or much later. The client
// can die whenever it sends or receives something. Its coroutines then never continue. The random
// numbers determine all of this.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <exception>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/base/random.h"
#include "common/client/region_routes.h"
#include "common/client/txn/cluster.h"
#include "common/client/txn/transaction_options.h"
#include "common/env/clock.h"
#include "common/env/executor.h"
#include "graders/txn/txn_stores.h"

namespace tinykv::grading {

// TxnFaults says how often something goes wrong, in percent of the requests.
struct TxnFaults {
  uint32_t lost = 0;      // The request or its answer gets lost.
  uint32_t repeated = 0;  // The request arrives again, up to 10 s later.
  uint32_t delayed = 0;   // The request takes up to `delay_max`.
  Duration delay_max = {};
  uint32_t stale = 0;  // The store says that it does not know whether it has written.
  uint32_t moved = 0;  // Before the request arrives, a region or its leader changes.
  uint32_t held = 0;   // A write is held while another store leads (RegionStorage).
  // A store gets no commit timestamp. With 100 percent, there are no one-phase commits.
  uint32_t no_timestamp = 0;
  uint32_t cut_off_per_1000 = 0;  // The client gets no answers for up to 40 s.
  uint32_t deaths_per_10000 = 0;
};

// Draws the faults of a run. Many runs lack some kinds of faults, so that these do not hide errors
// that need calm.
TxnFaults DrawTxnFaults(Random& random);

// Draws the options of a client, except for its deadline. Half of the clients keep the defaults.
TransactionOptions DrawTxnOptions(uint64_t seed);

class SimTxnLink final : public Cluster {
 public:
  // `stores`, `executor` and `clock` must outlive the link and all its requests. Regions change at
  // the keys `bounds`.
  SimTxnLink(TxnStores& stores, Executor& executor, const Clock& clock, const TxnFaults& faults,
             std::vector<std::string> bounds, Random random);

  asio::awaitable<absl::StatusOr<uint64_t>> Timestamp() override;
  asio::awaitable<absl::StatusOr<uint64_t>> SafePoint(uint64_t minimum) override;
  std::vector<Keys> GroupByRegion(Keys keys) override {
    return tinykv::GroupByRegion(routes_, std::move(keys));
  }

  bool is_dead() const { return is_dead_; }
  // Returns the exception that a handler has thrown, or null.
  std::exception_ptr exception() const { return *exception_; }

 protected:
  asio::awaitable<absl::StatusOr<TxnResponse>> Send(KeySpan keys, TxnRequest request) override;

 private:
  template <typename Request>
  asio::awaitable<absl::StatusOr<TxnResponse>> SendTyped(KeySpan keys, Request request);

  // Lets other tasks run. Does not return if the client dies now.
  asio::awaitable<void> Step();
  // Sends a request to a store once. Returns nothing if there is no answer in time.
  asio::awaitable<std::optional<TxnResponse>> Exchange(uint64_t store, TxnRequest request);
  // Makes `request` arrive after `delay`. Passes the response to `done`, which may be null.
  using Done = std::shared_ptr<absl::AnyInvocable<void(std::optional<TxnResponse>)>>;
  void Deliver(uint64_t store, TxnRequest request, Duration delay, Done done);

  Duration RandomDuration(Duration longest);

  TxnStores& stores_;
  const uint64_t number_ = stores_.NewClientNumber();
  Executor& executor_;
  const Clock& clock_;
  const TxnFaults faults_;
  const std::vector<std::string> bounds_;
  Random random_;
  RegionRoutes routes_;
  Duration cut_off_until_ = {};
  bool is_dead_ = false;
  // Requests may end after the link.
  const std::shared_ptr<std::exception_ptr> exception_ = std::make_shared<std::exception_ptr>();
};

}  // namespace tinykv::grading
