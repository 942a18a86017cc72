// This file saves that a region has begun or ended on this store.
#include "stage2-raftkv/raftstore/applier.h"
#include "stage2-raftkv/raftstore/bootstrap.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage2-raftkv/raftstore/stored_message.h"

namespace tinykv::raftstore {
namespace {

absl::StatusOr<std::optional<raft_serverpb::RegionLocalState>> SavedStateOf(lsm::DB& kv,
                                                                            RegionId region) {
  return ReadStored<raft_serverpb::RegionLocalState>(kv, kMetaFamily, RegionStateKey(region),
                                                     "state of " + NameOf(region));
}

void DeleteDataOf(const metapb::Region& region, lsm::WriteBatch& batch) {
  for (const lsm::Ingestion::Range& range : ReplacedKeys(region, region)) {
    batch.DeleteRange(range.column_family, range.begin, range.end);
  }
}

}  // namespace

absl::Status Applier::Begin(const metapb::Region& region, Applied& applied,
                            lsm::WriteBatch& batch) {
  TKV_ASSIGN_OR_RETURN(const auto saved, SavedStateOf(kv_, region.id()));
  if (saved) {
    // The region has had a life here already, so it must not start again.
    if (saved->state() == raft_serverpb::Tombstone) DeleteDataOf(region, batch);
    return absl::OkStatus();
  }
  PutRegionState(region, raft_serverpb::Normal, batch);
  batch.Put(kMetaFamily, ApplyStateKey(region.id()),
            ApplyStateBehind(raft::kBootstrapEntry).SerializeAsString());
  applied.begun.push_back(region);
  return absl::OkStatus();
}

absl::Status Applier::Remove(const EndRegion& end) {
  const RegionId id = end.last.id();
  TKV_ASSIGN_OR_RETURN(const auto saved, SavedStateOf(kv_, id));
  lsm::WriteBatch batch;
  // The disk knows the keys best. A split may have taken or brought some since the request.
  if (saved && saved->state() != raft_serverpb::Tombstone) {
    DeleteDataOf(saved->region(), batch);
  } else if (!saved && end.has_data) {
    DeleteDataOf(end.last, batch);
  }
  batch.Delete(kMetaFamily, ApplyStateKey(id));
  PutRegionState(end.last, raft_serverpb::Tombstone, batch);
  regions_.erase(id);
  return kv_.Write({.sync = true}, batch);
}

}  // namespace tinykv::raftstore
