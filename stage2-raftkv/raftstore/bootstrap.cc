#include "stage2-raftkv/raftstore/bootstrap.h"

#include <optional>

#include "common/base/status.h"
#include "stage2-raftkv/raft/bootstrap.h"
#include "stage2-raftkv/raftstore/extras/rejoin.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage2-raftkv/raftstore/stored_message.h"

namespace tinykv::raftstore {
namespace {

using Ident = raft_serverpb::StoreIdent;

// A raft state for this id means that a store without regions has not finished its first start.
constexpr RegionId kNoRegion = 0;

absl::StatusOr<std::optional<Ident>> ReadIdent(lsm::DB& db, lsm::ColumnFamilyId family,
                                               std::string_view engine) {
  return ReadStored<Ident>(db, family, StoreIdentKey(),
                           Concat("the store's identity in the ", engine, " engine"));
}

std::string Describe(const Ident& ident) {
  return Concat("store ", ident.store_id(), " of cluster ", ident.cluster_id());
}

absl::Status CheckIs(const Ident& found, const Ident& wanted) {
  if (found.cluster_id() == wanted.cluster_id() && found.store_id() == wanted.store_id()) {
    return absl::OkStatus();
  }
  return FailedPrecondition("the data is that of ", Describe(found), ", and not of ",
                            Describe(wanted), "; correct --data, cluster.id or cluster.store_id");
}

// Returns the last included entry for the log of a new store. If the kv engine was restored from a
// backup, the engine defines it (backup.h).
absl::StatusOr<raft::EntryId> FirstEntry(lsm::DB& kv, RegionId region) {
  TKV_ASSIGN_OR_RETURN(const auto restored,
                       ReadStored<raft_serverpb::RaftApplyState>(
                           kv, kMetaFamily, ApplyStateKey(region), "apply state"));
  if (!restored) return raft::kBootstrapEntry;
  return raft::EntryId{.index = restored->truncated_state().index(),
                       .term = restored->truncated_state().term()};
}

// Returns whether the raft engine contains only what an interrupted first start has written. If the
// engine is empty, returns false.
absl::StatusOr<bool> HasMadeNoPromise(Engines engines) {
  TKV_ASSIGN_OR_RETURN(const raft::EntryId first, FirstEntry(engines.kv, kFirstRegion));
  for (const RegionId region : {kFirstRegion, kNoRegion}) {
    TKV_ASSIGN_OR_RETURN(const auto state,
                         ReadStored<raft_serverpb::RaftLocalState>(
                             engines.raft, kLogFamily, RaftStateKey(region), "raft state"));
    if (state && state->SerializeAsString() == FirstRaftState(first).SerializeAsString()) {
      return true;
    }
  }
  return false;
}

// Deletes the mark of an unfinished first start, if there is one.
absl::Status FinishFirstStart(lsm::DB& raft) {
  const std::string mark = RaftStateKey(kNoRegion);
  TKV_ASSIGN_OR_RETURN(const auto found, raft.Get({}, kLogFamily, mark));
  if (!found) return absl::OkStatus();
  lsm::WriteBatch batch;
  batch.Delete(kLogFamily, mark);
  return raft.Write({.sync = true}, batch);
}

}  // namespace

raft_serverpb::RaftLocalState FirstRaftState(const raft::EntryId& first) {
  raft_serverpb::RaftLocalState state;
  state.mutable_hard_state()->set_term(first.term);
  state.mutable_hard_state()->set_commit(first.index);
  state.set_last_index(first.index);
  state.set_last_term(first.term);
  return state;
}

metapb::Region FirstRegion(const std::vector<uint64_t>& stores) {
  metapb::Region region;
  region.set_id(kFirstRegion);
  region.mutable_region_epoch()->set_conf_ver(1);
  region.mutable_region_epoch()->set_version(1);
  for (const uint64_t store : stores) {
    metapb::Peer& peer = *region.add_peers();
    peer.set_id(store);
    peer.set_store_id(store);
  }
  return region;
}

raft_serverpb::RaftApplyState ApplyStateBehind(const raft::EntryId& first) {
  raft_serverpb::RaftApplyState state;
  state.set_applied_index(first.index);
  state.mutable_truncated_state()->set_index(first.index);
  state.mutable_truncated_state()->set_term(first.term);
  return state;
}

absl::Status InitializeStore(Engines engines, const Ident& ident, const metapb::Region& region,
                             StoreStart beginning) {
  TKV_ASSIGN_OR_RETURN(const auto of_kv, ReadIdent(engines.kv, kMetaFamily, "kv"));
  TKV_ASSIGN_OR_RETURN(const auto of_raft, ReadIdent(engines.raft, kLogFamily, "raft"));
  TKV_ASSIGN_OR_RETURN(const bool is_unused, HasMadeNoPromise(engines));
  if (of_kv || (of_raft && !is_unused)) {
    return FailedPrecondition("there is data of ", Describe(of_kv ? *of_kv : *of_raft),
                              " already; a new cluster begins with empty folders");
  }
  TKV_ASSIGN_OR_RETURN(const raft::EntryId first, FirstEntry(engines.kv, kFirstRegion));
  lsm::WriteBatch raft;
  raft.Put(kLogFamily, StoreIdentKey(), ident.SerializeAsString());
  raft.Put(kLogFamily, RaftStateKey(region.id()), FirstRaftState(first).SerializeAsString());
  if (beginning == StoreStart::kRejoin) {
    TKV_RETURN_IF_ERROR(CheckMayRejoin(region));
    BeginRejoin(region.id(), raft);
  }
  TKV_RETURN_IF_ERROR(engines.raft.Write({.sync = true}, raft));

  // Write the kv engine last: if it has an identity, then everything else has been written.
  lsm::WriteBatch kv;
  if (region.peers_size() > 0) {
    PutRegionState(region, raft_serverpb::Normal, kv);
    kv.Put(kMetaFamily, ApplyStateKey(region.id()), ApplyStateBehind(first).SerializeAsString());
  }
  kv.Put(kMetaFamily, StoreIdentKey(), ident.SerializeAsString());
  TKV_RETURN_IF_ERROR(engines.kv.Write({.sync = true}, kv));
  return FinishFirstStart(engines.raft);
}

absl::Status ReserveStoreIdent(Engines engines, const Ident& ident) {
  lsm::WriteBatch raft;
  raft.Put(kLogFamily, StoreIdentKey(), ident.SerializeAsString());
  raft.Put(kLogFamily, RaftStateKey(kNoRegion),
           FirstRaftState(raft::kBootstrapEntry).SerializeAsString());
  return engines.raft.Write({.sync = true}, raft);
}

absl::StatusOr<std::optional<Ident>> ReadStoreIdent(Engines engines) {
  TKV_ASSIGN_OR_RETURN(auto of_kv, ReadIdent(engines.kv, kMetaFamily, "kv"));
  if (of_kv) return of_kv;
  return ReadIdent(engines.raft, kLogFamily, "raft");
}

absl::StatusOr<bool> IsRestored(Engines engines) {
  TKV_ASSIGN_OR_RETURN(const auto state,
                       engines.kv.Get({}, kMetaFamily, ApplyStateKey(kFirstRegion)));
  return state.has_value();
}

absl::Status CheckStoreIdent(Engines engines, const Ident& ident) {
  TKV_ASSIGN_OR_RETURN(const auto of_kv, ReadIdent(engines.kv, kMetaFamily, "kv"));
  TKV_ASSIGN_OR_RETURN(const auto of_raft, ReadIdent(engines.raft, kLogFamily, "raft"));
  if (of_kv) TKV_RETURN_IF_ERROR(CheckIs(*of_kv, ident));
  if (of_raft) TKV_RETURN_IF_ERROR(CheckIs(*of_raft, ident));
  // A crash may have left the mark. Then a later loss of the kv engine would look like a new store.
  if (of_kv && of_raft) return FinishFirstStart(engines.raft);
  if (of_kv) {
    return DataLoss("the raft engine of ", Describe(ident),
                    " is empty and the kv engine is not; without its log the store does not know "
                    "what it has promised, and must not vote");
  }
  if (!of_raft) return NotFound("there is no store yet");
  TKV_ASSIGN_OR_RETURN(const bool is_unused, HasMadeNoPromise(engines));
  if (is_unused) return NotFound("there is no store yet");
  return DataLoss("the kv engine of ", Describe(ident), " is empty and the raft engine is not");
}

}  // namespace tinykv::raftstore
