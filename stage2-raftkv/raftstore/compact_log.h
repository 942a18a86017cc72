// CompactLog is the admin command with which a group deletes the beginning of its log (Raft paper,
// section 7).
//
// The leader proposes it when its log has grown too long (WantedCompaction()). Each peer that
// applies it stores the new beginning of its log in its apply state. When this state is durable,
// the peer deletes the older entries from memory and disk (applier.h).
#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "stage2-raftkv/raftstore/admin_handlers.h"

namespace tinykv::raftstore {

struct LogLimits {
  // A log is compacted when it has this many applied entries. If a member lags, the leader keeps
  // the log until it is 1.5 times as long. After that, the member may need a snapshot.
  uint64_t entries_max = 50'000;
  // This is the same limit in bytes.
  uint64_t bytes_max = 64 << 20;
  // All logs of a store are in memory, so they share this budget.
  uint64_t store_bytes_max = 256 << 20;
};

// Returns the limits for each log of a store with this many regions.
LogLimits ShareOf(const LogLimits& limits, size_t regions);

// LogBytes counts the bytes of a log's applied entries (raft::SizeOf()). A log has tens of
// thousands of them, and most are no longer in the cache. So it reads them only at the start.
//
// Thread-safety: none.
class LogBytes {
 public:
  // Counts the entries of `log` that are already applied.
  explicit LogBytes(const raft::RaftLog& log);

  // Counts the bytes of the entries that were applied next.
  void Add(uint64_t bytes) { added_ += bytes; }

  // Returns the bytes of all entries up to `applied`, which is the last added one. Deleted entries
  // still count until all entries that were new in the same call are deleted.
  uint64_t Count(const raft::RaftLog& log, raft::Index applied);

  // Returns whether the log is large enough to be worth a compaction, and has an entry that was
  // applied at least `calls` calls of Count() ago.
  bool IsStale(uint64_t calls) const;

 private:
  struct Piece {
    raft::Index last = 0;
    uint64_t bytes = 0;
    uint64_t call = 0;
  };
  std::deque<Piece> pieces_;  // one for each call, oldest first
  uint64_t bytes_ = 0;        // the sum of all pieces
  uint64_t added_ = 0;        // since the last call of Count()
  uint64_t calls_ = 0;
};

// Returns the last entry that the leader `core` should delete from its log now, or nothing.
// `applied` is the leader's applied index, and `log_bytes` the size of its log.
std::optional<raft::EntryId> WantedCompaction(const raft::RaftCore& core, raft::Index applied,
                                              uint64_t log_bytes, const LogLimits& limits);

// Applies the CompactLog command in entry `id`: moves the beginning of the log in `region.state`.
// Returns OK and changes nothing if the log already begins there or later. Errors: kInvalidArgument
// if the command would delete its own entry or a later one.
absl::Status ApplyCompactLog(const raft::EntryId& id, const raft_cmdpb::AdminRequest& request,
                             AppliedRegion& region);

// Returns the last entry to delete from a log that has reached a limit: the last applied entry that
// all members have, or nothing if that is already deleted. If the log `is_far_too_long`, at least
// half of its applied entries must be deleted, even if some members then need a snapshot.
std::optional<raft::EntryId> ChooseCompaction(const raft::RaftCore& core, raft::Index applied,
                                              bool is_far_too_long);

raft_cmdpb::AdminRequest CompactLogRequest(const raft::EntryId& last);

AdminHandler CompactLogHandler();

}  // namespace tinykv::raftstore
