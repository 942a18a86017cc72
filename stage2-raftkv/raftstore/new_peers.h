// These functions load the peers of a store when it starts, and new peers while it is running. The
// first peers of a new cluster are created in bootstrap.h.
//
// A new peer begins in one of two ways. If a split created its region, it has data, but no log yet.
// If a message created it, it has no data, and waits for a snapshot.
#pragma once

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "stage2-raftkv/raftstore/engines.h"
#include "stage2-raftkv/raftstore/peer_storage.h"

namespace tinykv::raftstore {

// Returns the stored state of the peer of `region`, which has data. If a split has just created the
// region, also writes the first state of its log. Errors: those of PeerStorage::Load().
absl::StatusOr<LoadedPeer> LoadPeer(Engines engines, RegionId region);

// Returns the state of a peer that has no data yet. It contains the votes of this peer from before
// a restart.
absl::StatusOr<LoadedPeer> LoadPeerWithoutData(Engines engines, const metapb::Region& region);

// Store and read the id of this store's peer of a region. After a restart, the region's list of
// members may not contain the peer any more. ReadPeerId() returns 0 if no id is stored.
absl::Status WritePeerId(lsm::DB& raft, RegionId region, raft::PeerId peer);
absl::StatusOr<raft::PeerId> ReadPeerId(lsm::DB& raft, RegionId region);

// Deletes what the raft engine has of a removed peer, and syncs it if there was anything.
absl::Status DeletePeer(lsm::DB& raft, RegionId region);
// Adds the same deletions to `batch`.
void AddDeletionOfPeer(RegionId region, lsm::WriteBatch& batch);

}  // namespace tinykv::raftstore
