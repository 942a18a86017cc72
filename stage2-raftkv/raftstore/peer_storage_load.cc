// This file loads the state of a peer after a restart, and deletes old entries.
#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "common/base/status.h"
#include "stage2-raftkv/raft/wire.h"
#include "stage2-raftkv/raftstore/extras/rejoin.h"
#include "stage2-raftkv/raftstore/peer_storage.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage2-raftkv/raftstore/stored_message.h"

namespace tinykv::raftstore {
namespace {

raft::EntryId BoundaryOf(const raft_serverpb::RaftApplyState& state) {
  return {.index = state.truncated_state().index(), .term = state.truncated_state().term()};
}

absl::Status Gap(RegionId region, raft::Index index) {
  return DataLoss("the raft log of ", NameOf(region), " has no entry ", index,
                  "; without it, the peer may have forgotten promises");
}

// Returns the entry at `index`, or nothing if it is missing.
absl::StatusOr<std::optional<raft::Entry>> ReadEntry(lsm::DB& db, RegionId region,
                                                     raft::Index index) {
  TKV_ASSIGN_OR_RETURN(const auto stored,
                       ReadStored<eraftpb::Entry>(db, kLogFamily, LogKey(region, index),
                                                  Concat("entry ", index, " of ", NameOf(region))));
  if (!stored) return std::nullopt;
  return raft::FromWire(*stored);
}

// Returns the entries in (after, last]. Errors: kDataLoss if one is missing.
absl::StatusOr<std::vector<raft::Entry>> ReadEntries(lsm::DB& db, RegionId region,
                                                     raft::Index after, raft::Index last) {
  std::vector<raft::Entry> entries;
  const auto iterator = db.NewIterator({.lower_bound = LogKey(region, after + 1),
                                        .upper_bound = LogKey(region, last + 1),
                                        .fill_cache = false},
                                       kLogFamily);
  raft::Index expected = after + 1;
  for (iterator->SeekToFirst(); iterator->Valid(); iterator->Next(), ++expected) {
    TKV_ASSIGN_OR_RETURN(const auto stored, ParseStored<eraftpb::Entry>(
                                                iterator->value(), Concat("entry ", expected,
                                                                          " of ", NameOf(region))));
    if (stored.index() != expected) return Gap(region, expected);
    entries.push_back(raft::FromWire(stored));
  }
  TKV_RETURN_IF_ERROR(iterator->status());
  if (expected != last + 1) return Gap(region, expected);
  return entries;
}

// Returns whether the log is older than the installed snapshot. This happens if a crash comes after
// the snapshot's data was written and before the log was replaced. Such a log must be discarded. A
// log that contains the snapshot's last included entry, or has deleted it since, is still valid.
absl::StatusOr<bool> LogIsOfBeforeSnapshot(lsm::DB& db, RegionId region,
                                           const raft_serverpb::RaftLocalState& state,
                                           const raft::EntryId& last_included) {
  if (last_included.index > state.last_index()) return true;
  TKV_ASSIGN_OR_RETURN(const auto entry, ReadEntry(db, region, last_included.index));
  return entry.has_value() && entry->term != last_included.term;
}

// Replaces the log on disk with an empty one after `last_included`, and updates `state`.
absl::Status ReplaceLog(lsm::DB& db, RegionId region, const raft::EntryId& last_included,
                        raft_serverpb::RaftLocalState* state) {
  lsm::WriteBatch batch;
  DeleteWholeLog(region, batch);
  state->set_last_index(last_included.index);
  state->set_last_term(last_included.term);
  if (state->hard_state().term() < last_included.term) {
    state->mutable_hard_state()->set_term(last_included.term);  // the term is new to this peer
    state->mutable_hard_state()->set_vote(raft::kNone);
  }
  batch.Put(kLogFamily, RaftStateKey(region), state->SerializeAsString());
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
  TKV_ASSIGN_OR_RETURN(const auto stored, ReadStored<raft_serverpb::RaftLocalState>(
                                              engines.raft, kLogFamily, RaftStateKey(region),
                                              "raft state of " + name));
  if (!local || !applied) return DataLoss("the kv engine has no state of ", name);
  if (!stored) {
    return DataLoss("the raft engine has no state of ", name,
                    ", of which there is data; a peer that does not know what it has promised "
                    "must not vote");
  }
  raft_serverpb::RaftLocalState state = *stored;
  LoadedPeer loaded{.region = local->region(), .apply_state = *applied};
  const raft::EntryId last_included = BoundaryOf(*applied);
  if (applied->applied_index() < last_included.index) {
    return DataLoss("the apply state of ", name, " is damaged: entry ", last_included.index,
                    " is compacted, and only ", applied->applied_index(), " is applied");
  }
  TKV_ASSIGN_OR_RETURN(const bool is_old,
                       LogIsOfBeforeSnapshot(engines.raft, region, state, last_included));
  if (is_old) TKV_RETURN_IF_ERROR(ReplaceLog(engines.raft, region, last_included, &state));
  const eraftpb::HardState& hard = state.hard_state();
  if (applied->applied_index() > state.last_index()) return Gap(region, state.last_index() + 1);

  loaded.raft = {.hard_state = {.term = hard.term(),
                                .vote = hard.vote(),
                                // Applied entries are committed, but hard.commit() may be older.
                                .commit = std::max(hard.commit(), applied->applied_index())},
                 .members = MembersOf(local->region()),
                 .last_included = last_included,
                 .applied = applied->applied_index()};
  TKV_ASSIGN_OR_RETURN(loaded.raft.entries,
                       ReadEntries(engines.raft, region, last_included.index, state.last_index()));
  loaded.applied_term =
      applied->applied_index() == last_included.index
          ? last_included.term
          : loaded.raft.entries[applied->applied_index() - last_included.index - 1].term;
  const raft::Term last_term =
      loaded.raft.entries.empty() ? last_included.term : loaded.raft.entries.back().term;
  TKV_ASSIGN_OR_RETURN(loaded.rejoin, LoadRejoin(engines.raft, region, last_term));
  return loaded;
}

PeerStorage::PeerStorage(RegionId region, const LoadedPeer& loaded) : region_(region) {
  const raft::StoredState& raft = loaded.raft;
  eraftpb::HardState& hard = *state_.mutable_hard_state();
  hard.set_term(raft.hard_state.term);
  hard.set_vote(raft.hard_state.vote);
  hard.set_commit(raft.hard_state.commit);
  const bool is_empty = raft.entries.empty();
  state_.set_last_index(is_empty ? raft.last_included.index : raft.entries.back().index);
  state_.set_last_term(is_empty ? raft.last_included.term : raft.entries.back().term);
}

void PeerStorage::DeleteLogTo(raft::Index index, lsm::WriteBatch& batch) {
  batch.DeleteRange(kLogFamily, LogKey(region_, 0), LogKey(region_, index + 1));
}

}  // namespace tinykv::raftstore
