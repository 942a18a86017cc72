// RegionCluster changes the regions of a cluster for a benchmark. It names a region by one of its
// keys, and waits until a change has taken effect.
//
// All methods return the errors of ReadClusterStatus() and ChangeRegion(), and kDeadlineExceeded if
// a change takes too long.
//
// Thread-safety: safe.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/client/client_options.h"
#include "common/client/cluster_status.h"
#include "common/client/region_routes.h"
#include "common/env/executor.h"

namespace tinykv::bench {

class RegionCluster {
 public:
  // `addresses` contains the stores, separated by commas.
  explicit RegionCluster(const std::string& addresses);

  // Returns the region that contains `key`. Waits until it has a leader.
  absl::StatusOr<RegionLeader> Find(std::string_view key) const;

  // Waits until the region of `key` has `count` peers with all its data.
  absl::Status WaitForPeers(std::string_view key, size_t count) const;

  // Makes `key` the first key of a new region.
  absl::Status Split(const std::string& key) const;
  // Splits the only region of a new cluster into `count` regions. This is much faster than Split(),
  // which reads the state of all regions each time. The new regions may have no leader yet.
  absl::Status SplitInto(uint32_t count) const;
  // Makes the peer on `store` the leader.
  absl::Status Transfer(std::string_view key, uint64_t store) const;
  // Waits until a store has no peer of the region, and returns this store.
  absl::StatusOr<uint64_t> FindFreeStore(std::string_view key) const;
  // Moves the leader and its data to the store `to`, which must be free.
  absl::Status Move(std::string_view key, uint64_t to) const;

  // Routes contains all regions. One store leads them, and `address` is its address.
  struct Routes {
    RegionRoutes regions;
    std::string address;
  };
  // Makes one store the leader of all regions.
  absl::StatusOr<Routes> GatherLeaders() const;

 private:
  absl::Status Change(const metapb::Region& region, kvrpcpb::ChangeRegionRequest change) const;
  // Waits until `holds` returns true for the state of the cluster. `what` names this state.
  absl::Status WaitUntil(std::string_view what,
                         const std::function<bool(const ClusterStatus&)>& holds) const;

  const ClientOptions options_;
  const std::unique_ptr<Executor> timer_;
};

}  // namespace tinykv::bench
