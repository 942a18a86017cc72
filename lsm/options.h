// This file defines the options for the engine, for reads and for writes.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/env/clock.h"
#include "common/env/executor.h"
#include "common/env/file_system.h"
#include "lsm/format/internal_key.h"

namespace tinykv {
class ReadBudget;
}  // namespace tinykv

namespace tinykv::lsm {

class Planner;
class Snapshot;
struct PlannerHost;

// A compaction filter returns true for an entry that its owner no longer needs, such as an old
// version. The compaction then drops the entry, which costs no write.
using CompactionFilter = std::function<bool(std::string_view key, std::string_view value)>;

struct Options {
  // `file_system` and `background` are the engine's environment. Both must be set and must outlive
  // the DB. Flushes and compactions run on `background`. Give it two threads, so that a flush need
  // not wait for a compaction. It must run all posted tasks, because Close() waits for them. Do not
  // post tasks that call the DB to `background`, because they could deadlock. In a simulation,
  // which has only one thread, a blocked write runs the tasks of `background` itself.
  FileSystem* file_system = nullptr;
  Executor* background = nullptr;
  // The clock is used only to measure the times in Statistics. If it is null, these times are zero.
  // It must outlive the DB.
  Clock* clock = nullptr;

  // This list names all column families. A ColumnFamilyId is an index into it. Open() creates
  // column families that do not exist yet.
  // Errors of Open(): kInvalidArgument if the database has a column family that is not listed.
  std::vector<std::string> column_families = {"default"};

  // These column families contain versioned keys: each key ends with a version of kVersionBytes.
  // Their Bloom filters ignore the version, so that a read with ReadOptions::prefix skips most
  // tables without the key. For tables of TableWriter, see `table_is_versioned`.
  // Errors of Open(): kInvalidArgument if a name is not in `column_families`.
  std::vector<std::string> versioned_column_families = {};

  // The owner can restore lost keys of these column families from elsewhere (lsm/damage.h). While
  // one of them has a damaged table, its compactions pause and writes continue. In other column
  // families, a compaction that needs a damaged block stops all writes.
  // Errors of Open(): kInvalidArgument if a name is not in `column_families`.
  std::vector<std::string> repairable_column_families = {};

  // Returns the filter for one compaction of a column family, or an empty function. The compaction
  // calls the filter on a background thread, in the order of the keys, with the newest value of
  // each key, unless a snapshot sees this value. It never asks about values in memtables, and it is
  // not known when a table will be compacted. A snapshot that is created during the compaction may
  // see an entry first and then no longer.
  std::function<CompactionFilter(ColumnFamilyId)> compaction_filter = {};

  // Errors of Open(): kNotFound if this is false and the database does not exist.
  bool create_if_missing = true;

  // The memtable, which all column families share, is flushed when it reaches this size.
  uint64_t memtable_bytes = 64 << 20;
  // Writers have to wait if the memtable is full and this many older ones are not flushed yet.
  int immutable_memtables_max = 2;

  // `block_bytes` is the target size of a data block before compression. `table_bytes` is the
  // target size of a table that a compaction writes.
  uint32_t block_bytes = 16 << 10;
  uint64_t table_bytes = 32 << 20;
  int bloom_bits_per_key = 10;  // 0 disables Bloom filters.
  int zstd_level = 1;           // 0 disables compression.

  // All tables share one cache for uncompressed blocks, which has this size.
  uint64_t block_cache_bytes = 128 << 20;

  // These parameters control leveled compaction. Level 0 is compacted when it has
  // `l0_compact_tables` tables. Writers are slowed down at `l0_slowdown_tables` and wait at
  // `l0_stop_tables`. The target size of level 1 is `level_bytes_base`. The target size of each
  // deeper level is `level_multiplier` times that of the level above.
  int l0_compact_tables = 4;
  int l0_slowdown_tables = 20;
  int l0_stop_tables = 36;
  uint64_t level_bytes_base = 256 << 20;
  int level_multiplier = 10;
  int levels = 7;

  // Set this if most writes are not synced, but a rare sync must be fast. The log then goes to the
  // disk in the background. Without syncs, this is a waste: most logs are removed before the kernel
  // would write them.
  bool write_back_log = false;

  // Only TableWriter uses this option. Set it to false for a table that will not be ingested here,
  // because it is sent to another machine and then removed. It may be lost in a crash.
  bool table_survives_crash = true;

  // The manifest is rewritten when the changes recorded since the last rewrite exceed this size.
  uint64_t manifest_bytes_max = 64 << 20;

  // The engine writes this number into its logs and its manifest. So the next Open() notices a log
  // that comes from another database. Use a new random number for each Open().
  uint64_t log_stamp = 0;

  // The course needs none of the following.

  // The tables of these column families are not compressed, which suits short-lived data.
  // Errors of Open(): kInvalidArgument if a name is not in `column_families`.
  std::vector<std::string> uncompressed_column_families = {};
  // If this is true, the indexes and filters of all tables count toward `block_cache_bytes`. When
  // they fill three quarters of it, further tables are read without their filters.
  bool cache_includes_indexes = false;
  // Only TableWriter uses this option. Set it for a table of a versioned column family.
  bool table_is_versioned = false;
  // Creates the planner of a database (lsm/db/planner.h). If this is empty, it has none.
  std::function<std::unique_ptr<Planner>(const PlannerHost&)> new_planner = {};
};

struct WriteOptions {
  // If true, the write survives power loss after Write() has returned OK. If false, it survives
  // only a crash of the process. Power loss may then remove this write together with all later
  // ones, because recovery restores a prefix of the writes.
  bool sync = true;
  // If true, Write() returns kUnavailable instead of waiting for a flush or a compaction.
  bool no_wait = false;
};

struct ReadOptions {
  // The read uses this snapshot, which must outlive the call or the iterator. Null means the newest
  // state at the time of the call.
  const Snapshot* snapshot = nullptr;
  // An iterator returns only keys in [lower_bound, upper_bound). An absent bound means no limit on
  // that side.
  std::optional<std::string> lower_bound = std::nullopt;
  std::optional<std::string> upper_bound = std::nullopt;
  // An iterator returns only keys with this prefix. In a versioned column family, the prefix must
  // be a whole key without its version.
  std::optional<std::string> prefix = std::nullopt;
  // Set this to false for large scans, which would evict useful blocks from the cache.
  bool fill_cache = true;
  // An iterator spends its steps from this budget, which must outlive it. It may be null.
  ReadBudget* budget = nullptr;
};

}  // namespace tinykv::lsm
