// CollectedStorage is a storage whose old versions are deleted from time to time.
//
// The safe point is a timestamp. Versions that only earlier readers could see may be gone, so
// stores must refuse such readers. They must also refuse to lock keys for transactions that have
// begun at the safe point or before: the records of these transactions may be gone, too.
//
// The scheduler knows the safe point. A store learns it when it becomes the leader of a region, and
// when garbage is collected. So it always knows at least the safe point up to which any leader of
// the region has deleted versions.
//
// Thread-safety: safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>

#include <asio/awaitable.hpp>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/base/mutex.h"
#include "common/storage/storage.h"

namespace tinykv::txn {

class CollectedStorage final : public Storage {
 public:
  // Returns the safe point that the scheduler knows.
  using AskSafePoint = std::function<asio::awaitable<absl::StatusOr<uint64_t>>()>;

  // `storage` must outlive this object. If `ask` is null, garbage is never collected.
  CollectedStorage(Storage& storage, AskSafePoint ask) : storage_(storage), ask_(std::move(ask)) {}

  asio::awaitable<absl::Status> Write(const kvrpcpb::Context& context, WriteSet writes) override {
    return storage_.Write(context, std::move(writes));
  }

  // Additional error: "server is busy" if the safe point is unknown.
  asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> Reader(
      const kvrpcpb::Context& context) override;

  // Returns the safe point. It is correct for all readers that were returned before. It can rise at
  // any time.
  uint64_t safe_point() const { return safe_point_; }

  // Refuses to read at a timestamp whose versions may be gone. REQUIRES: the reader is open.
  absl::Status CheckReadAt(uint64_t timestamp) const;

  // Asks the scheduler again if the known safe point is below `minimum`.
  asio::awaitable<absl::Status> LearnSafePoint(uint64_t minimum);

 private:
  asio::awaitable<absl::Status> Ask();

  Storage& storage_;
  const AskSafePoint ask_;
  std::atomic<uint64_t> safe_point_ = 0;
  Mutex mutex_;
  // By region, the term of the leader that has learned the safe point here.
  absl::flat_hash_map<uint64_t, uint64_t> terms_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace tinykv::txn
