// ClusterRoutes decides which store gets a request, and which region the request names.
//
// A client starts without regions. It sends every request to the leader that StoreRoutes knows, and
// names no region. This is enough for a cluster with one region, and for a store without regions
// (stage 1). If there are several regions, a store refuses the keys that it does not expect. The
// client then reads the regions from the scheduler or the stores, and sends each request to the
// leader of its region.
//
// Scans are different. A scan that names no region would end with the region of the store, and the
// client could not see that more keys follow. So the client reads the regions before its first
// scan. If one region has all keys, the client still chooses the store as at the start.
//
// Thread-safety: safe. Requests take a lock only while they look up a region.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/base/mutex.h"
#include "common/client/aim.h"
#include "common/client/client_options.h"
#include "common/client/cluster_binding.h"
#include "common/client/region_routes.h"
#include "common/client/retry_schedule.h"
#include "common/client/store_routes.h"
#include "common/storage/region_keys.h"
#include "proto/kvrpcpb.pb.h"

namespace tinykv {

// Place is where a request goes.
struct Place {
  const StoreRoute* store = nullptr;
  // The region that the request names. It is null if the request names none.
  std::shared_ptr<const RegionRoute> region = nullptr;
  // Whether `store` was chosen because it has the leader of `region`. The request then also names
  // this peer.
  bool names_peer = false;

  // Returns whether the key is in the region, as far as this is known.
  bool Contains(std::string_view key) const {
    return region == nullptr || tinykv::Contains(region->region, key);
  }
  // Returns the context of a request with this aim. `context` is the context so far.
  kvrpcpb::Context ContextFor(const Aim& aim, kvrpcpb::Context context) const;
};

class ClusterRoutes {
 public:
  // Step says how a call continues after a failed attempt.
  struct Step {
    std::optional<Place> place = std::nullopt;  // If it is empty, use the result of Find().
    Haste haste = Haste::kAfterPause;
  };

  // Creates the routes without connecting. Errors: kInvalidArgument, naming the address.
  static absl::StatusOr<std::unique_ptr<ClusterRoutes>> Make(const ClientOptions& options);

  ClusterRoutes(const ClusterRoutes&) = delete;
  ClusterRoutes& operator=(const ClusterRoutes&) = delete;

  ClusterBinding& cluster() const { return *cluster_; }
  bool has_several_stores() const { return stores_->has_several(); }

  // Returns where to send a request. Returns nothing if its region is unknown. RegionReader then
  // asks a store for it.
  std::optional<Place> Find(const Aim& aim);

  // Splits keys, which are sorted, into groups that belong to one region each, as far as the routes
  // are known. `keys` are those of a transaction, so the regions are bounded by encoded keys.
  std::vector<std::vector<std::string>> GroupByRegion(std::vector<std::string> keys);

  // Records that a request to `place` has succeeded.
  void Confirm(const Place& place);

  // Learns from the error of an attempt. Returns the next step, or nothing if a retry is pointless.
  std::optional<Step> After(const Aim& aim, const Place& asked, const absl::Status& error);

  // ---- for RegionReader ----

  // Returns the store to ask for its regions.
  const StoreRoute& StoreToAsk() const { return stores_->First(); }
  // Returns whether an answer has shown that the cluster has regions.
  bool HasRegions();
  // Learns stores and regions.
  void Learn(const kvrpcpb::StoreStatusResponse& answer);
  // Does the same with the answer of `asked`.
  void Learn(const StoreRoute& asked, const kvrpcpb::StoreStatusResponse& answer);
  // Returns OK if the last answer of `asked` has made Find(aim) succeed. Otherwise, another store
  // is asked next. `status` is the result of the rpc. Errors: `status`; kUnavailable if the store
  // does not have the region; kFailedPrecondition if there are several regions, but the store does
  // not support StoreStatus.
  absl::Status CheckAnswer(const Aim& aim, const StoreRoute& asked, const absl::Status& status);

  // ---- for Shortcuts ----

  // Learns the complete list of the stores, and forgets all others.
  void ReplaceStores(const google::protobuf::RepeatedPtrField<metapb::Store>& stores);
  // Does the same if the options have named a scheduler, whose own group may be in the routes.
  void StartOver(const google::protobuf::RepeatedPtrField<metapb::Store>& stores);
  // Returns whether a store has failed since the last call, so that the list may be out of date.
  bool TakeDoubt() { return is_doubted_.exchange(false); }
  // Returns the id of the store at `route`, or 0 if it is unknown.
  uint64_t IdOf(const StoreRoute& route);

 private:
  // KnownStore is a store of the cluster. `route` is null until the client needs it.
  struct KnownStore {
    std::string address = {};
    const StoreRoute* route = nullptr;
  };

  ClusterRoutes(std::unique_ptr<StoreRoutes> stores, std::shared_ptr<ClusterBinding> cluster)
      : stores_(std::move(stores)), cluster_(std::move(cluster)) {}

  std::shared_ptr<const RegionRoute> FindRoute(const Aim& aim) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  std::optional<Place> FindPlace(const Aim& aim) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Returns null if the client cannot reach the store.
  const StoreRoute* FindStore(uint64_t id) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void LearnAddress(uint64_t id, const std::string& address) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  // These methods implement After(). `error` is null if the answer was no region error.
  void DoubtStore(const Place& asked, const errorpb::Error* error);
  Step AfterStore(const Place& asked, const errorpb::Error* error);
  Step AfterPeer(const Place& asked, const errorpb::Error* error);
  Step AfterWrongRegion(const Place& asked, const errorpb::Error& error);

  const std::unique_ptr<StoreRoutes> stores_;
  const std::shared_ptr<ClusterBinding> cluster_;
  // Whether all requests for keys must name a region. Every call reads this without a lock.
  std::atomic<bool> has_several_regions_ = false;
  // Whether a store has said that it knows no regions (stage 1).
  std::atomic<bool> has_no_regions_ = false;
  std::atomic<bool> is_doubted_ = false;

  Mutex mutex_;
  RegionRoutes regions_ ABSL_GUARDED_BY(mutex_);
  std::map<uint64_t, KnownStore> known_stores_ ABSL_GUARDED_BY(mutex_);  // by id
};

}  // namespace tinykv
