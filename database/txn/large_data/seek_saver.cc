#include "database/txn/large_data/seek_saver.h"

#include <optional>
#include <string_view>

#include "common/base/key_codec.h"
#include "common/base/replaceable.h"

namespace tinykv::txn {
namespace {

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

class SeekSaver::View final : public StorageReader {
 public:
  View(SeekSaver& saver, StorageReader& stored, uint64_t start)
      : saver_(saver), stored_(stored), start_(start) {}

  kvrpcpb::Context context() const override { return stored_.context(); }
  absl::Status Covers(std::string_view key) const override { return stored_.Covers(key); }
  absl::StatusOr<std::optional<std::string>> Get(ColumnFamily family,
                                                 std::string_view key) override {
    return stored_.Get(family, key);
  }

  std::unique_ptr<StorageIterator> NewIterator(ColumnFamily family,
                                               const IterateOptions& options) override {
    if (family == ColumnFamily::kWrite && options.prefix &&
        saver_.writes_.NewestOf(*options.prefix) < start_) {
      std::string key;
      std::string_view rest = *options.prefix;
      if (GetEncodedBytes(&rest, &key) && rest.empty()) {
        OnSavedSeek(stored_, key, start_);
        saver_.saved_seeks_.fetch_add(1, std::memory_order_relaxed);
        return std::make_unique<NoRecords>();
      }
    }
    return stored_.NewIterator(family, options);
  }

 private:
  SeekSaver& saver_;
  StorageReader& stored_;
  const uint64_t start_;
};

std::unique_ptr<StorageReader> SeekSaver::ViewSince(StorageReader& reader,
                                                    const kvrpcpb::Context& leader,
                                                    uint64_t start) {
  // The transaction has begun before a break in the history, such as a restore.
  if (guard_.ViewFor(start) != nullptr) return nullptr;
  const std::optional<LeaderWrites::Region> region = writes_.RegionOf(leader);
  if (!region) return nullptr;
  if (start <= region->since) return nullptr;
  return std::make_unique<View>(*this, reader, start);
}

}  // namespace tinykv::txn
