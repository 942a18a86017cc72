// ExpirySweeper deletes expired values from the regions that a store leads, to free their space.
// Readers do not depend on it, because they skip these values anyway.
//
// It searches the store's own engine in small steps, so sleeping regions do not wake up unless they
// have something to delete.
//
// Thread-safety: none.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <asio/awaitable.hpp>

#include "common/base/monitor.h"
#include "common/env/clock.h"
#include "common/env/executor.h"
#include "common/storage/raw_records.h"
#include "lsm/db.h"
#include "proto/metapb.pb.h"
#include "stage3-multiraft/extras/raw/raw_storage.h"

namespace tinykv {

class ExpirySweeper {
 public:
  // Returns the region with the lowest id above `region` that the store leads, or nothing.
  using RegionAfter = std::function<std::optional<metapb::Region>(uint64_t region)>;

  // `kv` has the data of `storage`, as raw records if `has_transactions`. Both, and `monitor`, must
  // outlive the sweeper.
  ExpirySweeper(RawStorage& storage, lsm::DB& kv, RegionAfter region_after,
                bool has_transactions = false, Monitor& monitor = Monitor::None())
      : storage_(storage),
        kv_(kv),
        region_after_(std::move(region_after)),
        has_transactions_(has_transactions),
        monitor_(monitor) {}

  // Searches the next few megabytes, and deletes what has expired. Returns the pause before the
  // next call. An error goes to the monitor, and the next round finds the values again.
  asio::awaitable<Duration> Step();

  // Repeats Step() on `thread`, which it blocks, while `trusts_clock` returns true. The sweeper
  // must outlive the thread.
  void RunOn(Executor& thread, std::function<bool()> trusts_clock, Duration pause = {});

 private:
  // Returns the next expired keys, and moves the position behind them. Subtracts the bytes that it
  // reads from `budget`.
  std::vector<RawKey> FindExpired(const metapb::Region& region, int64_t& budget);
  asio::awaitable<absl::Status> Delete(const metapb::Region& region,
                                       const std::vector<RawKey>& keys);

  RawStorage& storage_;
  lsm::DB& kv_;
  const RegionAfter region_after_;
  const bool has_transactions_;
  Monitor& monitor_;

  uint64_t finished_region_ = 0;  // the last one in this round
  // The search continues at this position, if the store still leads the region.
  uint64_t region_ = 0;
  size_t column_family_ = 0;
  std::string key_;
  absl::Status error_;  // the first one in this round

  bool has_seen_key_ = false;  // since the start
  bool has_seen_ttl_ = false;  // in this round
  int64_t next_round_ms_ = 0;  // unless a client writes a value that expires
};

}  // namespace tinykv
