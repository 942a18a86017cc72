// ReadClusterStatus shows operators the state of each store in a cluster.
//
// In a cluster with transactions, stores report encoded keys as the bounds of their regions. Here,
// the bounds are always the keys that users know.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/client/client_options.h"
#include "proto/kvrpcpb.pb.h"

namespace tinykv {

struct StoreCondition {
  std::string address = {};
  uint64_t store_id = 0;    // 0 if the id is unknown
  absl::Status error = {};  // why the store did not answer
  kvrpcpb::StoreStatusResponse status = {};

  bool Works() const { return error.ok() && status.stopped().empty(); }
};

struct RegionLeader {
  uint64_t region_id = 0;
  metapb::Region region = {};  // the newest description that a store has
  uint64_t store_id = 0;       // 0 if no store says that it is the leader
  uint64_t term = 0;
  uint64_t committed = 0;
};

struct ClusterStatus {
  std::vector<StoreCondition> stores;  // sorted by id, with unknown ids at the end
  // The regions are sorted by id. A partitioned store may still call itself the leader in an older
  // term. If several stores claim to lead a region, the one with the highest term counts.
  // A region that was replaced is left out, even if a store still has a peer of it.
  std::vector<RegionLeader> regions;

  // Returns null if the region does not exist.
  const RegionLeader* LeaderOf(uint64_t region_id) const;
  // Returns the region that has this key, or null if no store has reported it.
  const RegionLeader* FindKey(std::string_view key) const;

  // Returns whether all stores answer and work, and all regions have a leader.
  bool IsWhole() const;
  // Returns whether the cluster stores transactions.
  bool HasTransactions() const;
};

// Returns whether later regions have all keys of `old`, as after a merge that a store has missed.
// `find` returns the region that has a key. If it knows none, it may return null or any other.
bool IsReplaced(const metapb::Region& old,
                absl::FunctionRef<const metapb::Region*(std::string_view key)> find);

// Asks the stores in options.address, and all stores that they name, once each and without retries.
// The answers come from slightly different times. Stores that the scheduler has removed are left
// out. Errors: kInvalidArgument, naming the option; kFailedPrecondition if the addresses lead to
// different clusters, none of which the client has met before. A store that does not answer, or
// whose address a server of another cluster has got, is not an error: its StoreCondition says why.
absl::StatusOr<ClusterStatus> ReadClusterStatus(const ClientOptions& options);

// Returns whether this is the status of a member of the scheduler, which has no keys of clients.
inline bool IsScheduler(const kvrpcpb::StoreStatusResponse& status) {
  return status.cluster_id() >> 63 != 0 && !status.has_transactions();  // docs/formats/store.md
}

}  // namespace tinykv
