// These functions implement cluster.bootstrap, and guard cluster.join. They decide how a member of
// the scheduler starts if its data directory is empty.
//
// Such a member cannot know whether the cluster is new, or whether it has lost its disk, and with
// it its votes and the entries that it has acknowledged. But each of these promises has left a
// trace on another member: a term above the first one. So it asks ALL other members. If none has
// such a term, it has promised nothing that anyone remembers, and starts as a new member.
// Otherwise, it rejoins (rejoin.h).
//
// Only one member can rejoin at a time. That is enough for a new group of three, whatever the order
// of the starts is: because of the pre-vote, a term rises only after two have started as new ones.
#pragma once

#include <cstdint>
#include <map>

#include "absl/status/statusor.h"
#include "common/config/server_config.h"
#include "common/server/server.h"
#include "proto/kvrpcpb.pb.h"
#include "stage2-raftkv/raftstore/bootstrap.h"

namespace tinykv::control {

using MemberAnswers = std::map<StoreId, absl::StatusOr<kvrpcpb::StoreStatusResponse>>;

// Decides by the answers of all other members. Errors: kUnavailable if they must be asked again,
// with the reason; kFailedPrecondition if an administrator must add this member.
absl::StatusOr<raftstore::StoreStart> DecideStart(uint64_t cluster_id, const MemberAnswers& others);

// Does the same for member `self`, which joins. Errors: kUnavailable until a member that knows a
// leader has answered; kFailedPrecondition if `self` is already a voter, and so has lost its disk.
absl::StatusOr<raftstore::StoreStart> DecideJoin(uint64_t cluster_id, StoreId self,
                                                 const MemberAnswers& others);

// Asks the other members until one of the functions above can decide, and answers their questions
// meanwhile. REQUIRES: `server` is not started. Errors: kCancelled after a stop signal; or why it
// cannot start.
absl::StatusOr<raftstore::StoreStart> AgreeOnStart(const ServerConfig::Cluster& cluster,
                                                   const Server& server);

}  // namespace tinykv::control
