#include "stage4-txn/server/large_data.h"

#include <exception>
#include <optional>
#include <utility>

#include <asio/co_spawn.hpp>

#include "common/env/coroutine.h"
#include "stage3-multiraft/product/upgrades/format_level.h"
#include "stage3-multiraft/server/care.h"
#include "stage4-txn/product/ranges/guarded_reads.h"
#include "stage4-txn/product/ranges/history_calls.h"
#include "stage4-txn/product/ranges/range_deleter.h"
#include "stage4-txn/product/scale/ingesting_storage.h"
#include "stage4-txn/product/scale/unchanged_regions.h"

namespace tinykv::txn {
namespace {

std::unique_ptr<IngestingStorage> MakeIngesting(const LargeData::Parts& parts) {
  if (parts.store == nullptr) return nullptr;
  lsm::Options tables;
  tables.block_bytes = parts.config.engine.block_bytes;
  tables.bloom_bits_per_key = static_cast<int>(parts.config.engine.bloom_bits_per_key);
  tables.zstd_level = static_cast<int>(parts.config.engine.zstd_level);
  return std::make_unique<IngestingStorage>(
      parts.storage, *parts.store, std::move(tables),
      [level = parts.format_level] { return level() >= care::kLevelOfIngestion; });
}

class LargeDataOfProduct final : public LargeData {
 public:
  explicit LargeDataOfProduct(const Parts& parts)
      : LargeData(parts.storage),
        parts_(parts),
        ingesting_(MakeIngesting(parts)),
        unchanged_(ingesting_ != nullptr ? *ingesting_ : parts.storage, parts.new_timestamp,
                   parts.config.txn.manual_gc ? Duration(0) : parts.config.txn.keep_versions),
        collector_(parts.metrics.AddCollector([this](MetricSink& sink) { Collect(sink); })) {}

  // Without a scheduler, nothing changes old versions.
  Storage& storage() override {
    if (parts_.store == nullptr) return unchanged_;
    return guard_;
  }

  void Install(Server& server, VerifiedCalls& calls, Cluster& cluster) override {
    const ServerConfig& config = parts_.config;
    ClientOptions scheduler = {
        .address = parts_.store != nullptr ? config.cluster.scheduler : AddressOf(config),
        .credentials = server.credentials(),
        .deadline = std::chrono::seconds(20)};
    caller_.emplace(scheduler, std::bind_front(&HandlerRunner::CheckOpen, &server.runner()));
    // Requests of clients wait for the list of breaks, so that call must give up early.
    scheduler.deadline = std::chrono::seconds(2);
    if (parts_.store != nullptr) lister_.emplace(scheduler);
    GuardStreams(*caller_, server.handlers());
    if (parts_.store != nullptr) InstallBreaks(server, calls, cluster);
    calls.delete_versions() =
        std::bind_front(&UnchangedRegions::Collect, &unchanged_, calls.delete_versions());
    auto& prewrite = server.handlers().kv_prewrite;
    prewrite = [this, run = prewrite](const kvrpcpb::PrewriteRequest& request) {
      const bool is_large =
          request.mutations_size() > 1 && request.ByteSizeLong() >= kIngestedBytesMin;
      if (!is_large) return run(request);
      // The threads of gRPC also carry Raft's messages and the timestamps, which must not wait.
      return asio::co_spawn(AsioExecutor(*loads_), run(request), asio::use_awaitable);
    };
  }

  void AddTikvCalls(TikvService& service) override {
    parts_.add_store_calls(service);
    deleter_->AddTo(service);
    GuardReads({guard_, parts_.store->views()}, service);
  }

 private:
  void InstallBreaks(Server& server, VerifiedCalls& calls, Cluster& cluster) {
    GuardReads({guard_, parts_.store->views()}, server.handlers());
    deleter_.emplace(RangeDeleter::Parts{.caller = *caller_,
                                         .guard = guard_,
                                         .key_bytes_max = parts_.config.limits.key_bytes,
                                         .storage = unchanged_,
                                         .store = *parts_.store,
                                         .cluster = cluster,
                                         .verified = calls,
                                         .runner = server.runner()},
                     server.handlers());
    parts_.care->IngestWith(
        [this](raft_cmdpb::RaftCmdRequest command, raftstore::CommandDone done) {
          asio::co_spawn(InlineExecutor(),
                         IngestAsBreak(*caller_, guard_, *parts_.store, std::move(command)),
                         [done = std::move(done)](const std::exception_ptr& error,
                                                  const absl::Status& status) mutable {
                           done(error == nullptr ? status : Internal("the ingestion has failed"));
                         });
        });
  }

  void Collect(MetricSink& sink) const {
    sink.Counter("tinykv_txn_ingested_total", "Transactions that were written as sorted tables.",
                 ingesting_ != nullptr ? static_cast<double>(ingesting_->ingested()) : 0);
    sink.Counter("tinykv_txn_gc_skipped_total", "Regions that a garbage collection has skipped.",
                 static_cast<double>(unchanged_.skipped()));
  }

  const Parts parts_;
  const std::unique_ptr<IngestingStorage> ingesting_;  // may be null
  UnchangedRegions unchanged_;
  std::optional<ranges::ClusterCaller> caller_;  // Install() sets both.
  std::optional<ranges::ClusterCaller> lister_;
  HistoryGuard guard_{unchanged_, [this] { return ListBreaks(*lister_); }};
  std::optional<RangeDeleter> deleter_;
  const std::unique_ptr<Metrics::Registration> collector_;
  const std::unique_ptr<Executor> loads_ = MakeThreadExecutor({.threads = 2, .name = "loads"});
};

}  // namespace

std::unique_ptr<LargeData> LargeData::Make(const Parts& parts) {
  return std::make_unique<LargeDataOfProduct>(parts);
}

}  // namespace tinykv::txn
