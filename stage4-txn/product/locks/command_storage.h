// CommandStorage is the storage for one command that may change locks.
//
// Its reader shows a pessimistic lock as an ordinary one of the kind kLock, so the functions of the
// exercises meet only what they know. Its writes tell the waiting requests who has each lock.
//
// Thread-safety: none.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "common/storage/storage.h"
#include "common/storage/txn_records.h"
#include "stage4-txn/product/locks/lock_waits.h"

namespace tinykv::txn {

class CommandStorage final : public Storage {
 public:
  // May add to the writes of the command, or refuse them.
  using BeforeWrite = std::function<absl::Status(WriteSet& writes)>;

  // `storage` and `waits` must outlive this object.
  CommandStorage(Storage& storage, LockWaits& waits, BeforeWrite before_write = nullptr)
      : storage_(storage), waits_(waits), before_write_(std::move(before_write)) {}

  asio::awaitable<absl::Status> Write(const kvrpcpb::Context& context, WriteSet writes) override;
  asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> Reader(
      const kvrpcpb::Context& context) override;

  // REQUIRES (for the next two methods): the last reader is open.
  StorageReader& reader();
  // Returns the lock of `key` as it is stored.
  absl::StatusOr<std::optional<LockRecord>> LockOf(const std::string& key);

 private:
  class View;

  Storage& storage_;
  LockWaits& waits_;
  const BeforeWrite before_write_;
  View* view_ = nullptr;  // null before the first reader
};

}  // namespace tinykv::txn
