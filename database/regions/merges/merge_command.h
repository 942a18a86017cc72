// Merge is the admin command that freezes a region for a merge, and that decides the merge.
// merges.h explains the protocol.
#pragma once

#include "absl/status/status.h"
#include "proto/raft_cmdpb.pb.h"
#include "stage2-raftkv/raftstore/admin_handlers.h"

namespace tinykv::control {

// Returns whether both regions have only voters, on the same stores.
bool HaveSameStores(const metapb::Region& left, const metapb::Region& right);

// Returns the plan to merge two neighbours. The caller must set the ids of the new region and of
// its peers.
metapb::Merge PlanMerge(const metapb::Region& left, const metapb::Region& right);

// Returns the command for one step of `plan`. It has no effect if `region` changes before.
raft_cmdpb::RaftCmdRequest MergeCommand(const metapb::Region& region,
                                        raft_cmdpb::MergeRequest::Step step,
                                        const metapb::Merge& plan);

// Applies a step to `region`. Errors: those that refuse the command; `region` is then unchanged.
absl::Status ApplyMerge(const raft_cmdpb::MergeRequest& request, metapb::Region& region);

raftstore::AdminHandler MergeHandler();

}  // namespace tinykv::control
