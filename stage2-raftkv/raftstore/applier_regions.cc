// This file saves that a region has begun or ended on this store.
#include <optional>
#include <utility>

#include "common/base/status.h"
#include "stage2-raftkv/raftstore/applier.h"
#include "stage2-raftkv/raftstore/bootstrap.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage2-raftkv/raftstore/stored_message.h"

namespace tinykv::raftstore {
namespace {

absl::StatusOr<std::optional<raft_serverpb::RegionLocalState>> SavedState(lsm::DB& kv,
                                                                          RegionId region) {
  return ReadStored<raft_serverpb::RegionLocalState>(kv, kMetaFamily, RegionStateKey(region),
                                                     Concat("the state of ", NameOf(region)));
}

void DeleteData(const metapb::Region& region, lsm::WriteBatch& batch) {
  for (const lsm::Ingestion::Range& keys : ReplacedKeys(region, region)) {
    batch.DeleteRange(keys.column_family, keys.begin, keys.end);
  }
}

}  // namespace

absl::Status Applier::Begin(const metapb::Region& region, Applied& applied,
                            lsm::WriteBatch& batch) {
  TKV_ASSIGN_OR_RETURN(const auto former, SavedState(kv_, region.id()));
  if (former && former->state() == raft_serverpb::Tombstone) {
    DeleteData(region, batch);
    return absl::OkStatus();
  }
  PutRegionState(region, raft_serverpb::Normal, batch);
  batch.Put(kMetaFamily, ApplyStateKey(region.id()),
            ApplyStateBehind(raft::kBootstrapEntry).SerializeAsString());
  applied.begun.push_back(region);
  return absl::OkStatus();
}

absl::Status Applier::Remove(const EndRegion& end) {
  lsm::WriteBatch batch;
  if (end.has_data) {
    DeleteData(end.last, batch);
  } else if (const auto saved = SavedState(kv_, end.last.id()); !saved.ok()) {
    return saved.status();
  } else if (*saved && (*saved)->state() != raft_serverpb::Tombstone) {
    // A split has brought the data after the peer was stopped.
    DeleteData((*saved)->region(), batch);
  }
  PutRegionState(end.last, raft_serverpb::Tombstone, batch);
  batch.Delete(kMetaFamily, ApplyStateKey(end.last.id()));
  // An ingestion would flush the memtable, and no other region could apply entries meanwhile.
  absl::Status status = kv_.Write({.sync = true}, batch);
  if (status.ok()) regions_.erase(end.last.id());
  return status;
}

}  // namespace tinykv::raftstore
