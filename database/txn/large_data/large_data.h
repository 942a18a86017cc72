// LargeData has what a store needs for gigabytes, besides its storages (server/storage_chain.h):
// threads for loads, the deletion of ranges, the checks for breaks in the history, and the classes
// that save seeks and searches.
//
// Thread-safety: none, but the handlers are safe.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "database/history/guarded_reads.h"
#include "database/history/history_calls.h"
#include "database/history/range_deleter.h"
#include "database/server/storage_chain.h"
#include "database/txn/large_data/search_saver.h"
#include "database/txn/large_data/seek_saver.h"
#include "stage4-txn/server/verified_calls.h"

namespace tinykv::txn {

class LargeData {
 public:
  using PrewriteHandler = Handler<kvrpcpb::PrewriteRequest, kvrpcpb::PrewriteResponse>;

  // All arguments must outlive this object, which must outlive the requests.
  LargeData(const StoreParts& parts, const StorageChain& storages, TxnHandlers& handlers,
            const VerifiedCalls& verified, Cluster& cluster);

  // Returns a handler that obeys the HistoryGuard, if the store has one.
  template <typename Read>
  Read Guarded(Read read) const {
    if (storages_.history == nullptr) return read;
    return GuardRead({*storages_.history, parts_.store->views()}, std::move(read));
  }
  ChangesHandler WithCheckForBreaks(ChangesHandler read) {
    return GuardStream(caller_, std::move(read));
  }
  // Returns a handler that runs large requests on threads of their own.
  PrewriteHandler WithThreadsForLoads(PrewriteHandler prewrite);
  // Runs TxnHandlers::KvGC(), unless the region can be skipped.
  asio::awaitable<absl::StatusOr<kvrpcpb::GCResponse>> DeleteVersions(
      const kvrpcpb::GCRequest& request) {
    return searches_.Collect(std::bind_front(&TxnHandlers::KvGC, &handlers_), request);
  }

  // REQUIRES: the store has a scheduler.
  RangeDeleter& deleter() { return *deleter_; }

 private:
  void Collect(MetricSink& sink) const;

  const StoreParts& parts_;
  const StorageChain& storages_;
  TxnHandlers& handlers_;
  SearchSaver searches_;
  std::optional<SeekSaver> seeks_;
  ranges::ClusterCaller caller_;
  std::optional<RangeDeleter> deleter_;
  const std::unique_ptr<Metrics::Registration> collector_;
  const std::unique_ptr<Executor> loads_ = MakeThreadExecutor({.threads = 2, .name = "loads"});
};

}  // namespace tinykv::txn
