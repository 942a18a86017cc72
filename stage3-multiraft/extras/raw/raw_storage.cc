#include "stage3-multiraft/extras/raw/raw_storage.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "common/base/status.h"
#include "stage3-multiraft/extras/raw/stored_value.h"

namespace tinykv {
namespace {

constexpr uint64_t kTtlSecondsMax = uint64_t{100} * 365 * 24 * 3600;

// LiveIterator skips the values that have expired.
class LiveIterator final : public StorageIterator {
 public:
  LiveIterator(std::unique_ptr<StorageIterator> stored, int64_t now_ms)
      : stored_(std::move(stored)), now_ms_(now_ms) {}

  bool Valid() const override { return stored_->Valid(); }
  void SeekToFirst() override {
    stored_->SeekToFirst();
    SkipForward();
  }
  void SeekToLast() override {
    stored_->SeekToLast();
    SkipBackward();
  }
  void Seek(std::string_view target) override {
    stored_->Seek(target);
    SkipForward();
  }
  void SeekForPrev(std::string_view target) override {
    stored_->SeekForPrev(target);
    SkipBackward();
  }
  void Next() override {
    stored_->Next();
    SkipForward();
  }
  void Prev() override {
    stored_->Prev();
    SkipBackward();
  }
  std::string_view key() const override { return stored_->key(); }
  std::string_view value() const override { return DecodeValue(stored_->value()).value; }
  absl::Status status() const override { return stored_->status(); }

 private:
  bool IsAtExpired() const {
    return stored_->Valid() && DecodeValue(stored_->value()).HasExpired(now_ms_);
  }
  void SkipForward() {
    while (IsAtExpired()) stored_->Next();
  }
  void SkipBackward() {
    while (IsAtExpired()) stored_->Prev();
  }

  const std::unique_ptr<StorageIterator> stored_;
  const int64_t now_ms_;
};

// LiveReader hides the values that have expired.
class LiveReader final : public StorageReader {
 public:
  LiveReader(std::unique_ptr<StorageReader> stored, int64_t now_ms)
      : stored_(std::move(stored)), now_ms_(now_ms) {}

  kvrpcpb::Context context() const override { return stored_->context(); }
  absl::Status Covers(std::string_view key) const override { return stored_->Covers(key); }
  absl::StatusOr<std::optional<std::string>> Get(ColumnFamily column_family,
                                                 std::string_view key) override {
    auto bytes = stored_->Get(column_family, key);
    if (!bytes.ok() || !*bytes || !HasValueHeader(**bytes)) return bytes;
    const StoredValue stored = DecodeValue(**bytes);
    if (stored.HasExpired(now_ms_)) return std::nullopt;
    return std::string(stored.value);
  }
  std::unique_ptr<StorageIterator> NewIterator(ColumnFamily column_family,
                                               const IterateOptions& options) override {
    return std::make_unique<LiveIterator>(stored_->NewIterator(column_family, options), now_ms_);
  }

 private:
  const std::unique_ptr<StorageReader> stored_;
  const int64_t now_ms_;
};

WriteSet EncodeAll(const WriteSet& writes) {
  WriteSet encoded;
  for (const Modify& modify : writes.modifies()) {
    if (modify.type == Modify::Type::kDelete) {
      encoded.Delete(modify.column_family, modify.key);
    } else {
      encoded.Put(modify.column_family, modify.key, EncodeValue({.value = modify.value}));
    }
  }
  return encoded;
}

}  // namespace

asio::awaitable<absl::Status> RawStorage::Write(const kvrpcpb::Context& context, WriteSet writes) {
  const bool needs_headers = std::ranges::any_of(
      writes.modifies(), [](const Modify& modify) { return HasValueHeader(modify.value); });
  return WriteStored(context, needs_headers ? EncodeAll(writes) : std::move(writes));
}

asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> RawStorage::Reader(
    const kvrpcpb::Context& context) {
  TKV_CO_ASSIGN_OR_RETURN(auto reader, co_await stored_.Reader(context));
  co_return std::make_unique<LiveReader>(std::move(reader), now_ms());
}

absl::StatusOr<std::string> RawStorage::Encode(std::string_view value, uint64_t ttl_seconds) {
  if (ttl_seconds == 0) return EncodeValue({.value = value});
  if (ttl_seconds > kTtlSecondsMax) {
    return InvalidArgument("the time to live is ", ttl_seconds, " seconds; the limit is ",
                           kTtlSecondsMax, " (100 years), and 0 means forever");
  }
  has_encoded_ttl_ = true;
  return EncodeValue(
      {.value = value, .expires_ms = date_().latest_ms + static_cast<int64_t>(ttl_seconds) * 1000});
}

asio::awaitable<absl::Status> RawStorage::WriteStored(const kvrpcpb::Context& context,
                                                      WriteSet writes) {
  WriteGate::Pass pass(gate_, WriteGate::Mode::kShared);
  for (const Modify& modify : writes.modifies()) pass.Add(modify.key);
  if (pass.Enter()) co_return co_await stored_.Write(context, std::move(writes));
  // NOLINTNEXTLINE(performance-unnecessary-copy-initialization)
  const kvrpcpb::Context kept = context;  // `context` is valid only until the first wait.
  co_await pass.Wait();
  co_return co_await stored_.Write(kept, std::move(writes));
}

asio::awaitable<absl::Status> RawStorage::Update(kvrpcpb::Context context,
                                                 std::vector<std::string> keys, Decide decide) {
  WriteGate::Pass pass(gate_, WriteGate::Mode::kExclusive);
  for (const std::string& key : keys) pass.Add(key);
  if (!pass.Enter()) co_await pass.Wait();
  TKV_CO_ASSIGN_OR_RETURN(auto stored, co_await stored_.Reader(context));
  TKV_CO_ASSIGN_OR_RETURN(WriteSet decided, decide(*stored));
  // With this context, the write fails if another store has led the region since the read.
  kvrpcpb::Context as_read = std::exchange(stored, nullptr)->context();
  if (decided.empty()) co_return absl::OkStatus();
  if (context.has_ticket()) *as_read.mutable_ticket() = context.ticket();
  co_return co_await stored_.Write(as_read, std::move(decided));
}

}  // namespace tinykv
