// RaftStorage is a Storage with replicated writes and linearizable reads.
//
// A write becomes a command of its region, and is answered after it is applied on this store. A
// read uses a snapshot of the kv engine. Under a leader lease it starts at once, otherwise after
// Raft has confirmed the leadership (raftstore/region_view.h, raft/extras/read_index.h).
//
// `context` contains what the client knows: the region, its epoch, the leader and the term. If any
// of this is out of date, the error contains the current values. A `context` with a region id must
// contain the epoch, too. Without one, it means the only region of the store.
//
// Thread-safety: safe.
#pragma once

#include <memory>

#include "common/storage/storage.h"
#include "lsm/db.h"
#include "stage2-raftkv/raftstore/store.h"

namespace tinykv {

class RaftStorage : public Storage {
 public:
  // All arguments must outlive this object and its readers.
  RaftStorage(raftstore::Store& store, lsm::DB& kv, Clock& clock)
      : store_(store), kv_(kv), clock_(clock) {}

  // Replicates and applies `writes`. Errors: region errors; kInvalidArgument if a key or the write
  // set is too large; errors of the kv engine. After "stale command" or an error of the kv engine,
  // the write may still be applied later, so Write() never proposes it again.
  asio::awaitable<absl::Status> Write(const kvrpcpb::Context& context, WriteSet writes) override;

  // Returns a reader for the region, which sees all writes that were acknowledged before this call.
  // For a key outside of the region, Get() returns "key not in region". Errors: region errors.
  asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> Reader(
      const kvrpcpb::Context& context) override;

 private:
  // Returns a request header for the region of `context`. Errors: store not match, region not
  // found, server is busy.
  absl::StatusOr<raft_cmdpb::RaftRequestHeader> HeaderOf(const kvrpcpb::Context& context) const;
  // Returns a reader if the leader lease allows it now, or null.
  std::unique_ptr<StorageReader> ReadUnderLease(const raft_cmdpb::RaftRequestHeader& header) const;
  // Returns a reader for the keys of the region in `snapshot`, a snapshot of the kv engine. Later
  // changes of the region do not affect the reader.
  std::unique_ptr<StorageReader> MakeRegionReader(
      raftstore::ReadPermit permit, std::unique_ptr<const lsm::Snapshot> snapshot) const;

  raftstore::Store& store_;
  lsm::DB& kv_;
  Clock& clock_;
};

}  // namespace tinykv
