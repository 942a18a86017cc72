// SimTxnServer runs the handlers of two stores, which have the same data, and gives out timestamps.
//
// Thread-safety: none.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <asio/awaitable.hpp>

#include "common/base/random.h"
#include "graders/check/snapshot_isolation.h"
#include "graders/sim/sim_clock.h"
#include "graders/sim/sim_executor.h"
#include "graders/txn/read_versions.h"
#include "graders/txn/region_storage.h"
#include "graders/txn/sim_regions.h"
#include "graders/txn/txn_stores.h"
#include "stage4-txn/txn/txn_handlers.h"

namespace tinykv::grading {

// Lets `handlers` handle a request. As in a real server, errors are part of the response.
asio::awaitable<TxnResponse> HandleWith(txn::TxnHandlers& handlers, TxnRequest request);

// Returns a timestamp above `last` that has the time of `clock`, if possible.
uint64_t TimestampAfter(uint64_t last, const Clock& clock);

class SimTxnServer final : public TxnStores {
 public:
  // Faults says how often something goes wrong in a store, in percent.
  struct Faults {
    uint32_t held = 0;  // A write is held while another store leads (RegionStorage).
    // The store gets no commit timestamp. With 100 percent, there are no one-phase commits.
    uint32_t no_timestamp = 0;
  };

  // `data`, `executor` and `clock` must outlive the server.
  SimTxnServer(Storage& data, sim::SimExecutor& executor, const sim::SimClock& clock,
               const Faults& faults, Random random);

  asio::awaitable<TxnResponse> Handle(uint64_t store, TxnRequest request) override;
  uint64_t NewTimestamp() override {
    return last_timestamp_ = TimestampAfter(last_timestamp_, clock_);
  }
  asio::awaitable<void> FindRegion(const Aim& aim, RegionRoutes& routes) override;
  void ChangeRegion(const std::string& key, Random& random) override;

  uint64_t SafePoint(uint64_t minimum) override {
    return safe_point_ = std::max(safe_point_, minimum);
  }

  // Returns all versions that were ever committed, even if they are deleted now.
  asio::awaitable<absl::StatusOr<std::vector<check::CommittedVersion>>> AllVersions();
  // Returns how many of them are deleted now. REQUIRES: AllVersions() was called.
  size_t deleted_versions() const { return versions_.size() - versions_left_; }

  SimRegions& regions() { return regions_; }

 private:
  struct Store {
    Store(uint64_t number, SimTxnServer& server, Random random);

    RegionStorage storage;
    txn::TxnHandlers handlers;
  };

  asio::awaitable<absl::StatusOr<uint64_t>> TimestampForStore();
  asio::awaitable<absl::StatusOr<uint64_t>> SafePointForStore();
  // Records the versions that are in the database now.
  asio::awaitable<absl::Status> RecordVersions();

  Storage& data_;
  sim::SimExecutor& executor_;
  const sim::SimClock& clock_;
  const Faults faults_;
  Random random_;
  uint64_t last_timestamp_ = 0;
  uint64_t safe_point_ = 0;
  size_t versions_left_ = 0;
  VersionArchive versions_;
  SimRegions regions_;
  std::vector<std::unique_ptr<Store>> stores_;
};

}  // namespace tinykv::grading
