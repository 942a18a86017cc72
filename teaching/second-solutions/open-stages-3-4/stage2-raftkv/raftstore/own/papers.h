// A peer that a message creates gets papers: its id, and an epoch in which it was a member.
// They are saved next to its votes. So even after a restart, no older message can displace it.
#pragma once

#include <cstdint>
#include <optional>

#include "absl/status/statusor.h"
#include "proto/metapb.pb.h"
#include "stage2-raftkv/raft/message.h"
#include "stage2-raftkv/raftstore/engines.h"

namespace tinykv::raftstore {

struct Papers {
  metapb::Region known = {};  // Only the id and the epoch count.
  metapb::Peer self = {};
};

absl::StatusOr<std::optional<Papers>> ReadPapers(lsm::DB& raft, RegionId region);
// The papers become durable with the first vote of the peer.
absl::Status WritePapers(lsm::DB& raft, const Papers& papers);
// Durably deletes the papers, and all else that the raft engine has of the peer.
absl::Status ErasePeer(lsm::DB& raft, RegionId region);

inline uint64_t ConfVerOf(const metapb::Region& region) { return region.region_epoch().conf_ver(); }

// Returns whether the sender is a leader or a candidate. Those write only to members.
inline bool VouchesForReceiver(const raft::Message& message) {
  return raft::IsFromLeader(message) || raft::Is<raft::RequestVote>(message) ||
         raft::Is<raft::PreVote>(message);
}

}  // namespace tinykv::raftstore
