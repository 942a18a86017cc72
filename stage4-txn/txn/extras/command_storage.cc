#include "stage4-txn/txn/extras/command_storage.h"

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "common/base/key_codec.h"
#include "common/base/status.h"

namespace tinykv::txn {
namespace {

using LockOwners = std::vector<std::pair<std::string, uint64_t>>;

// Returns the keys whose locks change, and their new owners or 0.
LockOwners OwnersAfter(const WriteSet& writes) {
  LockOwners owners;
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

// A command reads only the locks of its own keys, so iterators need no cache.
class LockCache final : public StorageReader {
 public:
  explicit LockCache(std::unique_ptr<StorageReader> stored) : stored_(std::move(stored)) {}

  kvrpcpb::Context context() const override { return stored_->context(); }
  absl::Status Covers(std::string_view key) const override { return stored_->Covers(key); }
  std::unique_ptr<StorageIterator> NewIterator(ColumnFamily family,
                                               const IterateOptions& options) override {
    return stored_->NewIterator(family, options);
  }

  absl::StatusOr<std::optional<std::string>> Get(ColumnFamily family,
                                                 std::string_view key) override {
    if (family != ColumnFamily::kLock) return stored_->Get(family, key);
    std::string name(key);
    if (const auto known = locks_.find(name); known != locks_.end()) return known->second;
    TKV_ASSIGN_OR_RETURN(auto record, stored_->Get(family, key));
    return locks_[std::move(name)] = std::move(record);
  }

 private:
  const std::unique_ptr<StorageReader> stored_;
  absl::flat_hash_map<std::string, std::optional<std::string>> locks_;
};

}  // namespace

asio::awaitable<absl::Status> CommandStorage::Write(const kvrpcpb::Context& context,
                                                    WriteSet writes) {
  if (locks_ != nullptr && locks_->HasWaiters()) return WriteAndWake(context, std::move(writes));
  return storage_.Write(context, std::move(writes));
}

asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> CommandStorage::Reader(
    const kvrpcpb::Context& context) {
  TKV_CO_ASSIGN_OR_RETURN(auto reader, co_await storage_.Reader(context));
  reader = std::make_unique<LockCache>(std::move(reader));
  if (opened_ != nullptr) *opened_ = reader.get();
  co_return reader;
}

asio::awaitable<absl::Status> CommandStorage::WriteAndWake(const kvrpcpb::Context& context,
                                                           WriteSet writes) {
  const LockOwners owners = OwnersAfter(writes);
  absl::Status status = co_await storage_.Write(context, std::move(writes));
  // After an error the owner is unknown, so the next request has a look.
  for (const auto& [key, owner] : owners) locks_->SetOwner(key, status.ok() ? owner : 0);
  co_return status;
}

}  // namespace tinykv::txn
