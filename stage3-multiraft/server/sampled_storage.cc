#include "stage3-multiraft/server/sampled_storage.h"

#include <atomic>
#include <string>
#include <utility>

#include "common/base/status.h"

namespace tinykv {
namespace {

using raftstore::RequestSample;

// Sampler notes the split key of a request.
struct Sampler {
  RequestSample& sample;
  SplitKeyRule rule;

  // A scan may start at bytes that the rule does not know. The request still counts.
  void Note(std::string_view key) const {
    const absl::StatusOr<std::string> split_key = rule(key);
    sample.Note(split_key.ok() ? *split_key : key);
  }
};

// FirstKey notes only the first key that it gets.
//
// Thread-safety: safe.
class FirstKey {
 public:
  explicit FirstKey(Sampler sampler) : sampler_(sampler) {}

  void Note(std::string_view key) {
    if (!is_noted_.exchange(true)) sampler_.Note(key);
  }

 private:
  const Sampler sampler_;
  std::atomic<bool> is_noted_ = false;
};

class SampledIterator final : public StorageIterator {
 public:
  SampledIterator(std::unique_ptr<StorageIterator> iterator, FirstKey& first_key)
      : iterator_(std::move(iterator)), first_key_(first_key) {}

  bool Valid() const override { return iterator_->Valid(); }
  void SeekToFirst() override { iterator_->SeekToFirst(); }
  void SeekToLast() override { iterator_->SeekToLast(); }
  void Seek(std::string_view target) override {
    first_key_.Note(target);
    iterator_->Seek(target);
  }
  void SeekForPrev(std::string_view target) override {
    first_key_.Note(target);
    iterator_->SeekForPrev(target);
  }
  void Next() override { iterator_->Next(); }
  void Prev() override { iterator_->Prev(); }
  std::string_view key() const override { return iterator_->key(); }
  std::string_view value() const override { return iterator_->value(); }
  absl::Status status() const override { return iterator_->status(); }

 private:
  const std::unique_ptr<StorageIterator> iterator_;
  FirstKey& first_key_;
};

class SampledReader final : public StorageReader {
 public:
  SampledReader(std::unique_ptr<StorageReader> reader, Sampler sampler)
      : reader_(std::move(reader)), first_key_(sampler) {}

  kvrpcpb::Context context() const override { return reader_->context(); }
  absl::Status Covers(std::string_view key) const override { return reader_->Covers(key); }
  absl::StatusOr<std::optional<std::string>> Get(ColumnFamily column_family,
                                                 std::string_view key) override {
    first_key_.Note(key);
    return reader_->Get(column_family, key);
  }
  std::unique_ptr<StorageIterator> NewIterator(ColumnFamily column_family,
                                               const IterateOptions& options) override {
    const auto& first = options.prefix ? options.prefix : options.lower_bound;
    if (first) first_key_.Note(*first);
    return std::make_unique<SampledIterator>(reader_->NewIterator(column_family, options),
                                             first_key_);
  }

 private:
  const std::unique_ptr<StorageReader> reader_;
  FirstKey first_key_;
};

class SampledStorage final : public Storage {
 public:
  SampledStorage(Storage& storage, Sampler sampler) : storage_(storage), sampler_(sampler) {}

  asio::awaitable<absl::Status> Write(const kvrpcpb::Context& context, WriteSet writes) override {
    if (!sampler_.sample.PicksNext() || writes.empty())
      return storage_.Write(context, std::move(writes));
    return WriteAndNote(context, std::move(writes));
  }
  asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> Reader(
      const kvrpcpb::Context& context) override {
    return sampler_.sample.PicksNext() ? NotingReader(context) : storage_.Reader(context);
  }

 private:
  asio::awaitable<absl::Status> WriteAndNote(const kvrpcpb::Context& context, WriteSet writes) {
    const std::string key = writes.modifies().front().key;
    absl::Status status = co_await storage_.Write(context, std::move(writes));
    if (status.ok()) sampler_.Note(key);
    co_return status;
  }
  asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> NotingReader(
      const kvrpcpb::Context& context) {
    TKV_CO_ASSIGN_OR_RETURN(std::unique_ptr<StorageReader> reader,
                            co_await storage_.Reader(context));
    co_return std::make_unique<SampledReader>(std::move(reader), sampler_);
  }

  Storage& storage_;
  const Sampler sampler_;
};

}  // namespace

std::unique_ptr<Storage> WithSample(Storage& storage, raftstore::RequestSample& sample,
                                    SplitKeyRule rule) {
  return std::make_unique<SampledStorage>(storage, Sampler{sample, rule});
}

}  // namespace tinykv
