// TxnClusterClients run random transactions on the whole stores of a RegionsWorld, with the real
// client library. In the end, CheckSnapshotIsolation() compares what they have seen with all
// versions in the stores.
//
// Thread-safety: none.
#pragma once

#include <cstddef>
#include <cstdint>
#include <exception>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <asio/awaitable.hpp>

#include "common/client/txn/database.h"
#include "graders/cluster/world_clients.h"
#include "graders/txn/sim_txn_link.h"
#include "graders/txn/txn_cluster_stores.h"
#include "graders/txn/txn_recorder.h"
#include "graders/txn/txn_workload.h"

namespace tinykv::grading {

class TxnClusterClients final : public WorldClients {
 public:
  // MakeClients explains the first arguments. By default, the seed of the plan selects a workload.
  TxnClusterClients(sim::World& world, const RegionsPlan& plan, FindStore find_store,
                    std::optional<TxnWorkload> workload = std::nullopt);

  void Start() override;
  void Stop() override;
  bool IsIdle() const override;
  // Stops the clients, because their links still have faults. A new client must then commit some
  // transactions.
  void ExpectProgress() override;
  bool HaveAllProgressed() const override { return clients_.back()->successes >= kProgress; }
  // Removes all locks and reads all versions.
  void ReadAll() override;
  Result Check() const override;
  std::string JepsenHistory() const override;
  std::exception_ptr exception() const override;
  std::string Describe() const override;
  std::string AnyBound(Random& random) const override;
  std::unique_ptr<StoreService> NewService(StoreProcess& store) override {
    return stores_.NewService(store);
  }

  // Returns how many transactions have succeeded.
  size_t successes() const;
  bool has_collected_garbage() const { return stores_.deleted().size() > 0; }

 private:
  // A client makes progress if this many of its transactions succeed.
  static constexpr size_t kProgress = 5;

  struct Client {
    Client(std::string client_name, TxnClusterStores& stores, Executor& executor,
           const Clock& clock, const TxnFaults& faults, Random random);

    const std::string name;
    SimTxnLink link;
    Database database;
    bool is_busy = false;
    bool has_ended = false;  // It begins no more transactions.
    size_t successes = 0;
    absl::Status last_error = {};
  };

  Client& AddClient(const TxnFaults& faults);
  void AddRunningClient(const TxnFaults& faults);
  // Adds a client for each one that has died. Repeats this regularly.
  void ReplaceDeadClients();
  // Runs `task`. The client is busy until it ends.
  void Spawn(Client& client, asio::awaitable<void> task);
  asio::awaitable<void> RunTransactions(Client& client, Random random);
  // Removes all locks, and reads all versions.
  asio::awaitable<void> ReadHistory(Client& client);
  asio::awaitable<absl::StatusOr<std::vector<kvrpcpb::LockInfo>>> ReadAllLocks();

  sim::World& world_;
  const RegionsPlan& plan_;
  Random random_;
  const TxnWorkload workload_;
  const TxnFaults faults_;
  TxnClusterStores stores_;
  sim::NodeId machine_ = 0;  // the machine of all clients
  Executor* executor_ = nullptr;
  std::vector<std::unique_ptr<Client>> clients_;
  TxnRecorder recorder_;
  VersionArchive versions_;
};

}  // namespace tinykv::grading
