// TxnExtension adds the pessimistic transactions of the product to TxnClusterClients. The tasks of
// the course have none.
//
// Thread-safety: none.
#pragma once

#include <memory>
#include <string>

#include <asio/awaitable.hpp>

#include "graders/cluster/store_process.h"
#include "graders/stage4/clients/sim_txn_link.h"
#include "graders/stage4/clients/txn_workload.h"
#include "stage4-txn/txn/txn_handlers.h"

namespace tinykv::grading {

class TxnExtension {
 public:
  virtual ~TxnExtension() = default;

  // Is called before the first request, with the executor and the clock of the clients.
  virtual void Connect(TxnStores& stores, Executor& executor, const Clock& clock) = 0;

  virtual std::unique_ptr<txn::TxnHandlers> NewHandlers(StoreProcess& store, Storage& storage,
                                                        txn::SchedulerAnswers scheduler) = 0;
  // Passes a request to a result of NewHandlers().
  virtual asio::awaitable<kvextpb::LockResponse> Lock(txn::TxnHandlers& handlers,
                                                      kvextpb::LockRequest request) = 0;

  // Returns the faults of all clients.
  virtual TxnFaults Vary(TxnFaults faults) = 0;
  // Returns the options of a new client.
  virtual TransactionOptions Vary(TransactionOptions options) = 0;
  // Replaces RunRandomTxn().
  virtual asio::awaitable<absl::Status> RunTxn(TxnWorkload workload, Database& database,
                                               TxnRecorder& recorder, std::string name,
                                               Random random) = 0;
};

}  // namespace tinykv::grading
