#include "graders/product/stage4/locking_extension.h"

#include <chrono>
#include <utility>

#include <asio/co_spawn.hpp>
#include <asio/detached.hpp>

#include "common/base/status.h"
#include "common/env/coroutine.h"
#include "common/server/error_response.h"
#include "stage4-txn/product/locks/locking_handlers.h"

namespace tinykv::grading {
namespace {

using std::chrono::milliseconds;
using TxnStatus = absl::StatusOr<kvrpcpb::CheckTxnStatusResponse>;

class CountingHandlers final : public txn::LockingHandlers {
 public:
  CountingHandlers(Storage& storage, Executor& executor, txn::SchedulerAnswers scheduler,
                   txn::LockEnvironment environment, MixedCounts& counts)
      : LockingHandlers(storage, executor, {}, std::move(scheduler), std::move(environment)),
        counts_(counts) {}

  asio::awaitable<TxnStatus> KvCheckTxnStatus(
      const kvrpcpb::CheckTxnStatusRequest& request) override {
    auto response = co_await LockingHandlers::KvCheckTxnStatus(request);
    if (response.ok() && response->is_pushed()) ++counts_.pushes;
    co_return response;
  }

  asio::awaitable<absl::StatusOr<kvrpcpb::CommitResponse>> KvCommit(
      const kvrpcpb::CommitRequest& request) override {
    auto response = co_await LockingHandlers::KvCommit(request);
    if (response.ok() && response->min_commit_ts() != 0) ++counts_.later_commits;
    co_return response;
  }

 private:
  MixedCounts& counts_;
};

// Returns one of the keys that the optimistic workloads use most.
std::string AnySharedKey(Random& random) { return {static_cast<char>('a' + random.Uniform(5))}; }

}  // namespace

void LockingExtension::Connect(TxnStores& stores, Executor& executor, const Clock& clock) {
  clients_ = &executor;
  const TxnFaults faults = {.lost = 2, .repeated = 5};
  link_.emplace(stores, executor, clock, faults, TxnWorkloadBounds(), random_.Fork());
}

std::unique_ptr<txn::TxnHandlers> LockingExtension::NewHandlers(StoreProcess& store,
                                                                Storage& storage,
                                                                txn::SchedulerAnswers scheduler) {
  Executor& executor = store.requests();
  txn::LockEnvironment environment = {.clock = world_.machine(store.id()).clock()};
  environment.detect = [this, &executor](const auto& request) { return Detect(executor, request); };
  environment.ask_primary = [this, &executor](const auto& request) {
    return AskPrimary(executor, request);
  };
  if (random_.OneIn(8)) environment.waiters_max = 1;
  return std::make_unique<CountingHandlers>(storage, executor, std::move(scheduler),
                                            std::move(environment), counts_);
}

asio::awaitable<kvextpb::LockResponse> LockingExtension::Lock(txn::TxnHandlers& handlers,
                                                              kvextpb::LockRequest request) {
  const auto result = co_await static_cast<txn::LockingHandlers&>(handlers).KvLock(request);
  kvextpb::LockResponse response = result.value_or(kvextpb::LockResponse());
  if (!result.ok()) SetError(response, result.status());
  // Some copies arrive while the transaction still runs, and may find that it has lost the lock.
  if (response.has_value() && random_.OneIn(4)) {
    asio::co_spawn(AsioExecutor(*clients_), RepeatSoon(request), asio::detached);
  }
  if (!response.deadlock().empty()) ++counts_.deadlocks;
  if (response.commit_version() != 0) ++counts_.newer_values;
  co_return response;
}

TxnFaults LockingExtension::Vary(TxnFaults faults) {
  if (random_.OneIn(3)) return faults;
  // One client that hangs stops all who wait for its keys, so most runs have shorter faults.
  faults.lost /= 5;
  faults.held /= 10;
  faults.cut_off_per_1000 /= 5;
  faults.delayed = random_.Between(5, 20);
  faults.delay_max = milliseconds(random_.Between(5, 100));
  return faults;
}

TransactionOptions LockingExtension::Vary(TransactionOptions options) {
  // Short locks often expire although their client lives.
  if (!random_.OneIn(4)) options.lock_ttl = milliseconds(random_.Between(100, 600));
  if (random_.OneIn(5)) options.lock_ttl = milliseconds(random_.Between(15, 50));
  if (random_.OneIn(2)) options.read_wait_max = {};
  if (random_.OneIn(4)) options.for_update_wait_max = milliseconds(random_.Uniform(100));
  return options;
}

asio::awaitable<absl::Status> LockingExtension::RunTxn(TxnWorkload workload, Database& database,
                                                       TxnRecorder& recorder, std::string name,
                                                       Random random) {
  absl::Status status;
  if (random.OneIn(2)) {
    status = co_await RunRandomTxn(workload, database, recorder, std::move(name), random);
    if (status.ok()) ++counts_.optimistic;
  } else {
    const TxnRecorder::Body body = [&](TxnSteps& txn) { return LockAndWrite(txn, random); };
    status = co_await recorder.Run(database, std::move(name), body);
    if (status.ok()) ++counts_.pessimistic;
  }
  co_return status;
}

asio::awaitable<absl::StatusOr<lockpb::DetectResponse>> LockingExtension::Detect(
    Executor& executor, lockpb::DetectRequest request) {
  co_await SleepFor(executor, milliseconds(random_.Uniform(random_.OneIn(20) ? 300 : 3)));
  if (random_.OneIn(50)) graph_ = std::make_unique<care::WaitGraph>();
  if (random_.OneIn(20)) co_return Unavailable("no scheduler answers");
  auto response = graph_->Update(request, world_.clock().Now());
  co_await SleepFor(executor, milliseconds(random_.Uniform(3)));
  co_return response;
}

asio::awaitable<TxnStatus> LockingExtension::AskPrimary(Executor& executor,
                                                        kvrpcpb::CheckTxnStatusRequest request) {
  const auto answer = std::make_shared<std::optional<TxnStatus>>();
  asio::co_spawn(AsioExecutor(*clients_), link_->Call(KeySpan(request.primary_key()), request),
                 [answer](std::exception_ptr, TxnStatus status) { *answer = std::move(status); });
  // Wait on the store's executor, so that this coroutine ends if the store crashes.
  for (Duration pause = milliseconds(4); !*answer; pause += pause / 2) {
    co_await SleepFor(executor, pause);
  }
  co_return **answer;
}

asio::awaitable<void> LockingExtension::RepeatSoon(kvextpb::LockRequest request) {
  co_await SleepFor(*clients_, milliseconds(random_.Uniform(400)));
  (co_await link_->Lock(std::move(request))).IgnoreError();
}

asio::awaitable<absl::Status> LockingExtension::LockAndWrite(TxnSteps& txn, Random& random) {
  const auto put = [&](const std::string& key) {
    // Long values are stored next to the raw keys.
    txn.Put(key, Concat(100 + ++values_, std::string(random.OneIn(4) ? 300 : 0, '.')));
  };
  for (uint64_t steps = random.Between(1, 3); steps > 0; --steps) {
    if (random.OneIn(8)) put(AnySharedKey(random));
    const std::string key = AnySharedKey(random);
    TKV_CO_RETURN_IF_ERROR((co_await txn.GetForUpdate(key)).status());
    if (!random.OneIn(5)) random.OneIn(8) ? txn.Delete(key) : put(key);
    if (random.OneIn(5)) {
      const std::string other = AnySharedKey(random);
      TKV_CO_RETURN_IF_ERROR((co_await txn.Get(other)).status());
    }
    if (random.OneIn(20)) co_await SleepFor(*clients_, milliseconds(random.Uniform(500)));
  }
  co_return random.OneIn(12) ? absl::CancelledError("the body gives up") : absl::OkStatus();
}

}  // namespace tinykv::grading
