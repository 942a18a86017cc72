#include "database/raw/raw_key_space.h"

#include <algorithm>
#include <utility>

#include "common/base/status.h"
#include "common/storage/raw_records.h"

namespace tinykv {
namespace {

class RawKeyIterator final : public StorageIterator {
 public:
  RawKeyIterator(std::unique_ptr<StorageIterator> records, ColumnFamily column_family)
      : records_(std::move(records)), column_family_(column_family) {}

  bool Valid() const override { return records_->Valid(); }
  void SeekToFirst() override {
    records_->SeekToFirst();
    SkipOthers(&StorageIterator::Next);
  }
  void SeekToLast() override {
    records_->SeekToLast();
    SkipOthers(&StorageIterator::Prev);
  }
  void Seek(std::string_view target) override {
    records_->Seek(RawRecordKey(column_family_, target));
    SkipOthers(&StorageIterator::Next);
  }
  void SeekForPrev(std::string_view target) override {
    records_->SeekForPrev(RawRecordKey(column_family_, target));
    SkipOthers(&StorageIterator::Prev);
  }
  void Next() override {
    records_->Next();
    SkipOthers(&StorageIterator::Next);
  }
  void Prev() override {
    records_->Prev();
    SkipOthers(&StorageIterator::Prev);
  }
  std::string_view key() const override { return key_; }
  std::string_view value() const override { return records_->value(); }
  absl::Status status() const override { return records_->status(); }

 private:
  void SkipOthers(void (StorageIterator::*step)()) {
    for (; records_->Valid(); (*records_.*step)()) {
      std::optional<RawKey> raw = DecodeRawRecordKey(records_->key());
      if (!raw || raw->column_family != column_family_) continue;
      key_ = std::move(raw->key);
      return;
    }
  }

  const std::unique_ptr<StorageIterator> records_;
  const ColumnFamily column_family_;
  std::string key_;
};

IterateOptions EncodedBounds(const IterateOptions& plain) {
  IterateOptions bounds = {.lower_bound = std::max(plain.lower_bound, plain.prefix),
                           .upper_bound = plain.upper_bound};
  if (plain.prefix) {
    std::string end = plain.prefix->substr(0, plain.prefix->find_last_not_of('\xff') + 1);
    if (!end.empty()) {
      ++end.back();
      bounds.upper_bound = std::min(plain.upper_bound.value_or(end), end);
    }
  }
  if (bounds.lower_bound) bounds.lower_bound = EncodeBytes(*bounds.lower_bound);
  if (bounds.upper_bound) bounds.upper_bound = EncodeBytes(*bounds.upper_bound);
  return bounds;
}

class RawKeyReader final : public StorageReader {
 public:
  explicit RawKeyReader(std::unique_ptr<StorageReader> shared) : shared_(std::move(shared)) {}

  kvrpcpb::Context context() const override { return shared_->context(); }
  absl::Status Covers(std::string_view key) const override {
    return shared_->Covers(EncodeBytes(key));
  }
  absl::StatusOr<std::optional<std::string>> Get(ColumnFamily column_family,
                                                 std::string_view key) override {
    return shared_->Get(ColumnFamily::kDefault, RawRecordKey(column_family, key));
  }
  std::unique_ptr<StorageIterator> NewIterator(ColumnFamily column_family,
                                               const IterateOptions& options) override {
    return std::make_unique<RawKeyIterator>(
        shared_->NewIterator(ColumnFamily::kDefault, EncodedBounds(options)), column_family);
  }

 private:
  const std::unique_ptr<StorageReader> shared_;
};

}  // namespace

asio::awaitable<absl::Status> RawKeySpace::Write(const kvrpcpb::Context& context, WriteSet writes) {
  WriteSet records;
  for (const Modify& modify : writes.modifies()) {
    std::string key = RawRecordKey(modify.column_family, modify.key);
    if (modify.type == Modify::Type::kDelete) {
      records.Delete(ColumnFamily::kDefault, std::move(key));
    } else {
      records.Put(ColumnFamily::kDefault, std::move(key), modify.value);
    }
  }
  return shared_.Write(context, std::move(records));
}

asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> RawKeySpace::Reader(
    const kvrpcpb::Context& context) {
  TKV_CO_ASSIGN_OR_RETURN(auto shared, co_await shared_.Reader(context));
  co_return std::make_unique<RawKeyReader>(std::move(shared));
}

}  // namespace tinykv
