// SnapshotSender provides a leader with snapshots for the members that need compacted entries, and
// sends them.
//
// The store builds a snapshot only if there is no useful one. A snapshot is kept for a while after
// it was sent, because several members may need it. Raft learns from the sender when a transfer has
// failed, or when the member did not report that it has installed the snapshot.
//
// Thread-safety: none. It belongs to a Peer.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "proto/raft_serverpb.pb.h"
#include "stage2-raftkv/raft/raft_node.h"
#include "stage2-raftkv/raftstore/snapshots/snapshots.h"

namespace tinykv::raftstore {

struct PeerServices;

class SnapshotSender {
 public:
  // `services` and `node` must outlive the sender.
  SnapshotSender(RegionId region, const PeerServices& services, raft::RaftNode& node)
      : region_(region), services_(services), node_(node) {}

  // Provides Raft with a snapshot, now or as soon as the store has built one.
  void Provide();
  // Returns a snapshot that can be sent. If there is none, returns null, and has one built.
  const raft::Snapshot* Get();
  // Handles the result of PeerServices::build_snapshot.
  void OnBuilt(absl::StatusOr<BuiltSnapshot> built);

  // Records that entry `index` has changed the region. Earlier snapshots are useless: they may lack
  // a member, or have keys that now belong to another region.
  void OnRegionChange(raft::Index index) { useful_from_ = index; }

  // Sends `message`, which contains a snapshot, together with its files.
  void Send(raft_serverpb::RaftMessage message);
  // Handles the end of the transfer to a peer.
  void OnTransferEnded(raft::PeerId to, const absl::Status& status);

  // Returns whether a snapshot is on its way to `to`, or `to` may still be installing it.
  bool IsSending(raft::PeerId to) const {
    return transfers_.contains(to) || ask_again_.contains(to);
  }
  // Returns whether no member needs a snapshot, as far as this sender knows.
  bool IsIdle() const { return !built_ && !building_ && transfers_.empty() && ask_again_.empty(); }

  // Advances the time. Removes a snapshot that no member has needed for a while.
  void Tick();

 private:
  const RegionId region_;
  const PeerServices& services_;
  raft::RaftNode& node_;
  uint64_t tick_ = 0;

  std::optional<BuiltSnapshot> built_;
  uint64_t built_at_tick_ = 0;    // the tick at which built_ was built or last sent
  uint64_t next_build_tick_ = 0;  // after an error
  bool building_ = false;
  raft::Index useful_from_ = 0;
  std::map<raft::PeerId, int> transfers_;       // transfers in progress to each peer
  std::map<raft::PeerId, uint64_t> ask_again_;  // the tick at which Raft probes the peer
};

}  // namespace tinykv::raftstore
