#include "stage3-multiraft/raftstore/region_extensions.h"

#include "stage2-raftkv/raftstore/compact_log.h"
#include "stage3-multiraft/raft/leader_transfer.h"
#include "stage3-multiraft/raft/membership_change.h"
#include "stage3-multiraft/raftstore/change_peer.h"
#include "stage3-multiraft/raftstore/split.h"
#include "stage3-multiraft/raftstore/stranger_policy.h"
#include "stage3-multiraft/raftstore/transfer_leader.h"

namespace tinykv::raftstore {
namespace {

using Request = raft_cmdpb::AdminRequest;

AdminHandler SplitHandler() {
  AdminHandler handler{.moves_boundaries = true};
  handler.propose = [](const raft::RaftCore&, const metapb::Region& region, const Request& admin) {
    return CheckSplit(region, admin.split());
  };
  handler.apply = [](const raft::EntryId&, const Request& admin, AppliedRegion& applied,
                     Effect& effect) {
    absl::Status status = CheckSplit(applied.region, admin.split());
    if (status.ok()) effect.begun.push_back(ApplySplit(admin.split(), applied.region));
    return status;
  };
  return handler;
}

AdminHandler ChangePeerHandler() {
  AdminHandler handler;
  handler.propose = [](const raft::RaftCore& core, const metapb::Region& region,
                       const Request& admin) {
    return CheckChange(core, region, admin.change_peer());
  };
  handler.apply = [](const raft::EntryId&, const Request& admin, AppliedRegion& applied, Effect&) {
    return ApplyChange(admin.change_peer(), applied.region);
  };
  return handler;
}

std::vector<std::unique_ptr<raft::Feature>> NewFeatures() {
  std::vector<std::unique_ptr<raft::Feature>> features;
  features.push_back(std::make_unique<raft::LeaderTransfer>());
  features.push_back(std::make_unique<raft::MembershipChange>());
  return features;
}

}  // namespace

Extensions RegionExtensions() {
  return {.handlers = {{raft_cmdpb::CompactLog, CompactLogHandler()},
                       {raft_cmdpb::TransferLeader, TransferLeaderHandler()},
                       {raft_cmdpb::ChangePeer, ChangePeerHandler()},
                       {raft_cmdpb::Split, SplitHandler()}},
          .features = NewFeatures,
          .policy = JudgeStranger};
}

}  // namespace tinykv::raftstore
