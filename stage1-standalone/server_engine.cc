#include "stage1-standalone/server_engine.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <nlohmann/json.hpp>
#include <random>
#include <string>

#include "common/base/status.h"
#include "common/env/file_system.h"

namespace tinykv {
namespace {

// Field is a member of lsm::Statistics with its names in /status and in the metrics.
struct Field {
  uint64_t lsm::Statistics::*member;
  const char* status_name;
  const char* metric_name;
  const char* help;
};

constexpr Field kGauges[] = {
    {&lsm::Statistics::memtable_bytes, "memtable_bytes", "tinykv_engine_memtable_bytes",
     "Writes held in memory, in all memtables."},
    {&lsm::Statistics::immutable_memtables, "immutable_memtables",
     "tinykv_engine_immutable_memtables", "Full memtables that wait for their flush."},
    {&lsm::Statistics::live_snapshots, "live_snapshots", "tinykv_engine_live_snapshots",
     "Live snapshots, which keep old versions."},
    {&lsm::Statistics::block_cache_bytes, "block_cache_bytes", "tinykv_engine_block_cache_bytes",
     "Blocks of tables kept in memory."},
    {&lsm::Statistics::index_bytes, "index_bytes", "tinykv_engine_index_bytes",
     "Indexes and filters of tables kept in memory."},
    {&lsm::Statistics::pending_compaction_bytes, "pending_compaction_bytes",
     "tinykv_engine_pending_compaction_bytes",
     "Minimum bytes that compactions must still move to deeper levels."},
    {&lsm::Statistics::obsolete_tables, "obsolete_tables", "tinykv_engine_obsolete_tables",
     "Tables that compactions have replaced and readers still use."},
    {&lsm::Statistics::obsolete_table_bytes, "obsolete_table_bytes",
     "tinykv_engine_obsolete_table_bytes", "Bytes of the obsolete tables."},
};

constexpr Field kCounters[] = {
    {&lsm::Statistics::block_cache_hits, "block_cache_hits", "tinykv_engine_block_cache_hits_total",
     "Blocks found in the cache."},
    {&lsm::Statistics::block_cache_misses, "block_cache_misses",
     "tinykv_engine_block_cache_misses_total", "Blocks read from disk."},
    {&lsm::Statistics::bloom_filter_skips, "bloom_filter_skips",
     "tinykv_engine_bloom_filter_skips_total", "Table reads avoided by Bloom filters."},
    {&lsm::Statistics::writes, "writes", "tinykv_engine_writes_total", "Batches written."},
    {&lsm::Statistics::write_bytes, "write_bytes", "tinykv_engine_write_bytes_total",
     "Bytes of the batches written."},
    {&lsm::Statistics::wal_bytes, "wal_bytes", "tinykv_engine_wal_bytes_total",
     "Bytes appended to the write-ahead log."},
    {&lsm::Statistics::wal_syncs, "wal_syncs", "tinykv_engine_wal_syncs_total",
     "Syncs of the write-ahead log."},
    {&lsm::Statistics::flushes, "flushes", "tinykv_engine_flushes_total", "Memtables flushed."},
    {&lsm::Statistics::flush_bytes, "flush_bytes", "tinykv_engine_flush_bytes_total",
     "Bytes of tables written by flushes."},
    {&lsm::Statistics::ingested_bytes, "ingested_bytes", "tinykv_engine_ingested_bytes_total",
     "Bytes of tables added by ingestions."},
    {&lsm::Statistics::compactions, "compactions", "tinykv_engine_compactions_total",
     "Compactions done."},
    {&lsm::Statistics::compaction_bytes_read, "compaction_bytes_read",
     "tinykv_engine_compaction_read_bytes_total", "Bytes of tables read by compactions."},
    {&lsm::Statistics::compaction_bytes_written, "compaction_bytes_written",
     "tinykv_engine_compaction_written_bytes_total", "Bytes of tables written by compactions."},
    {&lsm::Statistics::write_stalls, "write_stalls", "tinykv_engine_write_stalls_total",
     "Writes that had to wait for a flush or a compaction, or were refused for it."},
};

double Seconds(Duration duration) { return std::chrono::duration<double>(duration).count(); }

}  // namespace

lsm::Options EngineOptions(const ServerConfig::Engine& engine, Executor& background) {
  std::random_device random;
  lsm::Options options = {.file_system = &PosixFileSystem(),
                          .background = &background,
                          .clock = &SystemClock(),
                          .memtable_bytes = engine.memtable_bytes,
                          .block_bytes = static_cast<uint32_t>(engine.block_bytes),
                          .table_bytes = engine.table_bytes,
                          .bloom_bits_per_key = static_cast<int>(engine.bloom_bits_per_key),
                          .zstd_level = static_cast<int>(engine.zstd_level),
                          .block_cache_bytes = engine.block_cache_bytes,
                          .manifest_bytes_max = 4 << 20,
                          .log_stamp = uint64_t{random()} << 32 | random(),
                          .cache_includes_indexes = engine.cache_includes_indexes};
  return options;
}

absl::Status ExplainOpenError(const absl::Status& error, const std::string& directory) {
  const auto with = [&error](std::string_view solution) {
    return WithMessage(error, Concat(MessageOf(error), ". ", solution));
  };
  switch (error.code()) {
    case absl::StatusCode::kFailedPrecondition:
      return with("Use the version of the server that has written this file, or a newer one");
    case absl::StatusCode::kInvalidArgument:
      return Annotate(with("The data belongs to another program; choose another --data"),
                      directory);
    case absl::StatusCode::kUnavailable:
      return with("Stop the program that has opened this database");
    case absl::StatusCode::kPermissionDenied:
      return with("Let the user of the server read and write the whole data directory");
    case absl::StatusCode::kResourceExhausted:
      return with("Free some disk space, or raise the limit for open files");
    case absl::StatusCode::kInternal:
      return with("Check the disk and its file system");
    default:
      return error;
  }
}

void CollectEngineMetrics(const lsm::Statistics& statistics, MetricSink& sink,
                          const EngineNames& names) {
  for (const Field& field : kGauges) {
    sink.Gauge(field.metric_name, field.help, static_cast<double>(statistics.*field.member),
               names.labels);
  }
  for (const Field& field : kCounters) {
    sink.Counter(field.metric_name, field.help, static_cast<double>(statistics.*field.member),
                 names.labels);
  }
  sink.Counter("tinykv_engine_wal_sync_seconds_total",
               "Time spent in syncs of the write-ahead log.", Seconds(statistics.wal_sync_time),
               names.labels);
  sink.Gauge("tinykv_engine_wal_sync_max_seconds",
             "The longest sync of the write-ahead log since the start.",
             Seconds(statistics.wal_sync_time_max), names.labels);
  sink.Gauge("tinykv_engine_writes_stalled",
             "1 if a write would wait for a flush or a compaction, else 0.",
             statistics.writes_stalled ? 1 : 0, names.labels);
  sink.Gauge("tinykv_engine_writes_stopped",
             "1 if a disk error has stopped all writes, else 0; /status shows the error.",
             statistics.write_error.ok() ? 0 : 1, names.labels);
  for (size_t cf = 0; cf < statistics.levels.size(); ++cf) {
    for (size_t level = 0; level < statistics.levels[cf].size(); ++level) {
      const lsm::LevelStatistics& at = statistics.levels[cf][level];
      MetricSink::Labels labels = names.labels;
      labels["column_family"] = names.column_families[cf];
      labels["level"] = std::to_string(level);
      sink.Gauge("tinykv_engine_level_tables", "Sorted tables of a level.", at.tables, labels);
      sink.Gauge("tinykv_engine_level_bytes", "Bytes of a level's tables.",
                 static_cast<double>(at.bytes), labels);
    }
  }
}

nlohmann::json EngineStatus(const lsm::Statistics& statistics, const EngineNames& names) {
  nlohmann::json status = nlohmann::json::object();
  for (const Field& field : kGauges) status[field.status_name] = statistics.*field.member;
  for (const Field& field : kCounters) status[field.status_name] = statistics.*field.member;
  status["wal_sync_seconds"] = Seconds(statistics.wal_sync_time);
  status["wal_sync_seconds_max"] = Seconds(statistics.wal_sync_time_max);
  status["writes_stalled"] = statistics.writes_stalled;
  status["write_error"] = statistics.write_error.ok() ? "" : statistics.write_error.ToString();
  for (size_t cf = 0; cf < statistics.levels.size(); ++cf) {
    nlohmann::json& levels = status["levels"][names.column_families[cf]];
    for (const lsm::LevelStatistics& level : statistics.levels[cf]) {
      levels.push_back({{"tables", level.tables}, {"bytes", level.bytes}});
    }
  }
  return status;
}

// Opening the store in the same process is as safe as a restart. The engines keep nothing in memory
// from before, and read everything from files. After a failed sync, some data of a file may be only
// in the cache of the kernel. Reads still return this data, but a later sync does not write it.
// Therefore recovery (lsm/db/recovery.cc) does not continue to use such files. It writes the
// entries of logs to new tables, and it writes a new manifest. Both are synced under new names
// before the old files are removed or overwritten. Tables were synced before the manifest named
// them. So everything that recovery has read is durable before the store acts on it.
bool HasDiskReserve(const ServerConfig& config) {
  // If the disk was already full at the first start, the data directory does not exist yet.
  std::string directory = config.data;
  while (!PosixFileSystem().Exists(directory)) directory = DirectoryOf(directory);
  const auto free_bytes = FreeBytes(directory);
  if (!free_bytes.ok() || *free_bytes < config.raft.disk_reserve / 2) return false;
  // The free space says nothing about the user's quota. So try to get some of it.
  const int probe = open(directory.c_str(), O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
  if (probe < 0) return errno != EDQUOT;
  const auto bytes = static_cast<off_t>(config.raft.disk_reserve / 2);
  const bool is_within_quota = fallocate(probe, 0, 0, bytes) == 0 || errno != EDQUOT;
  close(probe);
  return is_within_quota;
}

}  // namespace tinykv
