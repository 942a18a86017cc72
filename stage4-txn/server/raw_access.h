// RawAccess serves the raw requests of a store with transactions.
//
// This class refuses raw writes, and its raw reads show the stored records. That is enough for the
// course. database/raw/ has a class that also serves raw keys.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "common/base/status.h"
#include "common/server/server.h"
#include "stage1-standalone/raw_handlers.h"
#include "stage2-raftkv/server/store_server.h"
#include "stage3-multiraft/extras/raw/date_range.h"
#include "stage4-txn/server/set_once.h"

namespace tinykv {

template <typename Response>
asio::awaitable<absl::StatusOr<Response>> RefuseRawWrite() {
  co_return FailedPrecondition(
      "this cluster stores transactions, which a raw write could damage; write in a transaction, "
      "as tinykv-ctl put does, or start a cluster of stage 3 for raw keys");
}

class RawAccess {
 public:
  // The references must outlive the object. The functions are called on any thread.
  struct Parts {
    const ServerConfig& config;
    StoreServer& store;
    // Returns OK if the cluster has this format level.
    std::function<absl::Status(uint32_t level)> check_level;
    // See ExpirySweeper::RegionAfter.
    std::function<std::optional<metapb::Region>(uint64_t region)> region_to_sweep;
    std::function<bool()> trusts_clock = [] { return true; };
    DateSource date = [] { return DateRange::Of(SystemClock()); };
    Monitor& monitor = Monitor::None();
    Executor& pool;  // for requests that pass a whole range
    // See StoreHooks::Watch().
    std::function<std::shared_ptr<void>(const char* name, Executor&)> watch = nullptr;
  };

  explicit RawAccess(const Parts& parts)
      : records_(parts.store.client_storage(), RawLimitsOf(parts.config.limits)) {}
  virtual ~RawAccess() = default;

  // Adds the raw calls to the table of the protocol.
  virtual void AddTinyKvCalls(TinyKvHandlers& table) {
    SetOnce(table.raw_get, std::bind_front(&RawHandlers::RawGet, &records_));
    SetOnce(table.raw_scan, std::bind_front(&RawHandlers::RawScan, &records_));
    SetOnce(table.raw_put, [](const auto&) { return RefuseRawWrite<kvrpcpb::RawPutResponse>(); });
    SetOnce(table.raw_delete,
            [](const auto&) { return RefuseRawWrite<kvrpcpb::RawDeleteResponse>(); });
  }

 protected:
  // Returns the handlers for the stored records.
  RawHandlers& records() { return records_; }

 private:
  RawHandlers records_;
};

}  // namespace tinykv
