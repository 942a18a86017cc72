// These functions replace regions that have lost most of their peers (`tinykv-ctl recover stores`).
//
// A broken region is not repaired. Its keys become a new region with a new id, whose only peer is
// on the store with the latest copy. So messages of the old peers can never reach it. All other
// copies are deleted, and the scheduler adds peers as usual.
//
// The latest copy of a key is never deleted. So after an interruption, a new plan completes the
// work.
#pragma once

#include <map>
#include <set>
#include <span>
#include <vector>

#include "absl/status/statusor.h"
#include "common/env/transport.h"
#include "proto/carepb.pb.h"
#include "proto/kvrpcpb.pb.h"
#include "stage2-raftkv/raftstore/engines.h"

namespace tinykv::control {

// Survivors has the peers of each store that is not lost.
using Survivors = std::map<StoreId, std::vector<kvrpcpb::PeerStatus>>;

// The lost stores may have split a region without telling any other server, but not this often.
inline constexpr uint64_t kVersionMargin = 1000;

// A recovery names this many ranges to the scheduler at most. If it has more, it names none.
inline constexpr int kRebuiltRangesMax = 256;

// No leader has such an epoch. So a tombstone with it ends a region for good.
inline constexpr uint64_t kLastConfVersion = uint64_t{1} << 62;

struct RebuildPlan {
  struct Piece {
    metapb::Region keys = {};  // has only the bounds
    StoreId store = 0;
    raftstore::RegionId source = 0;  // the broken region; 0 if no copy is left
  };
  std::vector<Piece> pieces = {};  // in the order of their keys
  std::map<StoreId, std::set<raftstore::RegionId>> ended = {};
};

// Returns a plan after which each key has exactly one region that can elect a leader. Errors:
// kUnavailable if a working region is catching up; kFailedPrecondition if no store is left.
absl::StatusOr<RebuildPlan> PlanRebuild(const Survivors& survivors);

// Returns the orders for each store, without its identity. `ids` has two new ids for each piece,
// and `version` is higher than that of all earlier regions.
std::map<StoreId, carepb::RebuildRequest> OrdersFor(const RebuildPlan& plan,
                                                    std::span<const uint64_t> ids,
                                                    uint64_t version);

// Returns OK if the order fits the regions of the store. Errors: kFailedPrecondition.
absl::Status CheckRebuild(lsm::DB& kv, const carepb::RebuildRequest& order);

// Carries out an order in one durable write. REQUIRES: the store is closed.
absl::Status RebuildStore(raftstore::Engines engines, const carepb::RebuildRequest& order);

// Adds to `batch` the writes in the region's log that are not applied yet. These include entries
// that are not known to be committed, because the lost leader may have acknowledged them.
absl::Status AddUnapplied(raftstore::Engines engines, raftstore::RegionId region,
                          lsm::WriteBatch& batch);

// Returns the bounds of the parts of `keys` that are in none of `taken`.
std::vector<metapb::Region> Without(const metapb::Region& keys,
                                    const std::vector<metapb::Region>& taken);

}  // namespace tinykv::control
