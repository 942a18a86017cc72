#include "graders/txn/txn_world.h"

#include <array>
#include <chrono>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "common/base/status.h"
#include "common/env/coroutine.h"
#include "common/storage/timestamp.h"
#include "graders/check/to_jepsen.h"
#include "graders/task/history_request.h"
#include "graders/txn/read_versions.h"
#include "graders/txn/txn_history.h"

namespace tinykv::grading {
namespace {

using std::chrono::milliseconds;

}  // namespace

TxnWorld::TxnWorld(uint64_t seed)
    : random_(seed),
      workload_(static_cast<TxnWorkload>(random_.Uniform(kTxnWorkloads))),
      faults_(DrawTxnFaults(random_)),
      store_({.seed = random_.Next()}) {}

TxnWorld::~TxnWorld() {
  // After an exception, some coroutines still wait. Let them end before their clients.
  if (!has_ended_ && server_ != nullptr) store_.End(SimStore::Crash::kProcess);
}

Result TxnWorld::Run() {
  const absl::Cleanup offer = [this] {
    OfferHistory([this] { return check::ToJepsen(recorder_.transactions()); });
  };
  if (const absl::Status status = store_.Start(); !status.ok()) return Wrong(status.ToString());
  const SimTxnServer::Faults store_faults = {.held = faults_.held,
                                             .no_timestamp = faults_.no_timestamp};
  server_ = std::make_unique<SimTxnServer>(store_.storage(), store_.executor(), store_.clock(),
                                           store_faults, random_.Fork());
  std::vector<std::shared_ptr<sim::Pending<bool>>> running;
  for (uint64_t count = random_.Between(2, 5); count > 0; --count) {
    Client& client = AddClient(faults_);
    running.push_back(
        sim::Spawn(store_.executor(),
                   RunClient(client, static_cast<int>(random_.Between(4, 12)), random_.Fork())));
  }
  if (random_.OneIn(2)) {
    running.push_back(
        sim::Spawn(store_.executor(), CollectGarbage(AddClient(faults_), random_.Fork())));
  }
  const Result& broken = server_->watch().finding();
  while (!broken && store_.RunOne()) {
  }
  RethrowExceptions();
  if (broken) return broken;
  for (size_t i = 0; i < running.size(); ++i) {
    const Client& client = *clients_[i];
    if (running[i]->done()) {
      running[i]->Take();
    } else if (!client.link.is_dead()) {
      return Stuck(client.name + " waits for something that will never happen");
    }
  }
  Client& calm = AddClient({});
  const auto settled =
      store_.RunToEnd(RemoveLocks(calm.link, store_.executor(), [this] { return ReadAllLocks(); }));
  RethrowExceptions();
  if (broken) return broken;
  if (!settled) return Stuck("the locks that dead clients have left can't be removed");
  if (!settled->ok()) return WrongUnlessNotStarted(*settled, settled->ToString());
  const auto read = store_.RunToEnd(ReadHistory());
  if (!read || !read->ok()) return Wrong("the records of the database can't be read");
  Result finding = CheckTxnHistory(history_);
  if (!finding) finding = CheckWriteSkew(calm);
  while (store_.RunOne()) {
  }
  has_ended_ = true;
  return broken ? broken : finding;
}

void TxnWorld::RethrowExceptions() const {
  for (const auto& client : clients_) {
    if (client->link.exception() != nullptr) std::rethrow_exception(client->link.exception());
  }
}

Result TxnWorld::CheckWriteSkew(Client& client) {
  for (const bool with_locks : {false, true}) {
    const auto committed = store_.RunToEnd(TryWriteSkew(client, with_locks));
    RethrowExceptions();
    if (!committed) return Stuck("one of two transactions waits for something that never happens");
    if (!committed->ok()) return Wrong(committed->status().ToString());
    if (!with_locks && **committed != 2) {
      return Wrong(
          "two transactions have read \"x\" and \"y\"; then the first one has written "
          "\"x\", and the second one \"y\". Snapshot isolation allows this, but only one "
          "of them was committed");
    }
    if (with_locks && **committed != 1) {
      return Wrong(
          "two transactions have each locked the key that the other one has written, but "
          "both were committed");
    }
  }
  return std::nullopt;
}

asio::awaitable<absl::StatusOr<int>> TxnWorld::TryWriteSkew(Client& client, bool with_locks) {
  const std::array<std::string, 2> keys = {"x", "y"};
  std::array<std::unique_ptr<Transaction>, 2> txns;
  for (size_t i = 0; i < txns.size(); ++i) {
    TKV_CO_ASSIGN_OR_RETURN(txns[i], co_await client.database.Begin());
    for (const std::string& key : keys) {
      TKV_CO_RETURN_IF_ERROR((co_await txns[i]->Get(key)).status());
    }
    txns[i]->Put(keys[i], "changed");
    if (with_locks) txns[i]->Lock(keys[1 - i]);
  }
  int committed = 0;
  for (const auto& txn : txns) {
    const auto result = co_await client.database.Commit(*txn);
    if (result.ok()) ++committed;
    if (!result.ok() && !absl::IsAborted(result.status())) co_return result.status();
  }
  co_return committed;
}

TxnWorld::Client::Client(std::string client_name, SimTxnServer& server, SimStore& store,
                         const TxnFaults& faults, Random random)
    : name(std::move(client_name)),
      link(server, store.executor(), store.clock(), faults, TxnWorkloadBounds(), random.Fork()),
      database(link, store.clock(), store.executor(), DrawTxnOptions(random.Next())) {}

TxnWorld::Client& TxnWorld::AddClient(const TxnFaults& faults) {
  std::string name = Concat("client ", clients_.size() + 1);
  clients_.push_back(
      std::make_unique<Client>(std::move(name), *server_, store_, faults, random_.Fork()));
  return *clients_.back();
}

asio::awaitable<bool> TxnWorld::RunClient(Client& client, int transactions, Random random) {
  for (int i = 0; i < transactions; ++i) {
    if (random.OneIn(4)) {
      co_await SleepFor(store_.executor(), milliseconds(random.Uniform(20)));
    }
    // Transactions may fail, for example after too many faults. The checker needs only their
    // result.
    co_await RunRandomTxn(workload_, client.database, recorder_, client.name, random.Fork());
  }
  co_return true;
}

asio::awaitable<bool> TxnWorld::CollectGarbage(Client& client, Random random) {
  for (uint64_t rounds = random.Between(2, 8); rounds > 0; --rounds) {
    co_await SleepFor(store_.executor(), milliseconds(random.Uniform(500)));
    const uint64_t age = random.OneIn(2) ? random.Uniform(500) << kLogicalBits : 0;
    (co_await client.database.CollectGarbage(server_->NewTimestamp() - age)).IgnoreError();
  }
  co_return true;
}

asio::awaitable<absl::StatusOr<std::vector<kvrpcpb::LockInfo>>> TxnWorld::ReadAllLocks() {
  TKV_CO_ASSIGN_OR_RETURN(const auto reader, co_await store_.storage().Reader({}));
  co_return ReadLocks(*reader);
}

asio::awaitable<absl::Status> TxnWorld::ReadHistory() {
  TKV_CO_ASSIGN_OR_RETURN(history_.versions, co_await server_->AllVersions());
  history_.transactions = recorder_.transactions();
  co_return absl::OkStatus();
}

}  // namespace tinykv::grading
