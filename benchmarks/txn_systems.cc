#include "benchmarks/txn_systems.h"

#include <algorithm>
#include <utility>

#include "benchmarks/load.h"
#include "benchmarks/region_cluster.h"
#include "benchmarks/servers.h"
#include "benchmarks/txn_calls.h"
#include "common/base/status.h"

namespace tinykv::bench {
namespace {

constexpr uint32_t kTxnConnections = 4;
constexpr uint32_t kTxnStores = 3;
constexpr uint32_t kRowsPerFill = 250;

absl::StatusOr<TxnStores> OpenStores(const std::string& name, const TxnBenchOptions& options) {
  TKV_ASSIGN_OR_RETURN(Servers servers, FindServers(name, options.subjects));
  TxnStores stores;
  stores.pids = std::move(servers.pids);
  std::string leader = servers.address;
  if (name != "one-store") {
    const RegionCluster cluster(servers.address);
    TKV_RETURN_IF_ERROR(cluster.WaitForPeers("", kTxnStores));
    TKV_ASSIGN_OR_RETURN(RegionCluster::Routes routes, cluster.GatherLeaders());
    stores.regions = std::move(routes.regions);
    leader = std::move(routes.address);
  }
  TKV_ASSIGN_OR_RETURN(stores.leader, UnaryClient::Connect(leader, kTxnConnections));
  if (name == "raw") {
    TKV_ASSIGN_OR_RETURN(stores.connection, Connection::Open({.address = leader}));
  } else {
    TKV_ASSIGN_OR_RETURN(stores.database, Database::Open({.address = leader},
                                                         {.isolation = IsolationLevel::kSnapshot}));
  }
  return stores;
}

absl::Status FillRows(const std::string& what, const CallOptions& rows, uint32_t rows_per_call,
                      const StartCall& start) {
  const LoadResult result = RunLoad(
      {.in_flight = rows.in_flight, .calls = rows.keys / rows_per_call}, SystemClock(), start);
  if (result.errors == 0) return absl::OkStatus();
  return Internal("loading ", what, ": ", result.errors,
                  " calls failed, the first with: ", result.first_error);
}

absl::Status FillDatabase(const TxnStores& stores, const CallOptions& rows) {
  const CallOptions calls = stores.With(rows, 8);
  const uint32_t rows_per_call = std::min(rows.keys, kRowsPerFill);
  return FillRows(rows.key_prefix, calls, rows_per_call,
                  FillCalls(*stores.database, calls, rows_per_call));
}

absl::Status FillPostgres(PgbenchOptions postgres) {
  postgres.script = Concat("CREATE TABLE pairs (key bigint PRIMARY KEY, value text NOT NULL);\n",
                           "INSERT INTO pairs SELECT key, repeat('1', ", kTxnRows.value_bytes,
                           ") FROM generate_series(0, ", kTxnRows.keys - 1, ") AS key;\n",
                           "VACUUM ANALYZE pairs;\n");
  return RunPgbench(postgres).status();
}

absl::Status FillAll(const TxnSystems& systems) {
  TKV_RETURN_IF_ERROR(FillDatabase(systems.tinykv, kTxnRows));
  TKV_RETURN_IF_ERROR(FillDatabase(systems.one_store, kTxnRows));
  TKV_RETURN_IF_ERROR(FillDatabase(systems.tinykv, kAccounts));
  TKV_RETURN_IF_ERROR(FillDatabase(systems.tinykv, kOneAccount));
  for (int version = 0; version < 5; ++version) {
    TKV_RETURN_IF_ERROR(FillDatabase(systems.tinykv, kRewrittenRows));
  }
  CallOptions raw = systems.raw.With(kTxnRows, 256);
  raw.in_order = true;
  TKV_RETURN_IF_ERROR(FillRows("raw keys", raw, 1, RawPutCalls(*systems.raw.leader, raw)));
  if (systems.etcd != nullptr) {
    TKV_RETURN_IF_ERROR(FillRows("etcd", raw, 1, EtcdPutCalls(*systems.etcd, raw)));
  }
  return systems.postgres ? FillPostgres(*systems.postgres) : absl::OkStatus();
}

}  // namespace

absl::StatusOr<TxnSystems> TxnSystems::Open(const TxnBenchOptions& options) {
  const auto is_wanted = [&](const char* peer) {
    return std::find(options.against.begin(), options.against.end(), peer) != options.against.end();
  };
  TxnSystems systems;
  TKV_ASSIGN_OR_RETURN(systems.raw, OpenStores("raw", options));
  TKV_ASSIGN_OR_RETURN(systems.tinykv, OpenStores("tinykv", options));
  TKV_ASSIGN_OR_RETURN(systems.one_store, OpenStores("one-store", options));
  if (is_wanted("etcd")) {
    TKV_ASSIGN_OR_RETURN(const Servers servers, FindServers("etcd", options.subjects));
    TKV_ASSIGN_OR_RETURN(systems.etcd, UnaryClient::Connect(servers.address, kTxnConnections));
  }
  if (is_wanted("postgres")) {
    TKV_ASSIGN_OR_RETURN(const Servers servers, FindServers("postgres", options.subjects));
    systems.postgres = {
        .program = options.pgbench, .socket = servers.address, .folder = options.folder};
  }
  TKV_RETURN_IF_ERROR(FillAll(systems));
  return systems;
}

}  // namespace tinykv::bench
