// LockingExtension gives simulated stores the handlers of the product, and makes half of the
// transactions pessimistic. The detector of deadlocks is slow, fails, and forgets what it knows.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "graders/sim/world.h"
#include "graders/stage4/clients/sim_txn_link.h"
#include "graders/stage4/clients/txn_extension.h"
#include "stage3-multiraft/product/deadlocks/wait_graph.h"

namespace tinykv::grading {

// MixedCounts show whether simulations have done what they are for.
struct MixedCounts {
  uint64_t optimistic = 0;    // transactions that have succeeded
  uint64_t pessimistic = 0;   // the same with GetForUpdate()
  uint64_t raw = 0;           // raw requests that a store has served
  uint64_t newer_values = 0;  // locks of keys that have changed since the snapshot
  uint64_t deadlocks = 0;
  uint64_t pushes = 0;         // permissions for a reader to pass locks
  uint64_t later_commits = 0;  // commits that have needed another timestamp because of that
};

class LockingExtension final : public TxnExtension {
 public:
  // `world` and `counts` must outlive this object.
  LockingExtension(sim::World& world, uint64_t seed, MixedCounts& counts)
      : world_(world), random_(seed), counts_(counts) {}

  void Connect(TxnStores& stores, Executor& executor, const Clock& clock) override;
  std::unique_ptr<txn::TxnHandlers> NewHandlers(StoreProcess& store, Storage& storage,
                                                txn::SchedulerAnswers scheduler) override;
  asio::awaitable<kvextpb::LockResponse> Lock(txn::TxnHandlers& handlers,
                                              kvextpb::LockRequest request) override;
  TxnFaults Vary(TxnFaults faults) override;
  TransactionOptions Vary(TransactionOptions options) override;
  asio::awaitable<absl::Status> RunTxn(TxnWorkload workload, Database& database,
                                       TxnRecorder& recorder, std::string name,
                                       Random random) override;

 private:
  // These are the calls of a store whose requests run on `executor`.
  asio::awaitable<absl::StatusOr<lockpb::DetectResponse>> Detect(Executor& executor,
                                                                 lockpb::DetectRequest request);
  asio::awaitable<absl::StatusOr<kvrpcpb::CheckTxnStatusResponse>> AskPrimary(
      Executor& executor, kvrpcpb::CheckTxnStatusRequest request);

  asio::awaitable<void> RepeatSoon(kvextpb::LockRequest request);
  asio::awaitable<absl::Status> LockAndWrite(TxnSteps& txn, Random& random);

  sim::World& world_;
  Random random_;
  MixedCounts& counts_;
  Executor* clients_ = nullptr;     // null before Connect()
  std::optional<SimTxnLink> link_;  // for the questions of stores, and for repeated requests
  std::unique_ptr<care::WaitGraph> graph_ = std::make_unique<care::WaitGraph>();
  uint64_t values_ = 0;
};

}  // namespace tinykv::grading
