// These functions help the commands that show a cluster and its regions.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "clients/ctl/session.h"
#include "common/client/cluster_status.h"
#include "proto/schedulerpb.pb.h"

namespace tinykv::ctl {

// A peer that lacks more entries than this is shown as lagging. It cannot become the leader.
inline constexpr uint64_t kMissingEntriesMax = 1000;

// Reads the state of the cluster. Errors: those of ReadClusterStatus(); kFailedPrecondition if no
// store has a region.
absl::StatusOr<ClusterStatus> ReadRegions(const Session& session);

// Tells the user if `cluster` is the Raft group of the scheduler, which looks like one with data.
void NoteGroupOfScheduler(const Session& session, const ClusterStatus& cluster);

// Returns the addresses of the stores if the session has those of schedulers. Otherwise returns "".
std::string FindStoresOfScheduler(Session& session);

// Returns OK if the scheduler answers and knows the stores, or if they have none.
absl::Status CheckScheduler(const Session& session, const ClusterStatus& cluster);

// Returns the region with this id. Errors: kNotFound.
absl::StatusOr<const RegionLeader*> FindRegion(const ClusterStatus& cluster, uint64_t id);

// Returns why a store does not work, such as "does not answer: timeout", or "" if it works. The
// text does not have the address of the store.
std::string TroubleOf(const StoreCondition& store);

// Returns the state of a store as the scheduler sees it, such as "up" or "offline, dead".
std::string StateText(const metapb::Store& store, const schedulerpb::StoreStatus& status);

// Returns the state of a region's peer on `store`. Returns null if the store does not work, or if
// its peer is missing or has not received the data yet.
const kvrpcpb::PeerStatus* FindWorkingPeer(const StoreCondition& store, uint64_t region_id);

// Returns whether a peer campaigns although its region has a leader. It then gets no entries.
bool MissesLeader(const RegionLeader& region, const kvrpcpb::PeerStatus& peer);

// Returns how many committed entries the peer has not applied. The leader may have been asked
// earlier than the peer. If the peer is already further, returns 0.
uint64_t LagOf(const RegionLeader& region, const kvrpcpb::PeerStatus& peer);

// Returns a text such as `start .. "m"`. Each key has at most `columns_max` characters.
std::string RangeText(std::string_view start, std::string_view end, size_t columns_max);

}  // namespace tinykv::ctl
