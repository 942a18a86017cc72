// These functions read a region's description, and check requests against it.
//
// Thread-safety: safe, because they share no data.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/env/transport.h"
#include "common/storage/region_keys.h"
#include "lsm/db.h"
#include "proto/errorpb.pb.h"
#include "proto/metapb.pb.h"
#include "proto/raft_cmdpb.pb.h"
#include "proto/raft_serverpb.pb.h"
#include "stage2-raftkv/raft/types.h"
#include "stage2-raftkv/raftstore/engines.h"

namespace tinykv::raftstore {

// The first two functions return null if there is no such peer.
const metapb::Peer* FindPeer(const metapb::Region& region, raft::PeerId id);
const metapb::Peer* FindPeerOnStore(const metapb::Region& region, StoreId store);
raft::Membership MembersOf(const metapb::Region& region);
// Returns the number of peers that are no learners. In the course, these are all.
int VotersIn(const metapb::Region& region);

// Returns OK if `later` can be a newer state of the region `earlier`: the epoch has not decreased,
// members and key range have changed only together with the epoch, and the key range has not grown.
// Errors: kInvalidArgument, with the reason.
absl::Status CheckSuccession(const metapb::Region& earlier, const metapb::Region& later);

// Returns the end key of the region, or nothing if the region has no upper bound.
std::optional<std::string> EndOf(const metapb::Region& region);

using tinykv::Contains;

// Returns whether all keys of `part` are in `region`, and whether both have a key in common.
bool HasKeysOf(const metapb::Region& region, const metapb::Region& part);
bool SharesKeys(const metapb::Region& region, const metapb::Region& part);

// Returns the keys to delete before a snapshot of `after` is installed: all keys of `before`, which
// is this store's older state of the region. If `before` has no peers, returns the keys of `after`.
std::vector<lsm::Ingestion::Range> ReplacedKeys(const metapb::Region& before,
                                                const metapb::Region& after);

// Adds a RegionLocalState with `region` and `state` to `batch`.
void PutRegionState(const metapb::Region& region, raft_serverpb::PeerState state,
                    lsm::WriteBatch& batch);

// Returns a text such as "region 7".
std::string NameOf(RegionId region);

// Returns the states of all regions of the store, ordered by id. Errors: kDataLoss if a state is
// damaged; those of the engine.
absl::StatusOr<std::vector<raft_serverpb::RegionLocalState>> ReadRegionStates(lsm::DB& kv);

// ---- region errors (errorpb.proto says how clients react) ----

absl::Status RegionNotFound(RegionId region, StoreId store);
absl::Status StoreNotMatch(StoreId wanted, StoreId actual);
// `leader` is null if the leader is unknown.
absl::Status NotLeader(RegionId region, const metapb::Peer* leader);
absl::Status StaleCommand(std::string_view why);
// `next` is the region that follows `region` on this store, or null. After a split, the client
// needs both.
absl::Status EpochNotMatch(const metapb::Region& region, const metapb::Region* next = nullptr);

// Returns OK if all keys of the command are in the region. Errors: key not in region.
absl::Status CheckKeys(const raft_cmdpb::RaftCmdRequest& command, const metapb::Region& region);
absl::Status CheckKey(std::string_view key, const metapb::Region& region);

// Returns OK unless the region is frozen for a merge, which it never is in the course. CheckEpoch()
// includes this check. Errors: server is busy.
absl::Status CheckNotFrozen(const metapb::Region& region);

// Return OK if the request was made for the current region. Reads and writes of data must know the
// current key range (version). Commands that change the region must also know the current members
// (conf_ver). CompactLog depends on neither. A request without an epoch always passes.
// Errors: epoch not match.
absl::Status CheckVersion(const raft_cmdpb::RaftRequestHeader& header, const metapb::Region& region,
                          const metapb::Region* next = nullptr);
absl::Status CheckEpoch(const raft_cmdpb::RaftCmdRequest& command, const metapb::Region& region,
                        const metapb::Region* next = nullptr);

}  // namespace tinykv::raftstore
