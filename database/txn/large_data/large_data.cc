#include "database/txn/large_data/large_data.h"

#include <exception>

#include <asio/co_spawn.hpp>

#include "common/env/coroutine.h"
#include "database/txn/large_data/ingesting_storage.h"
#include "stage2-raftkv/server/store_server.h"
#include "stage3-multiraft/server/hooks.h"

namespace tinykv::txn {

LargeData::LargeData(const StoreParts& parts, const StorageChain& storages, TxnHandlers& handlers,
                     const VerifiedCalls& verified, Cluster& cluster)
    : parts_(parts),
      storages_(storages),
      handlers_(handlers),
      searches_(parts.storage, handlers.leader_writes(), parts.new_timestamp,
                parts.config.txn.manual_gc ? Duration(0) : parts.config.txn.keep_versions),
      caller_({.address = parts.store != nullptr ? parts.config.cluster.scheduler
                                                 : AddressOf(parts.config),
               .credentials = parts.server.credentials(),
               .deadline = std::chrono::seconds(20)},
              std::bind_front(&HandlerRunner::CheckOpen, &parts.server.runner())),
      collector_(parts.metrics.AddCollector([this](MetricSink& sink) { Collect(sink); })) {
  if (parts.store == nullptr) return;
  seeks_.emplace(handlers.leader_writes(), *storages.history);
  handlers.set_prewrite_view(std::bind_front(&SeekSaver::ViewSince, &*seeks_));
  deleter_.emplace(RangeDeleter::Parts{.caller = caller_,
                                       .guard = *storages.history,
                                       .storage = *storages.ingesting,
                                       .store = *parts.store,
                                       .cluster = cluster,
                                       .handlers = handlers,
                                       .verified = verified,
                                       .runner = parts.server.runner()});
  parts.hooks->IngestWith([this](raft_cmdpb::RaftCmdRequest command, raftstore::CommandDone done) {
    StartCoroutine(InlineExecutor(),
                   IngestAsBreak(caller_, *storages_.history, *parts_.store, std::move(command)),
                   [done = std::move(done)](const std::exception_ptr& error,
                                            const absl::Status& status) mutable {
                     done(error == nullptr ? status : Internal("the ingestion has failed"));
                   });
  });
}

LargeData::PrewriteHandler LargeData::WithThreadsForLoads(PrewriteHandler prewrite) {
  return [this, run = std::move(prewrite)](const kvrpcpb::PrewriteRequest& request) {
    const bool is_large =
        request.mutations_size() > 1 && request.ByteSizeLong() >= kIngestedBytesMin;
    if (!is_large) return run(request);
    // The threads of gRPC also carry Raft's messages and the timestamps, which must not wait.
    return asio::co_spawn(AsioExecutor(*loads_), run(request), asio::use_awaitable);
  };
}

void LargeData::Collect(MetricSink& sink) const {
  const IngestingStorage* const ingesting = storages_.ingesting;
  sink.Counter("tinykv_txn_ingested_total", "Transactions that were written as sorted tables.",
               ingesting != nullptr ? static_cast<double>(ingesting->ingested()) : 0);
  sink.Counter("tinykv_txn_saved_seeks_total", "Written keys that needed no search for a conflict.",
               seeks_ ? static_cast<double>(seeks_->saved_seeks()) : 0);
  sink.Counter("tinykv_txn_gc_skipped_total", "Regions that a garbage collection has skipped.",
               static_cast<double>(searches_.skipped()));
}

}  // namespace tinykv::txn
