// A RegionReport describes the state of a region for /status, /metrics and the rpc StoreStatus.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <asio/awaitable.hpp>
#include <nlohmann/json_fwd.hpp>

#include "absl/status/statusor.h"
#include "common/base/metrics.h"
#include "common/server/server.h"
#include "stage2-raftkv/raftstore/store.h"
#include "stage2-raftkv/server/leader_address.h"

namespace tinykv {

// /status lists at most this many regions of a store, those with the lowest ids. With more regions,
// /metrics has totals instead of series for each region.
inline constexpr size_t kRegionsListedMax = 100;

struct RegionReport {
  metapb::Region region = {};
  raft::Role role = raft::Role::kFollower;
  raft::Term term = 0;
  StoreId leader_store = 0;  // 0: no leader is known
  raft::Index first_index = 0;
  raft::Index last_index = 0;
  raft::Index committed = 0;
  raft::Index applied = 0;
  uint64_t waiting_commands = 0;
  uint64_t waiting_reads = 0;
  std::string rejoining = {};  // what a rejoining peer waits for, else empty (rejoin.h)
  raft::Term last_term = 0;    // of the entry at last_index
};

// Asks the store's actor for reports, and blocks until it answers. Returns nothing after `timeout`,
// for example because the disk hangs. REQUIRES: not called on the store's executors.
std::optional<std::vector<RegionReport>> ReportRegions(raftstore::Store& store, Duration timeout);

// RegionCounts counts the regions of a store.
struct RegionCounts {
  uint64_t all = 0;
  uint64_t led = 0;             // The store leads them.
  uint64_t without_leader = 0;  // The store knows no leader of them.
};
RegionCounts CountRegions(const std::vector<RegionReport>& reports);

void CollectRegionMetrics(const std::vector<RegionReport>& reports, MetricSink& sink);

// Returns a list of JSON objects with the fields of the first kRegionsListedMax reports.
// docs/reference/metrics.md explains them.
nlohmann::json RegionStatus(const std::vector<RegionReport>& reports);

// RegionReportHandler answers the rpc StoreStatus, with which tinykv-ctl inspects a cluster.
//
// Thread-safety: safe.
class RegionReportHandler {
 public:
  // `store` and `monitor` must outlive the handler.
  RegionReportHandler(raftstore::Store& store, uint64_t cluster_id, StoreAddresses addresses,
                      bool has_transactions, const Monitor& monitor = Monitor::None())
      : store_(store),
        monitor_(monitor),
        cluster_id_(cluster_id),
        addresses_(std::move(addresses)),
        has_transactions_(has_transactions) {}

  RegionReportHandler(const RegionReportHandler&) = delete;
  RegionReportHandler& operator=(const RegionReportHandler&) = delete;

  // Waits for the store's actor, and therefore also for a disk that hangs.
  asio::awaitable<absl::StatusOr<kvrpcpb::StoreStatusResponse>> StoreStatus(
      const kvrpcpb::StoreStatusRequest& request);

 private:
  raftstore::Store& store_;
  const Monitor& monitor_;
  const uint64_t cluster_id_;
  const StoreAddresses addresses_;
  const bool has_transactions_;
};

// Makes `server` answer the rpc StoreStatus with `handler`, which must outlive the server.
void InstallStoreStatus(Server& server, RegionReportHandler& handler);

}  // namespace tinykv
