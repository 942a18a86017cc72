// RunRandomTxn() runs one random transaction. Transactions of one workload often need the same
// keys.
#pragma once

#include <string>
#include <vector>

#include <asio/awaitable.hpp>

#include "absl/status/status.h"
#include "common/base/random.h"
#include "common/client/txn/database.h"
#include "graders/txn/txn_recorder.h"

namespace tinykv::grading {

enum class TxnWorkload {
  kBank,      // transfers between accounts, and audits of all accounts
  kAppend,    // Each value lists the transactions that have written it.
  kCounters,  // Each transaction increments several counters.
  kScans,     // inserts and deletes of many keys, and scans with limits in both directions
  kOnCall,    // Each transaction reads two keys and writes one of them. This causes write skew.
};
inline constexpr int kTxnWorkloads = 5;

// Returns keys at which the regions of a simulation may begin. Some are used by the workloads.
std::vector<std::string> TxnWorkloadBounds();

// Returns the error of the transaction. `name` must differ between all transactions.
asio::awaitable<absl::Status> RunRandomTxn(TxnWorkload workload, Database& database,
                                           TxnRecorder& recorder, std::string name, Random random);

}  // namespace tinykv::grading
