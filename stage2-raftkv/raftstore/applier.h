// Applier is the actor that applies committed entries to the kv engine, for all regions of a store.
//
// It writes everything that waits in its inbox as one batch, together with the apply states of the
// affected regions. So the data always matches the apply state, which tells the last applied entry.
// The batch is not synced. If a crash loses it, the apply state is lost as well, and the store
// applies the entries again from the raft engine. But a batch that creates a region is synced:
// otherwise, a crash could leave the new region's log without its data, and the old region may be
// removed from this store before it is split again.
//
// The applier answers clients after the batch is written. From then on, all readers see the write.
//
// Thread-safety: the public methods are safe.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "common/base/monitor.h"
#include "common/env/inbox.h"
#include "stage2-raftkv/raftstore/admin_handlers.h"
#include "stage2-raftkv/raftstore/engines.h"
#include "stage2-raftkv/raftstore/extras/applied_writes.h"
#include "stage2-raftkv/raftstore/proposals.h"
#include "stage2-raftkv/raftstore/snapshots/snapshots.h"

namespace tinykv::raftstore {

// ApplyEntries contains committed entries of a region, in order. `done` is set if a client of this
// store waits for the entry.
struct ApplyEntries {
  struct Committed {
    raft::Entry entry;
    CommandDone done;
  };
  RegionId region = 0;
  std::vector<Committed> entries = {};
};

// ApplySnapshot contains a received snapshot, which replaces all data of the region.
struct ApplySnapshot {
  metapb::Region region = {};
  raft::EntryId last = {};
  std::shared_ptr<const SnapshotFiles> files = {};
};

// CaptureRegion asks for a consistent view of a region, from which a snapshot can be built. `take`
// is called on the applier's executor.
struct CaptureRegion {
  RegionId region = 0;
  absl::AnyInvocable<void(const AppliedRegion&, std::unique_ptr<const lsm::Snapshot>)> take = {};
};

// EndRegion removes a region from this store. A tombstone remains, which records the removal. A
// split may bring the data of a peer that was still waiting for it. This data is deleted, too.
struct EndRegion {
  metapb::Region last = {};  // becomes the tombstone
  bool has_data = true;      // false if the peer was still waiting for its data
};

// RestoreKeys replaces some keys of a region with the copy of another peer (extras/repairs.h).
// The applier ignores it if the region has changed since the copy was made.
struct RestoreKeys {
  metapb::Region part = {};  // the region at `copied`, with the bounds of the copy
  lsm::ColumnFamilyId family = 0;
  raft::EntryId copied = {};  // the last entry that the copy includes
  std::shared_ptr<const SnapshotFiles> files = {};
  std::vector<raft::Entry> entries = {};  // all later entries that the applier has got
};

// ClearKeys deletes keys between the regions of the store. The applier ignores ranges that have
// keys of a region.
struct ClearKeys {
  std::vector<lsm::Ingestion::Range> ranges = {};
};

// DurableWrite changes the states of regions for a merge (extras/merger.h). `done` is called on the
// applier's executor when the batch and all earlier entries are durable, and never after an error.
struct DurableWrite {
  lsm::WriteBatch batch = {};
  std::vector<RegionId> ended = {};
  std::function<void()> done = {};
};

// Applied reports what the applier has done for a region. The changes that `truncated`, `snapshot`,
// `begun` and `ended` report are durable.
struct Applied {
  RegionId region = 0;
  raft::EntryId last = {};                         // the last applied entry
  std::optional<raft::EntryId> truncated = {};     // set if the log now begins after this entry
  std::optional<metapb::Region> description = {};  // the region, if it has changed
  bool snapshot = false;                           // whether a snapshot was installed
  std::vector<metapb::Region> begun = {};          // new regions, which need a peer now
  bool ended = false;                              // whether the region was removed
};

class Applier {
 public:
  // `applied` gets the reports of all regions of a batch at once, so that the store handles them in
  // one turn. `failed` is called with the reason when the applier stops for good.
  struct Listener {
    std::function<void(std::vector<Applied>)> applied;
    std::function<void(absl::Status)> failed;
    Monitor* monitor = &Monitor::None();  // gets the outcomes of repairs; never null
    AppliedWrites* writes = nullptr;      // gets the ids of raw writes, unless it is null
  };
  // All arguments must outlive the applier. It calls the listener on `executor`.
  Applier(lsm::DB& kv, const AdminHandlers& handlers, Executor& executor, Listener listener);
  ~Applier();  // calls Close()

  Applier(const Applier&) = delete;
  Applier& operator=(const Applier&) = delete;

  // Adds a region in its current state. The other methods accept only regions that were added.
  void Add(AppliedRegion region);
  // Applies the entries of all these regions in the same batch.
  void Apply(std::vector<ApplyEntries> regions);
  void Apply(ApplySnapshot snapshot);
  void Apply(RestoreKeys restore);
  void Apply(ClearKeys clear);
  void Apply(DurableWrite write);
  void Capture(CaptureRegion capture);
  // Deletes the data of a region, and leaves a tombstone. After that, the region may be added
  // again.
  void End(EndRegion end);

  // Blocks until all requested work is done. After that, the applier calls no callbacks.
  void Close();

 private:
  using Message = std::variant<AppliedRegion, std::vector<ApplyEntries>, ApplySnapshot,
                               CaptureRegion, EndRegion, RestoreKeys, ClearKeys, DurableWrite>;
  // A Round collects one batch, and the answers to send after it is written.
  struct Round;

  void Handle(std::vector<Message> messages);
  void ApplyAll(ApplyEntries& entries, Round& round);
  // Adds the effect of one entry to `round`. The result is the answer to the client.
  absl::Status ApplyEntry(const raft::Entry& entry, AppliedRegion& region, Round& round);
  absl::Status ApplyCommand(const raft::EntryId& id, const raft_cmdpb::RaftCmdRequest& command,
                            AppliedRegion& region, Effect& effect);
  // Starts a region that a command has created: adds its RegionLocalState and its apply state to
  // `batch`, and the region to `applied.begun`. Its log begins after raft::kBootstrapEntry. If its
  // peer on this store was already removed, the region stays away, and none of its data remains.
  absl::Status Begin(const metapb::Region& region, Applied& applied, lsm::WriteBatch& batch);
  // Writes the batch of the round and answers the clients. Afterwards, the round is empty.
  void Finish(Round& round);
  absl::Status Write(const Round& round);
  // Makes the effects of applied entries durable, before the entries are deleted from the log.
  // Batches are not synced, so a crash could lose these effects otherwise.
  absl::Status PrepareTruncation();
  void Ingest(ApplySnapshot snapshot);
  // Replaces all data of `region` with the data of `snapshot`, and updates `region`. This covers
  // the clients' column families, the region's state, and its apply state, which then says that the
  // log begins after the snapshot. The change is atomic, and durable when this returns OK.
  absl::Status Replace(const ApplySnapshot& snapshot, AppliedRegion& region);
  // Replaces the states of a region by a tombstone, and deletes its data if it has any. The change
  // is atomic, and durable when this returns OK. Afterwards, regions_ lacks the region.
  absl::Status Remove(const EndRegion& end);
  // These are in extras/repairs.cc. After an error, the data is unchanged.
  absl::Status Restore(const RestoreKeys& restore);
  absl::Status Clear(const ClearKeys& clear);
  void WriteDurably(const DurableWrite& write);
  void Fail(absl::Status status);

  lsm::DB& kv_;
  const AdminHandlers& handlers_;
  const Listener listener_;
  absl::flat_hash_map<RegionId, AppliedRegion> regions_;
  absl::Status error_;
  std::shared_ptr<Inbox<Message>> inbox_;
};

}  // namespace tinykv::raftstore
