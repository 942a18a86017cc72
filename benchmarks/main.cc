// tinykv-bench compares TinyKV with other systems in one run. `./tinykv bench` builds and starts
// it.
#include <CLI/CLI.hpp>
#include <cstdio>
#include <cstring>

#include "benchmarks/cluster_bench.h"
#include "benchmarks/raft_bench.h"
#include "benchmarks/region_bench.h"
#include "benchmarks/region_cluster.h"
#include "benchmarks/scheduler_bench.h"
#include "benchmarks/server_bench.h"
#include "benchmarks/timestamp_bench.h"
#include "benchmarks/txn_bench.h"
#include "common/base/version.h"
#include "common/env/prepare_threads.h"

namespace {

int Report(const absl::Status& status) {
  if (status.ok()) return 0;
  std::fprintf(stderr, "tinykv-bench: %s\n", std::string(status.message()).c_str());
  return 1;
}

void AddServer(CLI::App& app, tinykv::bench::ServerBenchOptions& options) {
  CLI::App* server = app.add_subcommand(
      "server", "RawGet and RawPut (unsynced) against an empty echo rpc on the same gRPC server");
  server->add_option("--in-flight", options.in_flight, "calls in flight")
      ->check(CLI::Range(1, 4096))
      ->capture_default_str();
  server->add_option("--rounds", options.rounds, "number of rounds; the table shows medians")
      ->check(CLI::Range(1, 1000))
      ->capture_default_str();
  server->add_option("--seconds", options.seconds_per_workload, "seconds per workload and round")
      ->check(CLI::Range(1, 3600))
      ->capture_default_str();
  server->add_option("--keys", options.keys, "keys that are loaded first")
      ->check(CLI::Range(1, 100000000))
      ->capture_default_str();
  server->add_option("--value-bytes", options.value_bytes, "bytes in a value")
      ->check(CLI::Range(0, 1 << 20))
      ->capture_default_str();
  server->add_option("--connections", options.connections, "connections")
      ->check(CLI::Range(1, 256))
      ->capture_default_str();
  server->add_option("--json", options.json_file, "also write the rows to this file, as JSON");
}

CLI::App* AddRaft(CLI::App& app, tinykv::bench::RaftBenchOptions& options) {
  CLI::App* raft = app.add_subcommand(
      "raft", "proposals through three Raft cores in memory, compared with three plain logs");
  raft->add_option("--rounds", options.rounds, "number of rounds; the table shows medians")
      ->check(CLI::Range(1, 1000))
      ->capture_default_str();
  raft->add_option("--seconds", options.seconds_per_workload, "seconds per workload and round")
      ->check(CLI::Range(1, 3600))
      ->capture_default_str();
  raft->add_option("--value-bytes", options.value_bytes, "bytes in a value")
      ->check(CLI::Range(1, 1 << 20))
      ->capture_default_str();
  raft->add_option("--json", options.json_file, "also write the rows to this file, as JSON");
  return raft;
}

CLI::App* AddCluster(CLI::App& app, tinykv::bench::ClusterBenchOptions& options) {
  CLI::App* cluster = app.add_subcommand(
      "cluster", "puts and gets of a cluster of three stores, compared with empty calls and peers");
  cluster->add_option("--against", options.against, "also measure these peers: etcd, stage3, tls")
      ->delimiter(',')
      ->check(CLI::IsMember({"etcd", "stage3", "tls"}));
  cluster->add_option("--earlier", options.earlier, "also measure another build of stage2-server")
      ->check(CLI::ExistingFile);
  cluster->add_option("--only", options.only, "measure only these workloads, separated by commas")
      ->delimiter(',')
      ->check(CLI::IsMember(tinykv::bench::ClusterWorkloads()));
  cluster->add_option("--rounds", options.rounds, "number of rounds; the table shows medians")
      ->check(CLI::Range(1, 1000))
      ->capture_default_str();
  cluster->add_option("--seconds", options.seconds_per_workload, "seconds per workload and round")
      ->check(CLI::Range(1, 3600))
      ->capture_default_str();
  cluster->add_option("--warm-up", options.warm_up_seconds, "seconds before each measurement")
      ->check(CLI::Range(0, 3600))
      ->capture_default_str();
  cluster->add_option("--keys", options.keys, "keys that are loaded first")
      ->check(CLI::Range(1, 100000000))
      ->capture_default_str();
  cluster->add_option("--connections", options.connections, "connections to each leader")
      ->check(CLI::Range(1, 256))
      ->capture_default_str();
  cluster->add_option("--json", options.json_file, "also write the rows to this file, as JSON");
  // `./tinykv bench cluster` passes these flags. The help does not show them.
  cluster->add_option("--subject", options.subjects)->group("");
  cluster->add_option("--certificates", options.certificates)->group("");
  cluster->add_flag("--check", options.only_check)->group("");
  return cluster;
}

CLI::App* AddRegions(CLI::App& app, tinykv::bench::RegionBenchOptions& options) {
  CLI::App* regions = app.add_subcommand(
      "regions", "puts to many regions, and puts while regions split, move and change leaders");
  regions->add_option("--only", options.only, "measure only these workloads, separated by commas")
      ->delimiter(',')
      ->check(CLI::IsMember(tinykv::bench::RegionWorkloads()));
  regions->add_option("--rounds", options.rounds, "rounds of put; the table shows medians")
      ->check(CLI::Range(1, 1000))
      ->capture_default_str();
  regions->add_option("--seconds", options.seconds_per_workload, "seconds per put and round")
      ->check(CLI::Range(1, 3600))
      ->capture_default_str();
  regions->add_option("--changes", options.changes, "number of splits, and of transfers")
      ->check(CLI::Range(1, 1000))
      ->capture_default_str();
  regions->add_option("--moves", options.moves, "number of moves to another store")
      ->check(CLI::Range(1, 1000))
      ->capture_default_str();
  regions->add_option("--json", options.json_file, "also write the rows to this file, as JSON");
  // `./tinykv bench regions` passes these flags. The help does not show them.
  regions->add_option("--addresses", options.addresses)->group("");
  regions->add_flag("--check", options.only_check)->group("");
  return regions;
}

// `./tinykv bench idle` creates its regions with this command. The help does not show it.
CLI::App* AddSplit(CLI::App& app, std::string& addresses, uint32_t& count) {
  CLI::App* split = app.add_subcommand("split")->group("");
  split->add_option("--addresses", addresses)->required();
  split->add_option("--regions", count)->required()->check(CLI::PositiveNumber);
  return split;
}

CLI::App* AddTimestamps(CLI::App& app, tinykv::bench::TimestampBenchOptions& options) {
  CLI::App* tso = app.add_subcommand("tso", "timestamps of a scheduler with three members");
  tso->add_option("--rounds", options.rounds, "number of rounds; the table shows medians")
      ->check(CLI::Range(1, 1000))
      ->capture_default_str();
  tso->add_option("--seconds", options.seconds_per_workload, "seconds per workload and round")
      ->check(CLI::Range(1, 3600))
      ->capture_default_str();
  tso->add_option("--json", options.json_file, "also write the rows to this file, as JSON");
  // `./tinykv bench tso` passes these flags. The help does not show them.
  tso->add_option("--address", options.address)->group("");
  tso->add_option("--pids", options.pids)->delimiter(',')->group("");
  tso->add_flag("--check", options.only_check)->group("");
  return tso;
}

CLI::App* AddScheduler(CLI::App& app, tinykv::bench::SchedulerBenchOptions& options) {
  CLI::App* scheduler = app.add_subcommand(
      "scheduler", "processor time of a scheduler while the stores of a large cluster report");
  scheduler->add_option("--stores", options.stores, "number of stores")
      ->check(CLI::Range(3, 1000))
      ->capture_default_str();
  scheduler->add_option("--regions", options.regions, "number of regions")
      ->check(CLI::Range(1000, 1000000))
      ->capture_default_str();
  scheduler->add_option("--reports", options.reports_per_second, "reports of regions per second")
      ->check(CLI::Range(1000, 1000000))
      ->capture_default_str();
  scheduler->add_option("--seconds", options.seconds, "duration of the measurement")
      ->check(CLI::Range(1, 3600))
      ->capture_default_str();
  scheduler->add_option("--json", options.json_file, "also write the rows to this file, as JSON");
  // `./tinykv bench scheduler` passes these flags. The help does not show them.
  scheduler->add_option("--address", options.address)->group("");
  scheduler->add_option("--pids", options.pids)->delimiter(',')->group("");
  scheduler->add_flag("--check", options.only_check)->group("");
  return scheduler;
}

CLI::App* AddTxn(CLI::App& app, tinykv::bench::TxnBenchOptions& options) {
  CLI::App* txn = app.add_subcommand(
      "txn", "transactions on stores of stage 4, compared with raw requests and with peers");
  txn->add_option("--against", options.against, "also measure these peers: etcd, postgres")
      ->delimiter(',')
      ->check(CLI::IsMember({"etcd", "postgres"}));
  txn->add_option("--only", options.only, "measure only these workloads, separated by commas")
      ->delimiter(',')
      ->check(CLI::IsMember(tinykv::bench::TxnWorkloads()));
  txn->add_option("--rounds", options.rounds, "number of rounds; the table shows medians")
      ->check(CLI::Range(1, 1000))
      ->capture_default_str();
  txn->add_option("--seconds", options.seconds_per_workload, "seconds per workload and round")
      ->check(CLI::Range(1, 3600))
      ->capture_default_str();
  txn->add_option("--transactions", options.transactions, "transactions before the last scans")
      ->check(CLI::Range(1000, 100000000))
      ->capture_default_str();
  txn->add_option("--json", options.json_file, "also write the rows to this file, as JSON");
  // `./tinykv bench txn` passes these flags. The help does not show them.
  txn->add_option("--subject", options.subjects)->group("");
  txn->add_option("--pgbench", options.pgbench)->group("");
  txn->add_option("--folder", options.folder)->group("");
  txn->add_flag("--check", options.only_check)->group("");
  return txn;
}

}  // namespace

int main(int argc, char** argv) {
  // With `serve`, this program is the server under test, and it takes the flags of stage1-server.
  if (argc > 1 && std::strcmp(argv[1], "serve") == 0) {
    return tinykv::bench::ServeForBench(argc - 1, argv + 1);
  }

  // Keep the load generator from preempting the servers, so that it handles many answers in a row.
  tinykv::PrepareThreads();
  CLI::App app("Measures TinyKV and other systems in one run.", "tinykv-bench");
  app.set_version_flag("--version", tinykv::VersionLine(app.get_name()));
  app.require_subcommand(1);
  tinykv::bench::ServerBenchOptions server_options;
  AddServer(app, server_options);
  tinykv::bench::RaftBenchOptions raft_options;
  const CLI::App* raft = AddRaft(app, raft_options);
  tinykv::bench::ClusterBenchOptions cluster_options;
  const CLI::App* cluster = AddCluster(app, cluster_options);
  tinykv::bench::RegionBenchOptions region_options;
  const CLI::App* regions = AddRegions(app, region_options);
  tinykv::bench::TimestampBenchOptions timestamp_options;
  const CLI::App* timestamps = AddTimestamps(app, timestamp_options);
  tinykv::bench::SchedulerBenchOptions scheduler_options;
  const CLI::App* scheduler = AddScheduler(app, scheduler_options);
  tinykv::bench::TxnBenchOptions txn_options;
  const CLI::App* txn = AddTxn(app, txn_options);
  std::string addresses;
  uint32_t count = 0;
  const CLI::App* split = AddSplit(app, addresses, count);
  CLI11_PARSE(app, argc, argv);
  if (split->parsed()) return Report(tinykv::bench::RegionCluster(addresses).SplitInto(count));
  if (txn->parsed()) return Report(tinykv::bench::RunTxnBench(txn_options));
  if (scheduler->parsed()) return Report(tinykv::bench::RunSchedulerBench(scheduler_options));
  if (timestamps->parsed()) return Report(tinykv::bench::RunTimestampBench(timestamp_options));
  if (regions->parsed()) return Report(tinykv::bench::RunRegionBench(region_options));
  if (cluster->parsed()) return Report(tinykv::bench::RunClusterBench(cluster_options));
  if (raft->parsed()) return Report(tinykv::bench::RunRaftBench(raft_options));
  return Report(tinykv::bench::RunServerBench(server_options));
}
