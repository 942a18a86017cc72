// TxnSystems are the systems that `tinykv-bench txn` compares. All of them contain the same rows.
#pragma once

#include <sys/types.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "benchmarks/calls.h"
#include "benchmarks/pgbench.h"
#include "benchmarks/txn_bench.h"
#include "benchmarks/unary_client.h"
#include "common/client/connection.h"
#include "common/client/region_routes.h"
#include "common/client/txn/database.h"

namespace tinykv::bench {

// All systems have these rows. The table of PostgreSQL is `pairs`, with the columns `key`, a
// number, and `value`.
inline const CallOptions kTxnRows = {.keys = 50000};
// Stage 4 also has rows with five versions, and accounts.
inline const CallOptions kRewrittenRows = {.keys = 10000, .key_prefix = "five-"};
inline const CallOptions kAccounts = {.keys = 8, .value_bytes = 6, .key_prefix = "account-"};
inline const CallOptions kOneAccount = {.keys = 1, .value_bytes = 6, .key_prefix = "lonely-"};

// TxnStores are one or three stores.
struct TxnStores {
  std::vector<pid_t> pids;
  std::unique_ptr<UnaryClient> leader;  // calls the leader of all regions
  std::optional<RegionRoutes> regions;  // empty for a standalone server
  // One of these clients is null: stage 3 has raw keys, and stage 4 has transactions.
  std::unique_ptr<Connection> connection;
  std::unique_ptr<Database> database;

  // Returns `calls` for these stores.
  CallOptions With(CallOptions calls, uint32_t in_flight) const {
    calls.in_flight = in_flight;
    calls.regions = regions ? &*regions : nullptr;
    return calls;
  }
};

struct TxnSystems {
  TxnStores raw;
  TxnStores tinykv;
  TxnStores one_store;
  std::unique_ptr<UnaryClient> etcd;       // null if it is not measured
  std::optional<PgbenchOptions> postgres;  // empty if it is not measured

  // Connects to the systems that `options` names, and loads the rows.
  // Errors: a subject is missing or does not answer.
  static absl::StatusOr<TxnSystems> Open(const TxnBenchOptions& options);
};

}  // namespace tinykv::bench
