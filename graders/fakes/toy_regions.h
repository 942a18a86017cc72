// ToyRegions lets several toy stores play a cluster with regions. The stores share their data, and
// refuse requests with the same region errors as real stores. Tests can change the regions at any
// time.
//
// Thread-safety: safe.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/mutex.h"
#include "common/client/aim.h"
#include "common/storage/column_family.h"
#include "proto/errorpb.pb.h"
#include "proto/kvrpcpb.pb.h"
#include "proto/metapb.pb.h"

namespace tinykv {

class ToyRegions {
 public:
  using Pairs = std::map<std::string, std::string>;

  // Starts with region 1, which has all keys and no peers.
  ToyRegions();

  // Adds a store, with a peer of each region. The first store leads them.
  void AddStore(uint64_t store, const std::string& address);

  // These methods change a region as the rpc ChangeRegion does, but without its checks. Split()
  // returns the region that begins at `key`.
  uint64_t Split(const std::string& key);
  void Transfer(uint64_t region, uint64_t to);
  void AddPeer(uint64_t region, uint64_t store);
  void RemovePeer(uint64_t region, uint64_t store);

  Pairs contents(ColumnFamily column_family) const;

  // ---- for ToyStore ----

  // Serve reads or writes pairs of `region`. All regions share `pairs`.
  using Serve = std::function<void(Pairs& pairs, const metapb::Region& region)>;
  // Calls `serve` if `store` can serve a request with this context and aim. Otherwise, returns the
  // region error.
  std::optional<errorpb::Error> Run(uint64_t store, const kvrpcpb::Context& context, const Aim& aim,
                                    ColumnFamily column_family, const Serve& serve);
  kvrpcpb::StoreStatusResponse StatusOf(uint64_t store) const;
  kvrpcpb::ChangeRegionResponse Change(uint64_t store, const kvrpcpb::ChangeRegionRequest& request);

 private:
  // Led is a region with the store of its leader.
  struct Led {
    metapb::Region region = {};
    uint64_t leader = 0;
  };
  using Regions = std::map<std::string, Led, std::less<>>;  // by their first key

  metapb::Peer NewPeer(uint64_t store) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Returns the region with this id. If `id` is 0, returns the only region of `store`. Returns null
  // if there is none.
  Led* Find(uint64_t id, uint64_t store) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Returns the region for `context`, or the region error of a real store.
  Led* Check(uint64_t store, const kvrpcpb::Context& context, errorpb::Error* error)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  errorpb::Error EpochNotMatch(const Led& led) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Apply(Led& led, const kvrpcpb::ChangeRegionRequest& change)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  mutable Mutex mutex_;
  Regions regions_ ABSL_GUARDED_BY(mutex_);
  std::map<uint64_t, std::string> addresses_ ABSL_GUARDED_BY(mutex_);
  std::array<Pairs, kColumnFamilyNames.size()> pairs_ ABSL_GUARDED_BY(mutex_);
  uint64_t last_id_ ABSL_GUARDED_BY(mutex_) = 1;
};

}  // namespace tinykv
