// LargeData has what a store needs for gigabytes: fast loads, the deletion of ranges, and a garbage
// collection that skips regions.
//
// This class adds nothing, which is enough for the course. product/scale/ has that of the product.
// Hand-outs lack that folder, so students need not compile it.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "stage2-raftkv/server/store_server.h"
#include "stage4-txn/server/verified_calls.h"

namespace tinykv {
class StoreCare;
class TikvService;
}  // namespace tinykv

namespace tinykv::txn {

class LargeData {
 public:
  // All of these must outlive the object.
  struct Parts {
    const ServerConfig& config;
    Storage& storage;
    Metrics& metrics;
    TimestampSource new_timestamp;
    std::function<absl::Status(uint32_t level, std::string_view feature)> check_level = nullptr;
    raftstore::Store* store = nullptr;  // is null without a scheduler, like the next members
    std::function<uint32_t()> format_level = nullptr;
    std::function<void(TikvService&)> add_store_calls = nullptr;
    StoreCare* care = nullptr;
  };
  static std::unique_ptr<LargeData> Make(const Parts& parts);

  explicit LargeData(Storage& storage) : storage_(storage) {}
  virtual ~LargeData() = default;

  // Returns the storage for the handlers of transactions.
  virtual Storage& storage() { return storage_; }
  // Wraps some of the installed handlers.
  virtual void Install(Server&, VerifiedCalls&, Cluster&) {}
  // REQUIRES: Install() was called, and the cluster has a scheduler.
  virtual void AddTikvCalls(TikvService&) {}

 private:
  Storage& storage_;
};

}  // namespace tinykv::txn
