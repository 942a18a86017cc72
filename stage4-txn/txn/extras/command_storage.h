// CommandStorage is the storage for the commands that may change locks.
//
// Its readers read each lock only once, although both an exercise and the code around it need it.
// Its writes tell the waiting requests who has each lock.
//
// Thread-safety: safe if `opened` is null, and otherwise none.
#pragma once

#include <memory>

#include "common/storage/storage.h"
#include "stage4-txn/txn/extras/lock_extension.h"

namespace tinykv::txn {

class CommandStorage : public Storage {
 public:
  // All arguments must outlive this object, and the pointers may be null. `*opened` is set to each
  // new reader, for a command that needs more than an MvccReader offers.
  CommandStorage(Storage& storage, LockExtension* locks, StorageReader** opened = nullptr)
      : storage_(storage), locks_(locks), opened_(opened) {}

  asio::awaitable<absl::Status> Write(const kvrpcpb::Context& context, WriteSet writes) override;
  asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> Reader(
      const kvrpcpb::Context& context) override;

 private:
  asio::awaitable<absl::Status> WriteAndWake(const kvrpcpb::Context& context, WriteSet writes);

  Storage& storage_;
  LockExtension* const locks_;
  StorageReader** const opened_;
};

}  // namespace tinykv::txn
