// DiskSpace decides what a store refuses while its disk is nearly full. Without it, the store would
// stop when the disk is full.
//
//   free disk space         what is refused
//   at least the reserve    nothing
//   below the reserve       writes of clients ("server is busy": clients retry), and building
//                           snapshots for lagging members (Raft asks for them again)
//   below half the reserve  also entries and snapshots from a leader, as if the network lost them
//
// A snapshot is also refused if less than half the reserve would remain free after it has arrived.
//
// The reserve is for work that frees space: deleting log entries, flushing memtables and compacting
// tables. This work continues, and so do reads, votes and heartbeats. When enough space is free
// again, everything is accepted again.
//
// Thread-safety: safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/base/mutex.h"
#include "common/env/clock.h"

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
  // thread at a time calls this.
  void Check(Duration now);

  // Returns OK if writes of clients are accepted. Errors: server is busy.
  absl::Status MayPropose() const;
  bool MayFollow() const { return free_bytes_.load() >= options_.reserve_bytes / 2; }
  // Measures the free disk space, and returns OK if the snapshot fits. Errors: server is busy.
  absl::Status MayReceive(const SnapshotSize& size);
  // Returns the last refused snapshot, unless one of its region was accepted since.
  std::optional<RefusedSnapshot> refused_snapshot() const;
  // Returns the result of the last measurement.
  uint64_t free_bytes() const { return free_bytes_.load(); }

 private:
  const Options options_;
  std::optional<Duration> checked_at_;
  // Before the first measurement, assume that there is enough space.
  std::atomic<uint64_t> free_bytes_{std::numeric_limits<uint64_t>::max()};
  mutable Mutex mutex_;
  std::optional<RefusedSnapshot> refused_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace tinykv::raftstore
