// DiskSpace decides what a store refuses while its disk is nearly full. Without it, the store would
// stop when the disk is full.
//
//   free disk space         what is refused
//   at least the reserve    nothing
//   below the reserve       writes of clients ("server is busy": clients retry), except for those
//                           that delete data or end transactions
//   below half the reserve  also snapshots, and entries of a leader that accepts ordinary writes,
//                           as if the network lost them
//   below the floor         also new deletions in transactions, which first need more space
//   below half the floor    all writes of clients, and all entries
//
// The floor is a quarter of the reserve, and at most 32 MiB. A snapshot is also refused if less
// than half the reserve would remain free after it has arrived.
//
// A store below half the reserve says so in its messages. If a leader has no majority without such
// stores, it refuses ordinary writes, too. They then take its entries again, so the region can
// still delete data and move to other stores.
//
// The reserve is for work that frees space: deletions, flushing memtables and compacting tables.
// Reads, votes and heartbeats always continue. When enough space is free again, everything is
// accepted again.
//
// Thread-safety: safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/base/mutex.h"
#include "common/env/clock.h"
#include "proto/metapb.pb.h"

namespace tinykv::raftstore {

// SnapshotSize describes a snapshot before its data arrives.
struct SnapshotSize {
  uint64_t region = 0;
  uint64_t bytes = 0;
  uint64_t other_bytes = 0;  // the bytes that other snapshots are still going to write
};

struct RefusedSnapshot {
  uint64_t region = 0;
  uint64_t snapshot_bytes = 0;
  uint64_t free_bytes = 0;
  uint64_t reserved_bytes = 0;  // half the reserve, and the space for other snapshots
};

// Purpose says how much of the reserve a command may use. Later values may use more.
enum class Purpose {
  kAddsData,
  kDeletes,   // writes records that let a later command free space
  kCleansUp,  // removes keys, ends a transaction or keeps it alive, or saves a server's own records
};

class DiskSpace {
 public:
  struct Options {
    std::string directory = {};  // appears in messages only
    uint64_t reserve_bytes = 0;  // 0: only snapshots are ever refused
    // Returns the number of free bytes. Several threads may call it at once.
    std::function<absl::StatusOr<uint64_t>()> free_bytes = {};
  };
  explicit DiskSpace(Options options) : options_(std::move(options)) {}

  // Measures the free disk space, unless it did so within the last second. REQUIRES: only one
  // thread at a time calls this and the next two methods.
  void Check(Duration now);
  // Counts bytes for the log. Measures again before they can use up much of the reserve.
  void Spend(uint64_t bytes);
  // Records a message of another store, and whether that store lacks disk space.
  void Hear(uint64_t store, bool lacks_disk_space);

  // Returns OK if writes of clients are accepted. Errors: server is busy.
  absl::Status MayPropose() const;
  // Returns OK unless `region`, which the store `self` leads, has no majority without the stores
  // that lack disk space. Errors: server is busy.
  absl::Status MayReplicate(const metapb::Region& region, uint64_t self) const;
  // Returns OK if enough of the reserve is left for `purpose`, which is not kAddsData.
  // Errors: server is busy.
  absl::Status MayUseReserve(Purpose purpose) const;
  uint64_t reserve_bytes() const { return options_.reserve_bytes; }
  bool MayFollow() const { return free_bytes_.load() >= options_.reserve_bytes / 2; }
  // Measures the free disk space, and returns OK if the snapshot fits. Errors: server is busy.
  absl::Status MayReceive(const SnapshotSize& size);
  // Measures the free disk space, and returns how much of it would be beyond the reserve after
  // `bytes` are written. Returns 0 if they use the reserve, and nullopt if less than half remains.
  std::optional<uint64_t> SpareAfter(uint64_t bytes) const;
  // Returns the last refused snapshot, unless one of its region was accepted since.
  std::optional<RefusedSnapshot> refused_snapshot() const;
  // Returns the result of the last measurement.
  uint64_t free_bytes() const { return free_bytes_.load(); }

 private:
  struct Heard {
    Duration at = {};
    bool lacks_disk_space = false;
  };

  void Measure();

  const Options options_;
  std::optional<Duration> checked_at_;
  uint64_t spent_bytes_ = 0;  // since the last measurement
  std::atomic<bool> knows_full_stores_ = false;
  // Before the first measurement, assume that there is enough space.
  std::atomic<uint64_t> free_bytes_{std::numeric_limits<uint64_t>::max()};
  mutable Mutex mutex_;
  std::optional<RefusedSnapshot> refused_ ABSL_GUARDED_BY(mutex_);
  // The stores that were heard recently.
  std::map<uint64_t, Heard> others_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace tinykv::raftstore
