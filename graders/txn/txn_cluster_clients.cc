#include "graders/txn/txn_cluster_clients.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include "common/base/status.h"
#include "common/env/coroutine.h"
#include "common/storage/timestamp.h"
#include "graders/check/to_jepsen.h"
#include "graders/txn/read_versions.h"
#include "graders/txn/txn_history.h"

namespace tinykv::grading {
namespace {

using std::chrono::milliseconds;

// Requests arrive up to 10 s late (sim_txn_link.h).
constexpr Duration kLateMax = std::chrono::seconds(12);

// The faults of the stores are short, so a short deadline makes more outcomes unknown.
constexpr Duration kTxnDeadline = std::chrono::seconds(3);

TransactionOptions OptionsOfClient(uint64_t seed) {
  TransactionOptions options = DrawTxnOptions(seed);
  options.deadline = kTxnDeadline;
  return options;
}

TxnFaults FaultsOf(const RegionsPlan& plan, Random& random) {
  TxnFaults faults = DrawTxnFaults(random);
  faults.lost = plan.loss_percent;
  return faults;
}

}  // namespace

TxnClusterClients::Client::Client(std::string client_name, TxnClusterStores& stores,
                                  Executor& executor, const Clock& clock, const TxnFaults& faults,
                                  Random random)
    : name(std::move(client_name)),
      link(stores, executor, clock, faults, TxnWorkloadBounds(), random.Fork()),
      database(link, clock, executor, OptionsOfClient(random.Next())) {}

TxnClusterClients::TxnClusterClients(sim::World& world, const RegionsPlan& plan,
                                     FindStore find_store, std::optional<TxnWorkload> workload)
    : world_(world),
      plan_(plan),
      random_(plan.seed ^ 0x66),
      workload_(workload.value_or(static_cast<TxnWorkload>(random_.Uniform(kTxnWorkloads)))),
      faults_(FaultsOf(plan, random_)),
      stores_({.stores = plan.stores, .held_percent = faults_.held, .seed = random_.Next()},
              std::move(find_store)) {}

void TxnClusterClients::Start() {
  machine_ = world_.AddNode({}, [this](sim::Machine& machine) {
    executor_ = &machine.NewExecutor();
    return std::make_unique<sim::Process>();
  });
  world_.Start(machine_);
  stores_.SetClients(*executor_, world_.machine(machine_).clock());
  for (uint64_t i = 0; i < plan_.clients; ++i) AddRunningClient(faults_);
  ReplaceDeadClients();
}

void TxnClusterClients::AddRunningClient(const TxnFaults& faults) {
  Client& client = AddClient(faults);
  Spawn(client, RunTransactions(client, random_.Fork()));
}

void TxnClusterClients::ReplaceDeadClients() {
  const size_t count = clients_.size();
  for (size_t i = 0; i < count; ++i) {
    Client& client = *clients_[i];
    if (client.has_ended || !client.link.is_dead()) continue;
    client.has_ended = true;
    AddRunningClient(faults_);
  }
  executor_->PostAfter(milliseconds(200), [this] { ReplaceDeadClients(); });
}

TxnClusterClients::Client& TxnClusterClients::AddClient(const TxnFaults& faults) {
  clients_.push_back(std::make_unique<Client>(Concat("client ", clients_.size() + 1), stores_,
                                              *executor_, world_.machine(machine_).clock(), faults,
                                              random_.Fork()));
  return *clients_.back();
}

void TxnClusterClients::Spawn(Client& client, asio::awaitable<void> task) {
  client.is_busy = true;
  StartCoroutine(AsioExecutor(*executor_), std::move(task), [&client](std::exception_ptr error) {
    if (error != nullptr) std::rethrow_exception(error);
    client.is_busy = false;
  });
}

asio::awaitable<void> TxnClusterClients::RunTransactions(Client& client, Random random) {
  while (!client.has_ended) {
    co_await SleepFor(*executor_, milliseconds(random.Between(1, std::max(plan_.pause_ms, 2u))));
    client.last_error =
        co_await RunRandomTxn(workload_, client.database, recorder_, client.name, random.Fork());
    if (client.last_error.ok()) ++client.successes;
    if (plan_.seed % 2 == 0 && random.OneIn(20)) {
      const uint64_t age = random.Uniform(1000) << kLogicalBits;
      (co_await client.database.CollectGarbage(stores_.NewTimestamp() - age)).IgnoreError();
    }
  }
}

bool TxnClusterClients::IsIdle() const {
  // Repeated requests and the commits of other keys may arrive after a client has ended.
  if (stores_.SinceLastRequest() < kLateMax) return false;
  return std::all_of(clients_.begin(), clients_.end(),
                     [](const auto& client) { return !client->is_busy || client->link.is_dead(); });
}

void TxnClusterClients::Stop() {
  for (const auto& client : clients_) client->has_ended = true;
}

void TxnClusterClients::ExpectProgress() {
  Stop();
  stores_.HoldNoMoreWrites();
  AddRunningClient({});
}

void TxnClusterClients::ReadAll() {
  Client& reader = AddClient({});
  Spawn(reader, ReadHistory(reader));
}

asio::awaitable<void> TxnClusterClients::ReadHistory(Client& client) {
  const auto read_locks = [this] { return ReadAllLocks(); };
  const auto read_versions = [this](StorageReader& reader) -> absl::Status {
    return versions_.Add(reader).status();
  };
  while (true) {
    client.last_error = co_await RemoveLocks(client.link, *executor_, read_locks);
    versions_ = stores_.deleted();
    if (client.last_error.ok()) client.last_error = co_await stores_.ReadRegions(read_versions);
    if (client.last_error.ok()) co_return;
    co_await SleepFor(*executor_, milliseconds(500));
  }
}

asio::awaitable<absl::StatusOr<std::vector<kvrpcpb::LockInfo>>> TxnClusterClients::ReadAllLocks() {
  std::vector<kvrpcpb::LockInfo> all;
  const auto read = [&all](StorageReader& reader) -> absl::Status {
    TKV_ASSIGN_OR_RETURN(auto locks, ReadLocks(reader));
    std::move(locks.begin(), locks.end(), std::back_inserter(all));
    return absl::OkStatus();
  };
  TKV_CO_RETURN_IF_ERROR(co_await stores_.ReadRegions(read));
  co_return all;
}

Result TxnClusterClients::Check() const {
  if (stores_.watch().finding()) return stores_.watch().finding();
  return CheckTxnHistory({.transactions = recorder_.transactions(), .versions = versions_.All()});
}

std::string TxnClusterClients::JepsenHistory() const {
  return check::ToJepsen(recorder_.transactions());
}

std::exception_ptr TxnClusterClients::exception() const {
  for (const auto& client : clients_) {
    if (client->link.exception() != nullptr) return client->link.exception();
  }
  return nullptr;
}

std::string TxnClusterClients::Describe() const {
  std::string text;
  for (const auto& client : clients_) {
    if (!client->is_busy || client->link.is_dead()) continue;
    text += Concat(client->name, " is busy, last error: ", MessageOf(client->last_error), "; ");
  }
  return text.empty() ? "all clients have ended" : text;
}

std::string TxnClusterClients::AnyBound(Random& random) const {
  const std::vector<std::string> bounds = TxnWorkloadBounds();
  return bounds[random.Uniform(bounds.size())];
}

size_t TxnClusterClients::successes() const {
  size_t count = 0;
  for (const auto& client : clients_) count += client->successes;
  return count;
}

}  // namespace tinykv::grading
