// RangeDeleter serves KvDeleteRange and UnsafeDestroyRange. A deletion in a region has these steps:
//
//   1. Keep readers out, and record a break (history_guard.h). The scheduler returns a timestamp.
//   2. Resolve the locks in the range whose transactions have ended. The others commit afterwards.
//   3. Erase the versions up to the timestamp (erase_versions.h).
//
// Clients send UnsafeDestroyRange to all stores at once. Each store forwards it to the leader of
// the first key, which makes one pass over all regions for these calls, with one timestamp.
//
// Thread-safety: none, but the handlers are safe.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "database/client/cluster_caller.h"
#include "database/history/erase_versions.h"
#include "database/history/history_guard.h"
#include "database/tikv/tikv_service.h"
#include "stage2-raftkv/raftstore/store.h"
#include "stage4-txn/server/verified_calls.h"

namespace tinykv::txn {

class RangeDeleter {
 public:
  // All references must outlive the requests.
  struct Parts {
    ranges::ClusterCaller& caller;
    HistoryGuard& guard;
    Storage& storage;
    raftstore::Store& store;
    Cluster& cluster;
    TxnHandlers& handlers;
    const VerifiedCalls& verified;
    const HandlerRunner& runner;
  };

  explicit RangeDeleter(const Parts& parts) : parts_(parts) {}

  void AddTo(TikvService& service);

 private:
  using Request = rangepb::DeleteRangeRequest;

  using Done = absl::AnyInvocable<void(absl::Status)>;

  // Pass is one deletion of a range in all regions.
  struct Pass {
    std::set<StoreId> stores = {};  // that the client has called
    std::vector<Done> waiting = {};
  };

  asio::awaitable<absl::Status> Delete(const Request& request);
  asio::awaitable<absl::Status> Destroy(const Request& request);
  // Waits for the running pass over the same range, or begins a new one.
  void JoinPass(const Request& request, Done done);

  // The remaining methods block.
  absl::Status DeleteEverywhere(const Request& request);
  absl::Status DeleteInRegion(const Request& request);
  // Returns the context of the leader, if its region has the whole range.
  absl::StatusOr<kvrpcpb::Context> CheckRegion(const Request& request);
  // Adds the transactions that are still running to `erasure`.
  absl::Status ResolveLocks(const kvrpcpb::Context& leader, const Request& request,
                            Erasure& erasure);
  absl::Status Resolve(const kvrpcpb::Context& leader, const kvrpcpb::LockInfo& lock,
                       Erasure& erasure);
  absl::Status Erase(const kvrpcpb::Context& leader, Erasure erasure);

  const Parts parts_;
  ranges::ClusterCaller& caller_ = parts_.caller;
  Mutex mutex_;  // also guards the passes
  // By start and end, the last pass over each range, until it ends.
  std::map<std::pair<std::string, std::string>, std::shared_ptr<Pass>> passes_
      ABSL_GUARDED_BY(mutex_);
  const std::unique_ptr<Executor> finding_ = MakeThreadExecutor({.name = "find-range"});
  const std::unique_ptr<Executor> deleting_ = MakeThreadExecutor({.name = "delete-range"});
  const std::unique_ptr<Executor> destroying_ = MakeThreadExecutor({.name = "destroy-range"});
};

}  // namespace tinykv::txn
