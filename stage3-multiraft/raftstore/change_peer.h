// ChangePeer is the admin command that adds a peer to a region, or removes one.
//
// It is a membership change of the Raft group, so its entry has the type kConfChange. Each change
// increases the region's conf_ver by one.
#pragma once

#include "absl/status/status.h"
#include "proto/metapb.pb.h"
#include "proto/raft_cmdpb.pb.h"
#include "stage2-raftkv/raft/raft_core.h"

namespace tinykv::raftstore {

// Returns OK if the leader `core` of `region` may propose the change. Errors:
//   kInvalidArgument     The peer has no id or no store. Or the peer to remove is not a member. Or
//                        the peer to add already is a member, or its store already has a peer of
//                        the region.
//   kFailedPrecondition  The change would remove the leader or the last peer. Or the members that
//                        answer would be no majority after the change, so that the region would
//                        accept no more writes. The leader counts as answering, and a peer to add
//                        does not. A region with one peer is exempt from the rule about the
//                        majority, or it could never get a second peer.
// If there are reasons for both errors, either is right.
absl::Status CheckChange(const raft::RaftCore& core, const metapb::Region& region,
                         const raft_cmdpb::ChangePeerRequest& change);

// Applies the change to `region`. Errors: kInvalidArgument if the peer to add is already there, or
// the peer to remove is not; `region` stays the same then. A peer is recognized by its id. This
// function may also refuse what else CheckChange() calls kInvalidArgument, but need not.
absl::Status ApplyChange(const raft_cmdpb::ChangePeerRequest& change, metapb::Region& region);

}  // namespace tinykv::raftstore
