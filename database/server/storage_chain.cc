#include "database/server/storage_chain.h"

#include <chrono>
#include <utility>

#include "database/history/history_calls.h"
#include "database/txn/large_data/ingesting_storage.h"
#include "database/txn/leases/timestamp_leases.h"
#include "database/txn/locks/memory_locks.h"
#include "database/upgrades/format_level.h"

namespace tinykv::txn {

namespace {

// Puts a new storage on top of the chain, and returns it.
template <typename Wrapper, typename... Arguments>
Wrapper* AddOnTop(StorageChain& chain, Arguments&&... arguments) {
  auto wrapper = std::make_unique<Wrapper>(*chain.top, std::forward<Arguments>(arguments)...);
  Wrapper* const added = wrapper.get();
  chain.top = added;
  chain.owned.push_back(std::move(wrapper));
  return added;
}

lsm::Options IngestedTablesOf(const ServerConfig& config) {
  lsm::Options tables;
  tables.block_bytes = config.engine.block_bytes;
  tables.bloom_bits_per_key = static_cast<int>(config.engine.bloom_bits_per_key);
  tables.zstd_level = static_cast<int>(config.engine.zstd_level);
  return tables;
}

constexpr Monitor::Job kListBreaksJob = {
    .name = "list_breaks",
    .trouble = "cannot get the breaks in the history, which a new leader needs",
    .remedy = "check the network between them, also for large packets",
    .tolerance = std::chrono::seconds(3),
    .expiry = std::chrono::seconds(8),
    .is_remote = true};

asio::awaitable<absl::StatusOr<rangepb::DeletedRanges>> ListAndReport(
    ranges::ClusterCaller& scheduler, Monitor& monitor) {
  absl::StatusOr<rangepb::DeletedRanges> breaks = co_await ListBreaks(scheduler);
  monitor.Report(kListBreaksJob, breaks.status());
  co_return breaks;
}

HistoryGuard::AskBreaks BreaksOfScheduler(const StoreParts& parts) {
  // Requests of clients wait for the list of breaks, so this call must give up early.
  const ClientOptions options = {.address = parts.config.cluster.scheduler,
                                 .credentials = parts.server.credentials(),
                                 .deadline = std::chrono::seconds(2)};
  return [scheduler = std::make_shared<ranges::ClusterCaller>(options),
          &monitor = parts.server.monitor()] { return ListAndReport(*scheduler, monitor); };
}

}  // namespace

StorageChain MakeStorageChain(const StoreParts& parts, Executor& executor) {
  StorageChain chain = {.top = &parts.storage};
  // Without a scheduler, a store ingests nothing, and nothing changes old versions.
  if (parts.store != nullptr) {
    AddOnTop<TimestampLeases>(chain, parts.store->views(), parts.new_timestamp, SystemClock(),
                              executor);
    chain.has_timestamp_leases = true;
    chain.ingesting = AddOnTop<IngestingStorage>(
        chain, *parts.store, IngestedTablesOf(parts.config),
        [level = parts.format_level] { return level() >= control::kLevelOfIngestion; });
    chain.history = AddOnTop<HistoryGuard>(chain, BreaksOfScheduler(parts));
  }
  chain.locks = AddOnTop<MemoryLocks>(chain);
  return chain;
}

}  // namespace tinykv::txn
