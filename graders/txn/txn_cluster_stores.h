// TxnClusterStores connects the links of clients with the whole stores of a RegionsWorld.
//
// Some commands are held between their read and their write. Meanwhile, another store leads the
// region. Then the leadership returns, unless faults prevent it.
//
// Thread-safety: none.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "common/base/random.h"
#include "common/env/clock.h"
#include "common/env/executor.h"
#include "graders/cluster/world_clients.h"
#include "graders/txn/read_versions.h"
#include "graders/txn/txn_stores.h"

namespace tinykv::grading {

class TxnClusterStores final : public TxnStores {
 public:
  struct Options {
    uint64_t stores = 3;        // Their numbers are 1, 2, …
    uint32_t held_percent = 0;  // share of the writes that are held
    uint64_t seed = 0;
  };
  TxnClusterStores(const Options& options, WorldClients::FindStore find_store)
      : options_(options), find_store_(std::move(find_store)), random_(options.seed) {}

  // Sets the executor and the clock of the clients. REQUIRES: there was no request yet.
  void SetClients(Executor& executor, const Clock& clock) {
    executor_ = &executor;
    clock_ = &clock;
  }

  // Returns the handlers of a store.
  std::unique_ptr<StoreService> NewService(StoreProcess& store);
  void HoldNoMoreWrites() { may_hold_ = false; }
  Duration SinceLastRequest() const { return clock_->Now() - last_request_; }
  // Returns at least the versions that garbage collection has deleted.
  const VersionArchive& deleted() const { return deleted_; }

  // Calls `read` with a reader for each region, in the order of their keys. Errors: those of the
  // leaders and of `read`; kUnavailable if a region has no leader.
  using Read = std::function<absl::Status(StorageReader& reader)>;
  asio::awaitable<absl::Status> ReadRegions(Read read);

  asio::awaitable<TxnResponse> Handle(uint64_t store, TxnRequest request) override;
  uint64_t NewTimestamp() override;
  uint64_t SafePoint(uint64_t minimum) override {
    return safe_point_ = std::max(safe_point_, minimum);
  }
  asio::awaitable<void> FindRegion(const Aim& aim, RegionRoutes& routes) override;
  // Does nothing, because RegionsWorld changes the regions.
  void ChangeRegion(const std::string&, Random&) override {}

 private:
  class Service;

  // Peer is a peer on a store that works.
  struct Peer {
    StoreProcess* store = nullptr;
    const raftstore::Peer* peer = nullptr;
  };
  // Returns the leader of the first region for which `is_wanted` is true. Its members are null if
  // there is none.
  Peer FindLeader(absl::FunctionRef<bool(const metapb::Region& region)> is_wanted);
  // Returns the time that a message needs.
  Duration Delay() { return std::chrono::microseconds(random_.Between(50, 3000)); }
  // Asks the leader of a region to hand over to the peer on `store`, or to any other peer.
  void MoveLeader(uint64_t region, uint64_t store, bool to_store);

  const Options options_;
  const WorldClients::FindStore find_store_;
  Random random_;
  Executor* executor_ = nullptr;
  const Clock* clock_ = nullptr;
  uint64_t last_timestamp_ = 0;
  uint64_t safe_point_ = 0;
  VersionArchive deleted_;
  Duration last_request_ = {};
  bool may_hold_ = true;
};

}  // namespace tinykv::grading
