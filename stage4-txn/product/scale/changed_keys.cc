#include "stage4-txn/product/scale/changed_keys.h"

#include <functional>
#include <optional>
#include <utility>

#include "common/base/coding.h"
#include "common/base/key_codec.h"
#include "common/base/limit.h"
#include "common/base/replaceable.h"
#include "common/storage/timestamp.h"

namespace tinykv::txn {
namespace {

// An earlier leader may have accepted a timestamp that was 5 s in the future (timestamp_limit.h).
constexpr Limit<uint64_t> kFutureMillisMax = {"milliseconds before saved seeks", 6000};
// The table of leaderships is cleared at this size, because it also has regions that have left.
constexpr size_t kLeadershipsMax = 1 << 16;

class NoRecords final : public StorageIterator {
 public:
  bool Valid() const override { return false; }
  void SeekToFirst() override {}
  void SeekToLast() override {}
  void Seek(std::string_view /*target*/) override {}
  void SeekForPrev(std::string_view /*target*/) override {}
  void Next() override {}
  void Prev() override {}
  std::string_view key() const override { return {}; }
  std::string_view value() const override { return {}; }
  absl::Status status() const override { return absl::OkStatus(); }
};

}  // namespace

TKV_REPLACEABLE void OnSavedSeek(StorageReader& /*engine*/, const std::string& /*key*/,
                                 uint64_t /*start*/) {}

class ChangedKeys::View final : public StorageReader {
 public:
  View(ChangedKeys& keys, StorageReader& stored, uint64_t start)
      : keys_(keys), stored_(stored), start_(start) {}

  kvrpcpb::Context context() const override { return stored_.context(); }
  absl::Status Covers(std::string_view key) const override { return stored_.Covers(key); }
  absl::StatusOr<std::optional<std::string>> Get(ColumnFamily family,
                                                 std::string_view key) override {
    return stored_.Get(family, key);
  }

  std::unique_ptr<StorageIterator> NewIterator(ColumnFamily family,
                                               const IterateOptions& options) override {
    if (family == ColumnFamily::kWrite && options.prefix &&
        keys_.BucketOf(*options.prefix) < start_) {
      std::string key;
      std::string_view rest = *options.prefix;
      if (GetEncodedBytes(&rest, &key) && rest.empty()) {
        OnSavedSeek(stored_, key, start_);
        keys_.saved_seeks_.fetch_add(1, std::memory_order_relaxed);
        return std::make_unique<NoRecords>();
      }
    }
    return stored_.NewIterator(family, options);
  }

 private:
  ChangedKeys& keys_;
  StorageReader& stored_;
  const uint64_t start_;
};

asio::awaitable<absl::Status> ChangedKeys::Write(const kvrpcpb::Context& context, WriteSet writes) {
  // Do this first, because readers see the records before the write returns.
  for (const Modify& modify : writes.modifies()) {
    if (modify.column_family != ColumnFamily::kWrite || modify.type != Modify::Type::kPut ||
        modify.key.size() < sizeof(uint64_t)) {
      continue;
    }
    const std::string_view key(modify.key.data(), modify.key.size() - sizeof(uint64_t));
    std::string_view suffix = std::string_view(modify.key).substr(key.size());
    uint64_t timestamp = 0;
    if (!GetDescending64(&suffix, &timestamp)) continue;
    std::atomic<uint64_t>& newest = BucketOf(key);
    uint64_t known = newest;
    while (known < timestamp && !newest.compare_exchange_weak(known, timestamp)) {
    }
  }
  return storage_.Write(context, std::move(writes));
}

std::unique_ptr<StorageReader> ChangedKeys::ViewSince(StorageReader& reader,
                                                      const kvrpcpb::Context& leader,
                                                      uint64_t start) {
  if (guard_.ViewFor(start) != nullptr) return nullptr;
  MutexLock lock(mutex_);
  const auto known = regions_.find(leader.region_id());
  if (known == regions_.end() || known->second.term != leader.term()) return nullptr;
  if (start <= known->second.since) return nullptr;
  return std::make_unique<View>(*this, reader, start);
}

void ChangedKeys::NoteNewTimestamp(const kvrpcpb::Context& leader, uint64_t timestamp) {
  MutexLock lock(mutex_);
  if (regions_.size() >= kLeadershipsMax) regions_.clear();
  Leadership& known = regions_[leader.region_id()];
  if (known.since != 0 && known.term >= leader.term()) return;
  known = {.term = leader.term(),
           .since = timestamp + (uint64_t{kFutureMillisMax} << kLogicalBits)};
}

std::atomic<uint64_t>& ChangedKeys::BucketOf(std::string_view encoded_key) {
  return buckets_[std::hash<std::string_view>()(encoded_key) % buckets_.size()];
}

}  // namespace tinykv::txn
