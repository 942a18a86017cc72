// This file defines what a store gives to its peers: requests, messages, and the services that all
// peers share.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "common/base/log_limit.h"
#include "common/base/monitor.h"
#include "common/env/clock.h"
#include "common/env/transport.h"
#include "proto/raft_serverpb.pb.h"
#include "stage2-raftkv/raft/message.h"
#include "stage2-raftkv/raftstore/applier.h"
#include "stage2-raftkv/raftstore/extras/disk_space.h"
#include "stage2-raftkv/raftstore/extras/learner_replication.h"
#include "stage2-raftkv/raftstore/extras/store_watch.h"
#include "stage2-raftkv/raftstore/region_map.h"
#include "stage2-raftkv/raftstore/region_view.h"
#include "stage2-raftkv/raftstore/snapshots/snapshots.h"
#include "stage2-raftkv/raftstore/store_options.h"
#include "stage2-raftkv/raftstore/waiting_reads.h"

namespace tinykv::raftstore {

// Command is a request to change the region. `data` is the same request, serialized for the log.
struct Command {
  raft_cmdpb::RaftCmdRequest request = {};
  std::string data = {};
  CommandDone done = {};
  std::unique_ptr<errorpb::WriteTicket> ticket = nullptr;  // Only raw writes may have one.
};

// Read is a request for a consistent view of the region.
struct Read {
  raft_cmdpb::RaftRequestHeader header = {};
  PermitDone done = {};
};

// Incoming is a received message after decoding.
struct Incoming {
  RegionId region = 0;
  metapb::Peer from = {};
  metapb::Peer to = {};
  raft::Message message = {};
  std::shared_ptr<const SnapshotFiles> files = {};  // set if the message is a snapshot
  // The region as the sender knows it, without peers (peer_policy.h).
  metapb::Region known = {};
  // These are set in messages about removed peers, which have no `message` (peer_removal.cc).
  bool is_tombstone = false;                // says that the peer `to` was removed
  std::optional<metapb::Peer> asking = {};  // the peer that asks whether it was removed
  // Set in a heartbeat between stores (store_watch.h), which has no `message` either.
  uint64_t running_since = 0;
  // Set in the messages that restore damaged data (extras/repairs.h). They are not for Raft.
  std::shared_ptr<const raft_serverpb::Repair> repair = {};
  // Set in the messages for a Merger (extras/merger.h).
  std::shared_ptr<const raft_serverpb::MergeNote> merge = {};
  // These say what the sender's disk allows (extras/disk_space.h).
  bool lacks_disk_space = false;
  bool refuses_writes = false;
};

// PeerServices contains what all peers of a store share.
struct PeerServices {
  const StoreOptions& options;
  Clock& clock;
  Transport& transport;
  Applier& applier;
  Snapshots& snapshots;
  const AdminHandlers& handlers;
  RegionViews& views;
  RegionMap& map;
  StoreWatch& watch;
  const DiskSpace& disk_space;
  log::LogLimit& refusals;  // for all lines about refused messages
  // Starts to build a snapshot of the region. The store passes the result to
  // SnapshotSender::OnBuilt().
  std::function<void(RegionId, raft::PeerId self)> build_snapshot;
  // Called when the transfer of a snapshot to a peer has ended. The store then calls
  // SnapshotSender::OnTransferEnded().
  std::function<void(RegionId, raft::PeerId self, raft::PeerId to, absl::Status)> transfer_ended;
  MakeLearnerReplication make_learner_replication = {};
  Monitor& monitor = Monitor::None();
};

}  // namespace tinykv::raftstore
