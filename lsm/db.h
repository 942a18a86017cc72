// DB is an embedded, ordered, crash-safe key-value store. It is the public interface of the engine.
//
//   Options options{.file_system = &PosixFileSystem(), .background = executor.get()};
//   TKV_ASSIGN_OR_RETURN(auto db, DB::Open(options, "data"));
//   WriteBatch batch;
//   batch.Put(0, "key", "value");
//   TKV_RETURN_IF_ERROR(db->Write({.sync = true}, batch));
//
// DB is a log-structured merge tree (O'Neil et al., 1996). A write goes to the write-ahead log and
// to a memtable. Full memtables are flushed to sorted tables in level 0. Compactions merge tables
// into deeper levels.
//
// Durability contract:
//   1. After a write with `sync` has returned OK, it survives power loss.
//   2. Recovery restores a prefix of the writes, in the order of their sequence numbers. The prefix
//      contains every synced write, and every batch is restored completely or not at all.
//   3. Recovery silently removes a torn tail, which is the incomplete end that a crash leaves in a
//      log. Damage anywhere else is an error that names the file and the offset.
//   4. After a failed write or sync, for example on a full disk, the engine stops writes: each one
//      returns this first error until the DB is reopened. Reads still work.
//
// Keys and values are arbitrary bytes. The empty key is valid. Keys are ordered as unsigned bytes.
//
// Thread-safety: safe.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/env/clock.h"
#include "lsm/damage.h"
#include "lsm/iterator.h"
#include "lsm/key_range.h"
#include "lsm/options.h"
#include "lsm/write_batch.h"

namespace tinykv::lsm {

inline constexpr size_t kKeyBytesMax = 64 << 10;
inline constexpr size_t kBatchBytesMax = 256 << 20;

// Snapshot is a view of the database at one sequence number. Compactions keep all versions that a
// live snapshot sees, so an old snapshot costs disk space. It must be destroyed before its DB.
class Snapshot {
 public:
  virtual ~Snapshot() = default;
  virtual SequenceNumber sequence() const = 0;
};

// Ingestion is one atomic change to several column families. Its parts are applied in the order
// `cleared`, `files`, `batch`. Later parts override earlier ones.
struct Ingestion {
  // Range is a key range to delete, as WriteBatch::DeleteRange() does.
  struct Range {
    ColumnFamilyId column_family = 0;
    std::string begin = {};
    std::optional<std::string> end = {};
  };
  // File is a sorted table that TableWriter finished. It must be on the database's file system.
  struct File {
    ColumnFamilyId column_family = 0;
    std::string path = {};
  };
  std::vector<Range> cleared = {};
  std::vector<File> files = {};  // for keys in several files, the last file wins
  WriteBatch batch = {};         // a few additional writes, which also become tables
};

struct LevelStatistics {
  int tables = 0;
  uint64_t bytes = 0;
};

// Statistics contains counters, which start at Open(), and gauges, which show the current state.
struct Statistics {
  std::vector<std::vector<LevelStatistics>> levels;  // [column family][level]
  uint64_t memtable_bytes = 0;
  uint64_t immutable_memtables = 0;
  uint64_t live_snapshots = 0;
  uint64_t block_cache_bytes = 0;
  uint64_t block_cache_hits = 0;
  uint64_t block_cache_misses = 0;
  uint64_t bloom_filter_skips = 0;  // table reads avoided by a Bloom filter
  // These counters compare what users wrote with what the engine wrote. The write amplification is
  // (wal_bytes + flush_bytes + compaction_bytes_written) / write_bytes.
  uint64_t writes = 0;       // number of batches
  uint64_t write_bytes = 0;  // encoded size of the batches
  uint64_t wal_bytes = 0;
  uint64_t wal_syncs = 0;
  Duration wal_sync_time = {};      // total time of all syncs; zero without Options::clock
  Duration wal_sync_time_max = {};  // time of the longest sync
  uint64_t flushes = 0;
  uint64_t flush_bytes = 0;
  uint64_t compactions = 0;
  uint64_t compaction_bytes_read = 0;
  uint64_t compaction_bytes_written = 0;
  // This is an estimate of the bytes that compactions must move to deeper levels until no
  // compaction is due. Compactions also rewrite overlapping tables there, which do not count.
  uint64_t pending_compaction_bytes = 0;
  // These tables were replaced by compactions, but iterators or checkpoints still use them.
  uint64_t obsolete_tables = 0;
  uint64_t obsolete_table_bytes = 0;
  uint64_t write_stalls = 0;  // writes that had to wait, or were refused with no_wait
  // If this is true and the memtable is full, writes wait, and writes with no_wait are refused.
  bool writes_stalled = false;
  // This is the first write error, which every write has returned since then. It is OK while writes
  // work.
  absl::Status write_error = absl::OkStatus();
  uint64_t index_bytes = 0;     // memory for the indexes and filters of all open tables
  uint64_t ingested_bytes = 0;  // size of the tables that ingestions have added
  bool is_reclaiming = false;   // see DB::Reclaim()
};

class DB {
 public:
  // Opens the database in folder `path`, or creates it.
  // Errors: kUnavailable if the database is already open; kDataLoss if a file is damaged (nothing
  // is changed then); kFailedPrecondition if this build does not know the format version; the
  // errors listed in options.h.
  static absl::StatusOr<std::unique_ptr<DB>> Open(const Options& options, const std::string& path);

  virtual ~DB() = default;

  // Stops background work, syncs the log and releases the lock on the folder. Afterwards, every
  // other call returns kFailedPrecondition. The destructor calls Close() too, but ignores its
  // error.
  // REQUIRES: no other call is running, and all iterators and snapshots are destroyed.
  virtual absl::Status Close() = 0;

  // Applies `batch` atomically.
  // Errors: kInvalidArgument if a column family is unknown, a key exceeds kKeyBytesMax or the batch
  // exceeds kBatchBytesMax (nothing is written); kUnavailable with no_wait if the write would have
  // to wait; the first write error if writes have stopped.
  virtual absl::Status Write(const WriteOptions& options, const WriteBatch& batch) = 0;

  // Returns the value of `key`, or nullopt if there is none.
  virtual absl::StatusOr<std::optional<std::string>> Get(const ReadOptions& options,
                                                         ColumnFamilyId column_family,
                                                         std::string_view key) = 0;

  // Returns an iterator, which is never null and reports errors through status(). It must be
  // destroyed before the DB.
  virtual std::unique_ptr<Iterator> NewIterator(const ReadOptions& options,
                                                ColumnFamilyId column_family) = 0;

  virtual std::unique_ptr<const Snapshot> NewSnapshot() = 0;

  // Writes the content of all memtables to sorted tables. Does nothing if the memtables are empty.
  virtual absl::Status Flush() = 0;

  // Flushes, then rewrites all tables with keys in `range` and moves them to one level. This
  // removes deletions and old versions, unless a snapshot still needs them. It works in steps, so
  // that it does not delay urgent compactions. If there is no bound on either side, it compacts
  // everything.
  virtual absl::Status Compact(ColumnFamilyId column_family, const KeyRange& range) = 0;

  // Makes all earlier writes durable, as if the last one had been synced.
  virtual absl::Status SyncLog() = 0;

  // Creates a copy of the database in the new folder `directory`, on the same file system. The copy
  // contains every write that was acknowledged before the call, and a prefix of the writes made
  // during the call. Every batch is complete or absent. Afterwards, both databases are independent.
  // They share tables through hard links, so a checkpoint costs only a flush and a small manifest.
  // Writers wait only while the memtable is switched. After Checkpoint() has returned OK, the
  // checkpoint survives power loss.
  //
  // The checkpoint is built in `directory`.tmp, a name reserved for the engine, and renamed at the
  // end. So after an error or a crash, `directory` is either missing or complete. In the second
  // case, its name may not be durable yet. The next call with the same `directory` removes
  // leftovers in `directory`.tmp. They may also be removed by hand.
  // Errors: kInvalidArgument if `directory` is empty or ends in '/'; kAlreadyExists if it exists;
  // kUnavailable if another call is building it, or a database is open in `directory`.tmp;
  // kFailedPrecondition if `directory`.tmp contains files that do not belong to a checkpoint; the
  // first write error if writes have stopped; the errors of the file system, which stop writes only
  // if the flush fails.
  virtual absl::Status Checkpoint(const std::string& directory) = 0;

  // Returns the approximate size of `range` in bytes: the size on disk for tables, and the size of
  // keys and values for memtables. Deletions and old versions count. The call reads nothing from
  // disk. It uses the indexes of the tables, and iterates over the memtable entries in the range.
  // The sizes of adjacent ranges add up.
  // For each table that contains an end of the range, the result is off by less than one data
  // block. The index and the filter of a table count only if its last key is in the range.
  // Errors: kInvalidArgument if the column family is unknown.
  virtual absl::StatusOr<uint64_t> ApproximateSize(ColumnFamilyId column_family,
                                                   const KeyRange& range) = 0;

  // Returns a user key that splits `range` into two parts of about equal size. The key is larger
  // than the lower bound, or than the empty key if there is no lower bound, and smaller than the
  // upper bound. It belongs to the upper part, and need not exist. Returns nullopt if no such key
  // is known, which can happen if the range lies within one data block. The call costs as much as
  // ApproximateSize().
  // The lower part differs from half of the range by at most 3 * (b + r / 1000) bytes for each
  // memtable, each table in level 0 and each deeper level, plus the versions of one key. Here, r is
  // the size of the range, and b is the size of a data block (for a memtable, of an entry).
  // Errors: same as ApproximateSize().
  virtual absl::StatusOr<std::optional<std::string>> MiddleKey(ColumnFamilyId column_family,
                                                               const KeyRange& range) = 0;

  // Applies all of `ingestion` atomically. An ingestion is ordered like a write: after every write
  // that was acknowledged before the call, and before every write that starts after the call has
  // returned. Earlier snapshots and iterators do not see it. OK means that the ingestion and all
  // earlier writes are durable. After a crash, the database contains all of the ingestion or
  // nothing of it.
  //
  // For each file, the engine creates a hard link in the folder of the database. It never removes
  // the original name. The caller may remove this name, or use it to repeat the call after a crash.
  // From now on, the file must never change under either name. Note that FileSystem::Create()
  // truncates an existing file, and that a removed name may reappear after power loss. Therefore
  // remove a name before you use it again, as TableWriter does.
  //
  // The engine reads and checks every file before it blocks writers. Writers then wait while
  // unflushed writes are flushed and the manifest is written. Writes with no_wait are refused if
  // they would have to wait for a flush or a compaction.
  //
  // Errors: kInvalidArgument if a column family is unknown, if a key exceeds kKeyBytesMax or the
  // batch exceeds kBatchBytesMax, if the keys of a file are not in order, or if a file is a sorted
  // table that TableWriter did not write; kFailedPrecondition if a file has an unknown format
  // version; kDataLoss if a file is damaged or is not a sorted table; kNotFound if a file is
  // missing; the errors of the file system. The message names the file and the reason. After these
  // errors nothing has changed, and the call may be repeated.
  // The call also returns the first write error if writes have stopped. If this call itself causes
  // that error, the next Open() finds all of the ingestion or nothing of it.
  virtual absl::Status Ingest(Ingestion ingestion) = 0;

  // Reads about `bytes` of one table from the disk, verifies their checksums, and advances
  // `cursor`. Repeated calls verify all tables that existed at the first call and still exist.
  virtual Verified Verify(VerifyCursor& cursor, uint64_t bytes) = 0;

  // Returns the tables in which the engine has found damage (damage.h). Reads nothing from disk.
  virtual std::vector<DamagedTable> FindDamage() = 0;

  // Starts to rewrite a damaged table that has no lost keys any more, and does not wait for this.
  // Snapshots that still see the damaged blocks prevent it. So repeat the call while damage exists.
  virtual void DropDamage() = 0;

  virtual Statistics GetStatistics() = 0;

  // Starts to flush, and to drop all deleted and overwritten data that no snapshot sees. Does not
  // wait: Statistics::is_reclaiming is true until the end. Does nothing without a planner.
  virtual void Reclaim() {}
};

}  // namespace tinykv::lsm
