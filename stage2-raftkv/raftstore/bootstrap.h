// These functions start a store. A new cluster has one region, with a peer on each store. A store
// that joins later has no region yet.
//
// A store that was wiped looks like a new one, but its peers have made promises: they have voted
// and acknowledged entries. If it started as a new store, an acknowledged write could be lost. So a
// store starts only if its operator says either that the cluster is new, or that the store has lost
// its disk; then it rejoins (rejoin.h). If its disk has data, the data must be complete.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "proto/metapb.pb.h"
#include "proto/raft_serverpb.pb.h"
#include "stage2-raftkv/raft/types.h"
#include "stage2-raftkv/raftstore/engines.h"

namespace tinykv::raftstore {

// Returns the region of a new cluster. It has all keys and a peer on each store. The id of each
// peer is the id of its store.
metapb::Region FirstRegion(const std::vector<uint64_t>& stores);

// Returns the raft state of a peer that has made no promise. Its log begins after `first`.
raft_serverpb::RaftLocalState FirstRaftState(const raft::EntryId& first);

enum class StoreStart {
  kNew,     // the whole cluster is new: the peer has made no promises
  kRejoin,  // the store has lost its disk: its peer has forgotten its promises
};

// Returns the apply state of an empty log whose last included entry is `first`.
raft_serverpb::RaftApplyState ApplyStateBehind(const raft::EntryId& first);

// Writes the identity `ident` and a peer of `region` into the engines. The peer is empty, or has
// the data of a backup if one was restored (backup.h). If `region` is empty, writes only the
// identity. The result is durable. After a crash, call this again.
// Errors: kFailedPrecondition if the engines already have the data of a store, or if the store
// rejoins and the region has fewer than three peers.
absl::Status InitializeStore(Engines engines, const raft_serverpb::StoreIdent& ident,
                             const metapb::Region& region, StoreStart beginning = StoreStart::kNew);

// Saves the identity of a store that has not started yet. For CheckStoreIdent(), there is still no
// store. REQUIRES: the engines are empty.
absl::Status ReserveStoreIdent(Engines engines, const raft_serverpb::StoreIdent& ident);

// Returns the saved identity, or nothing if the engines are empty.
absl::StatusOr<std::optional<raft_serverpb::StoreIdent>> ReadStoreIdent(Engines engines);

// Returns whether a store that has not started yet has the data of a backup.
absl::StatusOr<bool> IsRestored(Engines engines);

// Returns OK if the engines belong to the store `ident`. Errors: kNotFound if no store has started
// with them, even if a first start was interrupted; kFailedPrecondition if they belong to another
// cluster or store (the message names both stores); kDataLoss if only one engine is empty or lost.
// If a crash has interrupted only the last step of the first start, this function completes it.
absl::Status CheckStoreIdent(Engines engines, const raft_serverpb::StoreIdent& ident);

}  // namespace tinykv::raftstore
