// PeerStorage stores the Raft state of one peer, and loads it after a restart.
//
// The raft engine has the log and RaftLocalState {hard state, last entry of the log}. The kv engine
// has RegionLocalState {region} and RaftApplyState {applied index, last included entry}, which is
// written in one batch with the data that it describes.
//
// The order of the writes matters:
//   1. Entries and the hard state must be durable before other members are told about them
//      (ready.h). SaveReady() writes them.
//   2. A snapshot's data and apply state must be durable in the kv engine before the state in the
//      raft engine says that the log begins after the snapshot. A crash in between leaves an old
//      log, which Load() recognizes by the apply state.
//   3. The data of applied entries must be durable in the kv engine before the entries are deleted.
//      Call DeleteLogTo() only for entries that the applier reports as truncated (applier.h).
//
// Thread-safety: none. It belongs to the peer's actor.
#pragma once

#include <optional>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "proto/raft_serverpb.pb.h"
#include "stage2-raftkv/raft/bootstrap.h"
#include "stage2-raftkv/raft/ready.h"
#include "stage2-raftkv/raftstore/engines.h"

namespace tinykv::raftstore {

// LoadedPeer is the state with which a peer starts.
struct LoadedPeer {
  metapb::Region region = {};
  raft_serverpb::RaftApplyState apply_state = {};
  raft::Term applied_term = 0;
  raft::StoredState raft = {};
  // Present while the peer rejoins after a lost disk. Load() gets it from LoadRejoin() (rejoin.h).
  std::optional<raft_serverpb::RaftRejoinState> rejoin = {};
};

class PeerStorage {
 public:
  // Returns the stored state of the peer of `region`. Errors: kDataLoss if the log is missing, has
  // a gap, or ends before the applied index. Such a peer must not start, because it may have
  // forgotten a vote, or an entry that it has acknowledged. Other errors are those of the engines,
  // also of a write that discards an old log. The commit index is at least the applied index. If an
  // installed snapshot has a later term than the hard state, the peer enters it, without a vote.
  static absl::StatusOr<LoadedPeer> Load(Engines engines, RegionId region);

  PeerStorage(RegionId region, const LoadedPeer& loaded);

  // Adds to `batch` everything that Raft wants to store: the entries, the hard state and the end of
  // the log. A snapshot replaces the whole log; its data is already in the kv engine. If only the
  // commit index has changed, adds nothing, and stores it with the next change.
  // REQUIRES: the caller writes `batch`, and syncs it if ready.must_sync, before it sends the
  // messages that must wait for the disk (ready.h).
  void SaveReady(const raft::Ready& ready, lsm::WriteBatch& batch);

  // Adds to `batch` the deletion of all entries up to `index`. REQUIRES: their effects are durable
  // in the kv engine.
  void DeleteLogTo(raft::Index index, lsm::WriteBatch& batch);

 private:
  const RegionId region_;
  raft_serverpb::RaftLocalState state_;
};

}  // namespace tinykv::raftstore
