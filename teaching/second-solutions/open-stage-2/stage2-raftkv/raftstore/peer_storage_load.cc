// This file loads the state of a peer after a restart, and deletes old entries.
#include <algorithm>
#include <optional>
#include <vector>

#include "common/base/status.h"
#include "stage2-raftkv/raft/wire.h"
#include "stage2-raftkv/raftstore/extras/rejoin.h"
#include "stage2-raftkv/raftstore/peer_storage.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage2-raftkv/raftstore/stored_message.h"

namespace tinykv::raftstore {
namespace {

absl::StatusOr<std::optional<eraftpb::Entry>> ReadEntry(lsm::DB& db, RegionId region,
                                                        raft::Index index) {
  return ReadStored<eraftpb::Entry>(db, kLogFamily, LogKey(region, index),
                                    Concat("entry ", index, " of ", NameOf(region)));
}

// Reads the entries after the last included one, up to `last`.
absl::Status ReadLog(lsm::DB& db, RegionId region, raft::Index last, raft::StoredState& state) {
  last = std::max(last, state.applied);  // Applied entries must be there, too.
  for (raft::Index index = state.last_included.index + 1; index <= last; ++index) {
    TKV_ASSIGN_OR_RETURN(const auto entry, ReadEntry(db, region, index));
    if (!entry) return DataLoss("the log of ", NameOf(region), " has no entry ", index);
    state.entries.push_back(raft::FromWire(*entry));
  }
  return absl::OkStatus();
}

// Replaces a log from before the snapshot that `loaded` begins with. It remains if a crash comes
// after the snapshot was installed and before the log was replaced.
absl::Status ReplaceLog(lsm::DB& db, RegionId region, LoadedPeer& loaded) {
  const raft::EntryId last = loaded.raft.last_included;
  raft::HardState& hard = loaded.raft.hard_state;
  if (hard.term < last.term) hard = {.term = last.term, .commit = hard.commit};
  lsm::WriteBatch batch;
  PeerStorage(region, loaded)
      .SaveReady({.snapshot = raft::Snapshot{.last = last}, .must_sync = true}, batch);
  return db.Write({.sync = true}, batch);
}

}  // namespace

absl::StatusOr<LoadedPeer> PeerStorage::Load(Engines engines, RegionId region) {
  const std::string name = NameOf(region);
  TKV_ASSIGN_OR_RETURN(const auto local,
                       ReadStored<raft_serverpb::RegionLocalState>(
                           engines.kv, kMetaFamily, RegionStateKey(region), "state of " + name));
  TKV_ASSIGN_OR_RETURN(const auto applied, ReadStored<raft_serverpb::RaftApplyState>(
                                               engines.kv, kMetaFamily, ApplyStateKey(region),
                                               "apply state of " + name));
  TKV_ASSIGN_OR_RETURN(const auto state, ReadStored<raft_serverpb::RaftLocalState>(
                                             engines.raft, kLogFamily, RaftStateKey(region),
                                             "raft state of " + name));
  if (!local || !applied) return DataLoss("the kv engine has no state of ", name);
  if (!state) return DataLoss("the raft engine has no state of ", name);

  const eraftpb::HardState& hard = state->hard_state();
  const raft::Index applied_index = applied->applied_index();
  const raft::EntryId included{applied->truncated_state().index(),
                               applied->truncated_state().term()};
  if (applied_index < included.index) return DataLoss("the apply state of ", name, " is damaged");
  LoadedPeer loaded{.region = local->region(), .apply_state = *applied};
  loaded.raft = {.hard_state = {hard.term(), hard.vote(), std::max(hard.commit(), applied_index)},
                 .members = MembersOf(local->region()),
                 .last_included = included,
                 .applied = applied_index};

  raft::Index last = state->last_index();
  TKV_ASSIGN_OR_RETURN(const auto first, ReadEntry(engines.raft, region, included.index));
  if (last < included.index || (first && first->term() != included.term)) {
    TKV_RETURN_IF_ERROR(ReplaceLog(engines.raft, region, loaded));
    last = included.index;
  }
  TKV_RETURN_IF_ERROR(ReadLog(engines.raft, region, last, loaded.raft));

  const std::vector<raft::Entry>& entries = loaded.raft.entries;
  loaded.applied_term = applied_index == included.index
                            ? included.term
                            : entries[applied_index - included.index - 1].term;
  const raft::Term last_term = entries.empty() ? included.term : entries.back().term;
  TKV_ASSIGN_OR_RETURN(loaded.rejoin, LoadRejoin(engines.raft, region, last_term));
  return loaded;
}

void PeerStorage::DeleteLogTo(raft::Index index, lsm::WriteBatch& batch) {
  batch.DeleteRange(kLogFamily, LogKey(region_, 0), LogKey(region_, index + 1));
}

}  // namespace tinykv::raftstore
