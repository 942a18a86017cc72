#include "stage4-txn/server/large_data.h"

#include <utility>

#include <asio/co_spawn.hpp>

#include "common/env/coroutine.h"
#include "stage3-multiraft/extras/care/format_level.h"
#include "stage4-txn/extras/ranges/range_deleter.h"
#include "stage4-txn/extras/scale/ingesting_storage.h"
#include "stage4-txn/extras/scale/unchanged_regions.h"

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

  Storage& storage() override { return unchanged_; }

  void Install(Server& server, VerifiedCalls& calls, Cluster& cluster) override {
    if (parts_.store != nullptr) {
      const ClientOptions scheduler = {.address = parts_.config.cluster.scheduler,
                                       .credentials = server.credentials(),
                                       .deadline = std::chrono::seconds(20)};
      deleter_.emplace(RangeDeleter::Parts{.scheduler = scheduler,
                                           .key_bytes_max = parts_.config.limits.key_bytes,
                                           .storage = unchanged_,
                                           .store = *parts_.store,
                                           .cluster = cluster,
                                           .verified = calls,
                                           .runner = server.runner()},
                       server.handlers());
    }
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
  }

 private:
  void Collect(MetricSink& sink) const {
    sink.Counter("tinykv_txn_ingested_total", "Transactions that were written as sorted tables.",
                 ingesting_ != nullptr ? static_cast<double>(ingesting_->ingested()) : 0);
    sink.Counter("tinykv_txn_gc_skipped_total", "Regions that a garbage collection has skipped.",
                 static_cast<double>(unchanged_.skipped()));
  }

  const Parts parts_;
  const std::unique_ptr<IngestingStorage> ingesting_;  // may be null
  UnchangedRegions unchanged_;
  std::optional<RangeDeleter> deleter_;
  const std::unique_ptr<Metrics::Registration> collector_;
  const std::unique_ptr<Executor> loads_ = MakeThreadExecutor({.threads = 2, .name = "loads"});
};

}  // namespace

std::unique_ptr<LargeData> LargeData::Make(const Parts& parts) {
  return std::make_unique<LargeDataOfProduct>(parts);
}

}  // namespace tinykv::txn
