// TxnWorld runs random transactions of several clients on one simulated store, and checks them.
//
// The clients use the real client library, and the store uses the real handlers. The seed
// determines the workload, the faults and the order of all steps.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "common/base/random.h"
#include "common/client/txn/database.h"
#include "graders/check/snapshot_isolation.h"
#include "graders/sim/sim_store.h"
#include "graders/task/finding.h"
#include "graders/txn/sim_txn_link.h"
#include "graders/txn/sim_txn_server.h"
#include "graders/txn/txn_workload.h"

namespace tinykv::grading {

class TxnWorld {
 public:
  explicit TxnWorld(uint64_t seed);
  ~TxnWorld();

  TxnWorld(const TxnWorld&) = delete;
  TxnWorld& operator=(const TxnWorld&) = delete;

  // Runs everything. Returns what is wrong, or nothing. Throws the exceptions of the code under
  // test.
  Result Run();

  // Returns what has happened. REQUIRES: Run() has returned nothing.
  const check::TxnHistory& history() const { return history_; }
  // Returns how many old versions were deleted. REQUIRES: as above.
  size_t deleted_versions() const { return server_->deleted_versions(); }

 private:
  struct Client {
    Client(std::string client_name, SimTxnServer& server, SimStore& store, const TxnFaults& faults,
           Random random);

    std::string name;
    SimTxnLink link;
    Database database;
  };

  // Throws the exception of a handler, if there was one.
  void RethrowExceptions() const;
  Client& AddClient(const TxnFaults& faults);
  asio::awaitable<bool> RunClient(Client& client, int transactions, Random random);
  // Deletes old versions a few times, while other clients still need some of them.
  asio::awaitable<bool> CollectGarbage(Client& client, Random random);
  asio::awaitable<absl::StatusOr<std::vector<kvrpcpb::LockInfo>>> ReadAllLocks();
  asio::awaitable<absl::Status> ReadHistory();
  // Runs two transactions that read each other's key, one after the other, but with old snapshots.
  // If `with_locks`, they also lock what they read. Returns the number of those that were
  // committed.
  asio::awaitable<absl::StatusOr<int>> TryWriteSkew(Client& client, bool with_locks);
  Result CheckWriteSkew(Client& client);

  Random random_;
  const TxnWorkload workload_;
  const TxnFaults faults_;
  SimStore store_;
  std::unique_ptr<SimTxnServer> server_;
  std::vector<std::unique_ptr<Client>> clients_;
  TxnRecorder recorder_;
  check::TxnHistory history_;
  bool has_ended_ = false;
};

}  // namespace tinykv::grading
