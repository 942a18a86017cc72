#include "stage2-raftkv/raftstore/new_peers.h"

#include <optional>
#include <string>

#include "absl/strings/numbers.h"
#include "common/base/status.h"
#include "stage2-raftkv/raftstore/bootstrap.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage2-raftkv/raftstore/stored_message.h"

namespace tinykv::raftstore {
namespace {

absl::StatusOr<std::optional<raft_serverpb::RaftLocalState>> ReadRaftState(lsm::DB& raft,
                                                                           RegionId region) {
  return ReadStored<raft_serverpb::RaftLocalState>(raft, kLogFamily, RaftStateKey(region),
                                                   "raft state of " + NameOf(region));
}

// Writes the first raft state of a region that was created by a split, if it has none. Skips the
// first region of the cluster: if its state is missing, PeerStorage::Load() must report the loss.
absl::Status WriteFirstState(Engines engines, RegionId region) {
  if (region == kFirstRegion) return absl::OkStatus();
  TKV_ASSIGN_OR_RETURN(const auto applied, ReadStored<raft_serverpb::RaftApplyState>(
                                               engines.kv, kMetaFamily, ApplyStateKey(region),
                                               "apply state of " + NameOf(region)));
  const bool is_unused = applied && applied->applied_index() == raft::kBootstrapEntry.index;
  TKV_ASSIGN_OR_RETURN(const auto state, ReadRaftState(engines.raft, region));
  if (!is_unused || state) return absl::OkStatus();
  lsm::WriteBatch batch;
  batch.Put(kLogFamily, RaftStateKey(region),
            FirstRaftState(raft::kBootstrapEntry).SerializeAsString());
  return engines.raft.Write({.sync = false}, batch);
}

}  // namespace

absl::StatusOr<LoadedPeer> LoadPeer(Engines engines, RegionId region) {
  TKV_RETURN_IF_ERROR(WriteFirstState(engines, region));
  TKV_ASSIGN_OR_RETURN(LoadedPeer loaded, PeerStorage::Load(engines, region));
  const raft::StoredState& raft = loaded.raft;
  loaded.raft.is_new = !loaded.rejoin && raft.hard_state.term == raft::kBootstrapEntry.term &&
                       raft.last_included == raft::kBootstrapEntry && raft.entries.empty();
  return loaded;
}

absl::StatusOr<LoadedPeer> LoadPeerWithoutData(Engines engines, const metapb::Region& region) {
  TKV_ASSIGN_OR_RETURN(const auto stored, ReadRaftState(engines.raft, region.id()));
  LoadedPeer loaded{.region = region, .raft = raft::Uninitialized()};
  if (!stored) return loaded;
  const eraftpb::HardState& hard = stored->hard_state();
  loaded.raft.hard_state = {.term = hard.term(), .vote = hard.vote()};
  loaded.raft.is_new = false;
  return loaded;
}

absl::Status WritePeerId(lsm::DB& raft, RegionId region, raft::PeerId peer) {
  lsm::WriteBatch batch;
  batch.Put(kLogFamily, PeerIdKey(region), std::to_string(peer));
  // No sync is needed: when the peer syncs its first vote, this earlier write becomes durable, too.
  return raft.Write({.sync = false}, batch);
}

absl::StatusOr<raft::PeerId> ReadPeerId(lsm::DB& raft, RegionId region) {
  TKV_ASSIGN_OR_RETURN(const auto text, raft.Get({}, kLogFamily, PeerIdKey(region)));
  raft::PeerId peer = 0;
  if (!text || absl::SimpleAtoi(*text, &peer)) return peer;
  return DataLoss("the id of the peer of ", NameOf(region), " is damaged");
}

absl::Status DeletePeer(lsm::DB& raft, RegionId region) {
  const auto keys = raft.NewIterator(
      {.lower_bound = LogKey(region, 0), .upper_bound = PeerIdKey(region) + '\0'}, kLogFamily);
  keys->SeekToFirst();
  if (keys->status().ok() && !keys->Valid()) return absl::OkStatus();
  lsm::WriteBatch batch;
  AddDeletionOfPeer(region, batch);
  // Sync now: once the kv engine has new data of the region, no crash may bring back this old log.
  return raft.Write({.sync = true}, batch);
}

void AddDeletionOfPeer(RegionId region, lsm::WriteBatch& batch) {
  DeleteWholeLog(region, batch);
  batch.Delete(kLogFamily, RaftStateKey(region));
  batch.Delete(kLogFamily, RejoinStateKey(region));
  batch.Delete(kLogFamily, PeerIdKey(region));
}

}  // namespace tinykv::raftstore
