// Copier sends copies of keys to stores that have lost them in damaged blocks (repairs.h).
//
// A copy is a snapshot with narrower bounds and only one column family. It contains applied data,
// so every member can provide it, not only the leader. If the copier cannot read the keys either,
// it sends nothing, and the other store asks the next member.
//
// Thread-safety: none. It belongs to the store's actor.
#pragma once

#include <map>
#include <memory>
#include <utility>

#include "common/env/executor.h"
#include "common/env/inbox.h"
#include "stage2-raftkv/raftstore/peer.h"

namespace tinykv::raftstore {

class Copier {
 public:
  // Builds the copies on `executor`. All arguments must outlive the copier.
  Copier(const PeerServices& services, Executor& executor);

  // Starts to send the `wanted` keys of the region of `peer` to the member `to`. Does nothing if a
  // copy for this member is still on its way, or if the disk is nearly full.
  void Send(const Peer& peer, const metapb::Peer& to, const raft_serverpb::Repair::Keys& wanted);

  // Waits for the copies that are being built, and starts no more.
  void Close() { builder_->Close(); }

 private:
  struct Job {
    std::shared_ptr<const raft_serverpb::RaftMessage> envelope;
    lsm::ColumnFamilyId family = 0;
    AppliedRegion region = {};
    std::unique_ptr<const lsm::Snapshot> moment = {};
  };

  // Runs on the executor.
  void BuildAndSend(Job job) const;

  const PeerServices& services_;
  // Contains the envelope of each copy by its region and receiver. It expires when the copy ends.
  std::map<std::pair<RegionId, StoreId>, std::weak_ptr<const raft_serverpb::RaftMessage>> copies_;
  const std::shared_ptr<Inbox<Job>> builder_;
};

}  // namespace tinykv::raftstore
