// RawAccess serves the raw requests of a store with transactions.
//
// This class refuses raw writes, and leaves the raw reads that show the stored records. That is
// enough for the course. product/raw/ has the class of the product, which also serves raw keys.
// Hand-outs lack that folder, so students need not compile it.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "common/base/status.h"
#include "common/server/server.h"
#include "stage2-raftkv/server/store_server.h"

namespace tinykv {

class TikvService;

// Replaces the handlers for raw writes by ones that refuse all requests.
inline void RefuseRawWrites(Server& server) {
  static const absl::Status kRefusal = FailedPrecondition(
      "this cluster stores transactions, which a raw write could damage; write in a transaction, "
      "as "
      "tinykv-ctl put does, or start a cluster of stage 3 for raw keys");
  server.handlers().raw_put = [](const kvrpcpb::RawPutRequest&)
      -> asio::awaitable<absl::StatusOr<kvrpcpb::RawPutResponse>> { co_return kRefusal; };
  server.handlers().raw_delete = [](const kvrpcpb::RawDeleteRequest&)
      -> asio::awaitable<absl::StatusOr<kvrpcpb::RawDeleteResponse>> { co_return kRefusal; };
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
    Monitor& monitor = Monitor::None();
  };
  static std::unique_ptr<RawAccess> Make(const Parts& parts);

  virtual ~RawAccess() = default;

  // Replaces or wraps the raw handlers that the store has installed.
  virtual void Install(Server& server) { RefuseRawWrites(server); }
  virtual void AddTikvCalls(TikvService&) {}
  // Stops the work in the background. The handlers remain.
  virtual void Close() {}
};

}  // namespace tinykv
