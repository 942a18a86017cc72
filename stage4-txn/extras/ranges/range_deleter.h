// RangeDeleter serves KvDeleteRange and UnsafeDestroyRange. A deletion in a region has these steps:
//
//   1. Tell the scheduler, which returns a timestamp. Change streams over the range now fail.
//   2. Resolve the locks in the range whose transactions have ended. The others commit afterwards.
//   3. Erase the versions up to the timestamp (erase_versions.h).
//   4. Tell the scheduler again, for the streams that have begun meanwhile.
//
// Thread-safety: none, but the handlers are safe.
#pragma once

#include <memory>

#include "stage2-raftkv/raftstore/store.h"
#include "stage3-multiraft/extras/ranges/cluster_caller.h"
#include "stage3-multiraft/extras/tikv/tikv_service.h"
#include "stage4-txn/extras/ranges/erase_versions.h"
#include "stage4-txn/server/verified_calls.h"

namespace tinykv::txn {

class RangeDeleter {
 public:
  // All references must outlive the requests.
  struct Parts {
    ClientOptions scheduler;
    uint64_t key_bytes_max;
    Storage& storage;
    raftstore::Store& store;
    Cluster& cluster;
    const VerifiedCalls& verified;
    const HandlerRunner& runner;
  };

  // Uses the handlers of transactions, and makes that of change streams notice deletions.
  RangeDeleter(const Parts& parts, TinyKvHandlers& handlers);

  void AddTo(TikvService& service);

 private:
  using Request = rangepb::DeleteRangeRequest;

  asio::awaitable<absl::StatusOr<kvextpb::ChangesResponse>> ReadChanges(
      const kvextpb::ChangesRequest& request);

  // The remaining methods block.
  absl::Status DeleteEverywhere(const Request& request);
  absl::Status DeleteInRegion(const Request& request);
  // Returns the context of the leader, if its region has the whole range.
  absl::StatusOr<kvrpcpb::Context> CheckRegion(const Request& request);
  absl::StatusOr<uint64_t> TellScheduler(const Request& request);
  // Adds the transactions that are still running to `erasure`.
  absl::Status ResolveLocks(const kvrpcpb::Context& leader, const Request& request,
                            Erasure& erasure);
  absl::Status Resolve(const kvrpcpb::Context& leader, const kvrpcpb::LockInfo& lock,
                       Erasure& erasure);
  absl::Status Erase(const kvrpcpb::Context& leader, Erasure erasure);

  const Parts parts_;
  const TinyKvHandlers handlers_;
  ranges::ClusterCaller caller_{parts_.scheduler, [this] { return parts_.runner.CheckOpen(); }};
  // Deletions run one at a time. So if several stores ask for the same one, only the first writes.
  const std::unique_ptr<Executor> deleting_ = MakeThreadExecutor({.name = "delete-range"});
  const std::unique_ptr<Executor> destroying_ = MakeThreadExecutor({.name = "destroy-range"});
};

}  // namespace tinykv::txn
