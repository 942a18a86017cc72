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

}  // namespace

absl::Status Applier::Begin(const metapb::Region& region, Applied& applied,
                            lsm::WriteBatch& batch) {
  TKV_ASSIGN_OR_RETURN(const auto former, SavedState(kv_, region.id()));
  if (former && former->state() == raft_serverpb::Tombstone) {
    for (const lsm::Ingestion::Range& keys : ReplacedKeys(region, region)) {
      batch.DeleteRange(keys.column_family, keys.begin, keys.end);
    }
    return absl::OkStatus();
  }
  PutRegionState(region, raft_serverpb::Normal, batch);
  batch.Put(kMetaFamily, ApplyStateKey(region.id()),
            ApplyStateBehind(raft::kBootstrapEntry).SerializeAsString());
  applied.begun.push_back(region);
  return absl::OkStatus();
}

absl::Status Applier::Remove(const EndRegion& end) {
  lsm::Ingestion ingestion;
  if (end.has_data) {
    ingestion.cleared = ReplacedKeys(end.last, end.last);
  } else if (const auto saved = SavedState(kv_, end.last.id()); !saved.ok()) {
    return saved.status();
  } else if (*saved && (*saved)->state() != raft_serverpb::Tombstone) {
    // A split has brought the data after the peer was stopped.
    ingestion.cleared = ReplacedKeys((*saved)->region(), (*saved)->region());
  }
  PutRegionState(end.last, raft_serverpb::Tombstone, ingestion.batch);
  ingestion.batch.Delete(kMetaFamily, ApplyStateKey(end.last.id()));
  absl::Status status = kv_.Ingest(std::move(ingestion));
  if (status.ok()) regions_.erase(end.last.id());
  return status;
}

}  // namespace tinykv::raftstore
