// This file defines the data that all parts of an open database share.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <string>
#include <utility>

#include "lsm/options.h"
#include "lsm/table/block_cache.h"

namespace tinykv::lsm {

// Counters contains the counters of Statistics (lsm/db.h). They are relaxed atomics: each one is
// correct, but a reader may see them at slightly different moments.
struct Counters {
  std::atomic<uint64_t> bloom_filter_skips = 0;
  std::atomic<uint64_t> writes = 0;
  std::atomic<uint64_t> write_bytes = 0;
  std::atomic<uint64_t> wal_bytes = 0;
  std::atomic<uint64_t> wal_syncs = 0;
  std::atomic<uint64_t> wal_sync_nanoseconds = 0;
  std::atomic<uint64_t> wal_sync_nanoseconds_max = 0;
  std::atomic<uint64_t> flushes = 0;
  std::atomic<uint64_t> flush_bytes = 0;
  std::atomic<uint64_t> compactions = 0;
  std::atomic<uint64_t> compaction_bytes_read = 0;
  std::atomic<uint64_t> compaction_bytes_written = 0;
  std::atomic<uint64_t> write_stalls = 0;
  std::atomic<uint64_t> ingested_bytes = 0;
};

inline void AddTo(std::atomic<uint64_t>& counter, uint64_t amount = 1) {
  counter.fetch_add(amount, std::memory_order_relaxed);
}

// Context contains the data that all parts of an open database share. It must outlive every table
// of the database.
//
// Thread-safety: safe.
struct Context {
  Context(Options database_options, std::string path)
      : options(std::move(database_options)),
        directory(std::move(path)),
        block_cache(options.block_cache_bytes, options.cache_includes_indexes) {}

  FileSystem& file_system() const { return *options.file_system; }

  // Returns a number that no file of the database has had before.
  FileNumber NewFileNumber() { return next_file_number.fetch_add(1, std::memory_order_relaxed); }

  // Returns true if the keys of the column family end with a version.
  bool IsVersioned(ColumnFamilyId column_family) const {
    const auto& names = options.versioned_column_families;
    return std::find(names.begin(), names.end(), options.column_families[column_family]) !=
           names.end();
  }

  // Returns true if the owner can restore lost keys of the column family.
  bool IsRepairable(ColumnFamilyId column_family) const {
    const auto& names = options.repairable_column_families;
    return std::count(names.begin(), names.end(), options.column_families[column_family]) > 0;
  }

  // Returns the options with which the tables of the column family are built.
  Options TableOptions(ColumnFamilyId column_family) const {
    const auto& names = options.uncompressed_column_families;
    Options result = options;
    if (std::count(names.begin(), names.end(), options.column_families[column_family]) > 0) {
      result.zstd_level = 0;
    }
    return result;
  }

  const Options options;
  const std::string directory;
  BlockCache block_cache;
  std::atomic<FileNumber> next_file_number = 1;
  Counters counters;
};

}  // namespace tinykv::lsm
