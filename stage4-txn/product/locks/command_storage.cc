#include "stage4-txn/product/locks/command_storage.h"

#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "common/base/key_codec.h"
#include "common/base/status.h"

namespace tinykv::txn {
namespace {

using Owners = std::vector<std::pair<std::string, uint64_t>>;

// Returns the keys whose locks change, and their new owners or 0.
Owners OwnersAfter(const WriteSet& writes) {
  Owners owners;
  for (const Modify& modify : writes.modifies()) {
    std::string_view encoded = modify.key;
    std::string key;
    if (modify.column_family != ColumnFamily::kLock || !GetEncodedBytes(&encoded, &key)) continue;
    const bool is_free = modify.type == Modify::Type::kDelete;
    owners.emplace_back(std::move(key),
                        is_free ? 0 : DecodeLock(modify.value).value_or(LockRecord()).start);
  }
  return owners;
}

}  // namespace

// A command reads only the locks of its own keys, so iterators need no change.
class CommandStorage::View final : public StorageReader {
 public:
  explicit View(std::unique_ptr<StorageReader> stored) : stored_(std::move(stored)) {}

  kvrpcpb::Context context() const override { return stored_->context(); }
  absl::Status Covers(std::string_view key) const override { return stored_->Covers(key); }
  std::unique_ptr<StorageIterator> NewIterator(ColumnFamily family,
                                               const IterateOptions& options) override {
    return stored_->NewIterator(family, options);
  }

  absl::StatusOr<std::optional<std::string>> Get(ColumnFamily family,
                                                 std::string_view key) override {
    if (family != ColumnFamily::kLock) return stored_->Get(family, key);
    TKV_ASSIGN_OR_RETURN(std::optional<std::string> record, StoredLock(std::string(key)));
    if (!record) return record;
    absl::StatusOr<LockRecord> lock = DecodeLock(*record);
    if (!lock.ok() || !lock->is_pessimistic()) return record;
    lock->for_update_ts = 0;
    return Encode(*lock);
  }

  // Reads each lock only once, although both the exercise and the code around it need it.
  absl::StatusOr<std::optional<std::string>> StoredLock(std::string key) {
    if (const auto known = locks_.find(key); known != locks_.end()) return known->second;
    TKV_ASSIGN_OR_RETURN(auto record, stored_->Get(ColumnFamily::kLock, key));
    return locks_[std::move(key)] = std::move(record);
  }

 private:
  const std::unique_ptr<StorageReader> stored_;
  absl::flat_hash_map<std::string, std::optional<std::string>> locks_;
};

asio::awaitable<absl::Status> CommandStorage::Write(const kvrpcpb::Context& context,
                                                    WriteSet writes) {
  if (before_write_ != nullptr) TKV_CO_RETURN_IF_ERROR(before_write_(writes));
  Owners owners;
  if (!waits_.IsIdle()) owners = OwnersAfter(writes);
  absl::Status status = co_await storage_.Write(context, std::move(writes));
  // After an error the owner is unknown, so the next request has a look.
  for (const auto& [key, owner] : owners) waits_.SetOwner(key, status.ok() ? owner : 0);
  co_return status;
}

asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> CommandStorage::Reader(
    const kvrpcpb::Context& context) {
  TKV_CO_ASSIGN_OR_RETURN(auto stored, co_await storage_.Reader(context));
  auto view = std::make_unique<View>(std::move(stored));
  view_ = view.get();
  co_return std::unique_ptr<StorageReader>(std::move(view));
}

StorageReader& CommandStorage::reader() { return *view_; }

absl::StatusOr<std::optional<LockRecord>> CommandStorage::LockOf(const std::string& key) {
  TKV_ASSIGN_OR_RETURN(const auto record, view_->StoredLock(EncodeBytes(key)));
  if (!record) return std::nullopt;
  absl::StatusOr<LockRecord> lock = DecodeLock(*record);
  if (!lock.ok()) return Annotate(lock.status(), Concat("key ", Quote(key)));
  return *std::move(lock);
}

}  // namespace tinykv::txn
