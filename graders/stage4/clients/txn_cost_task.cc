// Task cost-txn measures the requests, the aborts and the latency of transactions that compete for
// a few keys. Nothing fails, and only the network takes time.
#include <charconv>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/base/key_codec.h"
#include "common/base/status.h"
#include "common/client/txn/database.h"
#include "graders/sim/model_storage.h"
#include "graders/stage4/clients/tasks.h"
#include "graders/task/cost.h"
#include "graders/txn/sim_txn_link.h"
#include "graders/txn/sim_txn_server.h"
#include "graders/txn/txn_history.h"
#include "graders/txn/txn_recorder.h"

namespace tinykv::grading {
namespace txn_cost {

using std::chrono::microseconds;
using Step = asio::awaitable<absl::Status>;

constexpr int kClients = 4;
constexpr int kUsersPerClient = 3;
constexpr int kTxnsPerUser = 15;
constexpr uint64_t kAccounts = 50;
constexpr uint64_t kPrices = 30;
constexpr uint64_t kShops = 4;
// A message takes up to a fifth longer than this.
constexpr uint64_t kOneWayMicros = 1000;
constexpr uint64_t kThinkMicrosMax = 200'000;

// Network delays and counts the requests of one client, including those for timestamps.
class Network final : public Cluster {
 public:
  Network(SimTxnServer& server, sim::SimExecutor& executor, const Clock& clock, Random random)
      : executor_(executor), random_(random), link_(server, executor, clock, {}, {}, Random(0)) {}

  asio::awaitable<absl::StatusOr<uint64_t>> Timestamp() override {
    return RoundTrip(link_.Timestamp());
  }
  std::vector<Keys> GroupByRegion(Keys keys) override {
    return link_.GroupByRegion(std::move(keys));
  }

  const SimTxnLink& link() const { return link_; }
  uint64_t TakeRequests() { return std::exchange(requests_, 0); }

 protected:
  asio::awaitable<absl::StatusOr<TxnResponse>> Send(KeySpan keys, TxnRequest request) override {
    return RoundTrip(link_.SendUntil(std::move(keys), std::move(request), Duration::max()));
  }

 private:
  template <typename T>
  asio::awaitable<T> RoundTrip(asio::awaitable<T> call) {
    ++requests_;
    co_await SleepFor(executor_, OneWay());
    T answer = co_await std::move(call);
    co_await SleepFor(executor_, OneWay());
    co_return answer;
  }

  Duration OneWay() { return microseconds(kOneWayMicros + random_.Uniform(kOneWayMicros / 5)); }

  sim::SimExecutor& executor_;
  Random random_;
  SimTxnLink link_;
  uint64_t requests_ = 0;
};

// Work is one transaction. It reads some prices one after the other, and then adds their sum and 1
// to each counter. The counters are in different regions.
struct Work {
  std::vector<std::string> prices = {};
  std::vector<std::string> counters = {};
};

// Returns an order of some items from a shop, or sometimes the change of a price.
Work DrawWork(Random& random) {
  if (random.OneIn(10)) return {.counters = {Concat("price ", random.Uniform(kPrices))}};
  Work work = {.prices = std::vector<std::string>(random.Between(3, 9))};
  for (std::string& key : work.prices) key = Concat("price ", random.Uniform(kPrices));
  work.counters.push_back(Concat("account ", random.Uniform(kAccounts)));
  work.counters.push_back(Concat("shop ", random.Uniform(kShops)));
  return work;
}

// A missing value counts as 0. The checker of the history notices values that were never written.
int64_t NumberIn(const std::optional<std::string>& value) {
  int64_t number = 0;
  if (value) std::from_chars(value->data(), value->data() + value->size(), number);
  return number;
}

Step Execute(const Work& work, TxnSteps& txn) {
  int64_t sum = 1;
  for (const std::string& key : work.prices) {
    TKV_CO_ASSIGN_OR_RETURN(const auto price, co_await txn.Get(key));
    sum += NumberIn(price);
  }
  for (const std::string& key : work.counters) {
    TKV_CO_ASSIGN_OR_RETURN(const auto old, co_await txn.Get(key));
    txn.Put(key, Concat(NumberIn(old) + sum));
  }
  co_return absl::OkStatus();
}

class Scene {
 public:
  Scene(uint64_t seed, CostSheet& sheet) : random_(seed), sheet_(sheet) {
    for (const char* key : {"price", "shop"}) server_.regions().SplitOrMerge(EncodeBytes(key));
    for (int i = 0; i < kClients; ++i) {
      networks_.push_back(std::make_unique<Network>(server_, executor_, clock_, random_.Fork()));
      databases_.push_back(std::make_unique<Database>(
          *networks_.back(), clock_, executor_,
          TransactionOptions{.seed = random_.Next(), .isolation = IsolationLevel::kSnapshot}));
    }
  }

  Result Run() {
    std::vector<Step> steps;
    for (const auto& database : databases_) steps.push_back(LearnRegions(*database));
    if (Result found = RunToEnd(std::exchange(steps, {}))) return found;
    for (const auto& network : networks_) network->TakeRequests();

    for (int user = 0; user < kClients * kUsersPerClient; ++user) {
      steps.push_back(RunUser(user, random_.Fork()));
    }
    if (Result found = RunToEnd(std::exchange(steps, {}))) return found;
    for (const auto& network : networks_) sheet_["requests"].amount += network->TakeRequests();

    steps.push_back(ReadHistory());
    if (Result found = RunToEnd(std::move(steps))) return found;
    return CheckTxnHistory(history_);
  }

 private:
  // Runs the steps at the same time, and then all work that they have left in the background.
  Result RunToEnd(std::vector<Step> steps) {
    std::vector<std::shared_ptr<sim::Pending<absl::Status>>> running;
    running.reserve(steps.size());
    for (Step& step : steps) running.push_back(sim::Spawn(executor_, std::move(step)));
    while (executor_.RunOne()) {
    }
    for (const auto& network : networks_) {
      if (const auto thrown = network->link().exception()) std::rethrow_exception(thrown);
    }
    if (server_.watch().finding()) return server_.watch().finding();
    for (const auto& pending : running) {
      if (!pending->done()) return Stuck("a client waits for something that will never happen");
      const absl::Status status = pending->Take();
      if (!status.ok()) return WrongUnlessNotStarted(status, status.ToString());
    }
    return std::nullopt;
  }

  static Step LearnRegions(Database& database) {
    TKV_CO_ASSIGN_OR_RETURN(const Snapshot snapshot, co_await database.Read());
    for (const char* key : {"account", "price", "shop"}) {
      TKV_CO_RETURN_IF_ERROR((co_await snapshot.Get(key)).status());
    }
    co_return absl::OkStatus();
  }

  Step RunUser(int user, Random random) {
    const std::string name = Concat("user ", user + 1);
    for (int i = 0; i < kTxnsPerUser; ++i) {
      co_await SleepFor(executor_, microseconds(random.Uniform(kThinkMicrosMax)));
      const Work work = DrawWork(random);
      const Duration began = clock_.Now();
      uint64_t attempts = 0;
      const TxnRecorder::Body body = [&](TxnSteps& txn) {
        ++attempts;
        return Execute(work, txn);
      };
      TKV_CO_RETURN_IF_ERROR(co_await recorder_.Run(*databases_[user % kClients], name, body));
      if (attempts == 0) co_return absl::InternalError("Run() succeeds without calling the body");
      Count(work, attempts, clock_.Now() - began);
    }
    co_return absl::OkStatus();
  }

  // Two phases need two requests to each region, and four round trips in a row: for the start
  // timestamp, the locks, the commit timestamp and the primary. One phase needs only the first two.
  void Count(const Work& work, uint64_t attempts, Duration latency) {
    const bool has_two_phases = work.counters.size() > 1;
    Cost& requests = sheet_["requests"];
    requests.bound = requests.bound.value_or(0) + (has_two_phases ? 2 * work.counters.size() : 1);
    Cost& time = sheet_["latency"];
    time.amount += latency / microseconds(1);
    time.bound = time.bound.value_or(0) + (has_two_phases ? 4 : 2) * (2 * kOneWayMicros);
    sheet_["aborts"].amount += attempts - 1;
    for (auto& [id, cost] : sheet_) ++cost.units;
  }

  Step ReadHistory() {
    const kvrpcpb::Context context;
    TKV_CO_ASSIGN_OR_RETURN(const auto reader, co_await storage_.Reader(context));
    TKV_CO_ASSIGN_OR_RETURN(const auto locks, ReadLocks(*reader));
    if (!locks.empty()) {
      co_return absl::InternalError(
          Concat("all transactions have ended, but key ", Quote(locks[0].key()), " is locked"));
    }
    TKV_CO_ASSIGN_OR_RETURN(history_.versions, ReadVersions(*reader));
    history_.transactions = recorder_.transactions();
    co_return absl::OkStatus();
  }

  Random random_;
  CostSheet& sheet_;
  sim::SimClock clock_;
  sim::SimExecutor executor_{clock_};
  ModelStorage storage_{executor_};
  SimTxnServer server_{storage_, executor_, clock_, {}, random_.Fork()};
  std::vector<std::unique_ptr<Network>> networks_;
  std::vector<std::unique_ptr<Database>> databases_;
  TxnRecorder recorder_;
  check::TxnHistory history_;
};

Result RunSeed(uint64_t seed, CostSheet& sheet) {
  return Guarded([&] { return Scene(seed, sheet).Run(); });
}

}  // namespace txn_cost

Task TxnCost() { return CostTaskOf("txn", txn_cost::RunSeed); }

}  // namespace tinykv::grading
