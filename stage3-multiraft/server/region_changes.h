// RegionChanges turns the wishes of operators and of the store into admin commands: it adds ids,
// finds split keys, and names peers by their stores.
//
// Thread-safety: safe.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include <asio/awaitable.hpp>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/base/monitor.h"
#include "common/client/scheduler_client.h"
#include "common/server/server.h"
#include "proto/kvrpcpb.pb.h"
#include "proto/raft_cmdpb.pb.h"
#include "stage2-raftkv/raftstore/store.h"
#include "stage2-raftkv/server/leader_address.h"
#include "stage3-multiraft/raftstore/led_regions.h"
#include "stage3-multiraft/raftstore/region_size.h"
#include "stage3-multiraft/raftstore/request_sample.h"
#include "stage3-multiraft/server/id_source.h"

namespace tinykv {

class RegionChanges {
 public:
  // All arguments must outlive this object. The ids of new regions and peers come from `scheduler`,
  // or from the store itself if `scheduler` is null. `monitor` gets the outcome of each split that
  // no client has asked for.
  RegionChanges(raftstore::Store& store, raftstore::Engines engines, StoreAddresses addresses,
                SchedulerClient* scheduler = nullptr, SplitKeyRule split_key = AnySplitKey,
                Monitor& monitor = Monitor::None())
      : store_(store),
        kv_(engines.kv),
        addresses_(std::move(addresses)),
        ids_(engines.raft, store.id()),
        scheduler_(scheduler),
        split_key_(split_key),
        monitor_(monitor) {}

  // Handles the rpc ChangeRegion, and answers when the change is applied on this store. A transfer
  // is answered when it has begun. Errors: region errors; those of the admin commands, which say
  // why the region cannot be changed like this.
  asio::awaitable<absl::StatusOr<kvrpcpb::ChangeRegionResponse>> ChangeRegion(
      const kvrpcpb::ChangeRegionRequest& request);

  // Splits each of `regions` that is larger than `bytes_max`, unless it has only one key. An error
  // does not keep the other regions from splitting. Errors: the first one of the kv engine or the
  // scheduler.
  asio::awaitable<absl::Status> SplitLargeRegions(const raftstore::LedRegions& regions,
                                                  uint64_t bytes_max);
  // Splits each of `regions` that gets more than `rate_max` requests per second, if that divides
  // its requests (RequestSample::FindSplitKey()). Errors: same as SplitLargeRegions().
  asio::awaitable<absl::Status> SplitHotRegions(const raftstore::LedRegions& regions,
                                                raftstore::RequestSample& requests,
                                                uint64_t rate_max);
  // Splits a region at a key that divides its work, if there is one. The monitor gets all errors.
  asio::awaitable<void> DivideWork(raftstore::RegionId region, raftstore::RequestSample& requests);

  using Command = asio::awaitable<absl::StatusOr<raft_cmdpb::AdminRequest>>;
  // Returns the command that splits the region at `key`, or in the middle if `key` is empty.
  Command SplitAt(std::string key, const metapb::Region& region);

 private:
  // Returns the command for a request. Errors: kInvalidArgument if it makes no sense.
  Command CommandFor(const kvrpcpb::ChangeRegionRequest& request, const metapb::Region& region);
  Command AddPeerOn(StoreId store);
  // A Round is one pass over the regions. Its splits ask no further for ids after one has waited
  // for the scheduler in vain.
  struct Round {
    absl::Status outage;
  };
  asio::awaitable<absl::Status> SplitIfLarge(const metapb::Region& region, uint64_t bytes_max,
                                             Round& round);
  // Begins to split the region at `key`, and reports the outcome as that of `job`. `reason` is for
  // the log.
  asio::awaitable<absl::Status> BeginSplit(const Monitor::Job& job, const metapb::Region& region,
                                           std::string key, std::string reason, Round& round);
  asio::awaitable<absl::StatusOr<uint64_t>> NewId();

  raftstore::Store& store_;
  lsm::DB& kv_;
  const StoreAddresses addresses_;
  IdSource ids_;
  SchedulerClient* const scheduler_;
  const SplitKeyRule split_key_;
  Monitor& monitor_;
};

}  // namespace tinykv
