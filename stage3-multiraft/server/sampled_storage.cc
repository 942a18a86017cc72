#include "stage3-multiraft/server/sampled_storage.h"

#include <atomic>
#include <string>
#include <utility>

#include "common/base/mutex.h"
#include "common/base/status.h"

namespace tinykv {
namespace {

using raftstore::RequestSample;

// These are the costs of the parts of a request, in the units of SampledRequest::cost.
constexpr uint64_t kCostOfSearch = 4;
constexpr uint64_t kCostOfChange = 6;
constexpr uint64_t kBytesPerUnit = 256;

// Tally adds up what one request does.
//
// Thread-safety: safe.
class Tally {
 public:
  explicit Tally(bool is_write) : request_{.is_write = is_write} {}

  void Add(uint64_t cost, size_t bytes) {
    bytes_.fetch_add(cost * kBytesPerUnit + bytes, std::memory_order_relaxed);
  }
  void Touch(std::string_view key) {
    MutexLock lock(mutex_);
    if (!std::exchange(has_key_, true) || key < request_.first_key) request_.first_key = key;
    if (key > request_.last_key) request_.last_key = key;
  }

  void NoteIn(RequestSample& sample, SplitKeyRule rule) {
    MutexLock lock(mutex_);
    if (!has_key_) return;
    // A scan may start at bytes that the rule does not know. The request still counts.
    for (std::string* key : {&request_.first_key, &request_.last_key})
      *key = rule(*key).value_or(*key);
    request_.cost += bytes_ / kBytesPerUnit;
    sample.Note(std::move(request_));
  }

 private:
  std::atomic<uint64_t> bytes_ = 0;  // Each unit of cost counts as kBytesPerUnit bytes.
  Mutex mutex_;
  bool has_key_ ABSL_GUARDED_BY(mutex_) = false;
  raftstore::SampledRequest request_ ABSL_GUARDED_BY(mutex_);
};

class SampledIterator final : public StorageIterator {
 public:
  SampledIterator(std::unique_ptr<StorageIterator> iterator, Tally& tally)
      : iterator_(std::move(iterator)), tally_(tally) {}
  ~SampledIterator() override { tally_.Add(steps_, bytes_); }

  bool Valid() const override { return iterator_->Valid(); }
  void SeekToFirst() override { iterator_->SeekToFirst(); }
  void SeekToLast() override { iterator_->SeekToLast(); }
  void Seek(std::string_view target) override {
    tally_.Touch(target);
    tally_.Add(kCostOfSearch, 0);
    iterator_->Seek(target);
  }
  void SeekForPrev(std::string_view target) override {
    tally_.Touch(target);
    tally_.Add(kCostOfSearch, 0);
    iterator_->SeekForPrev(target);
  }
  void Next() override {
    ++steps_;
    iterator_->Next();
  }
  void Prev() override {
    ++steps_;
    iterator_->Prev();
  }
  std::string_view key() const override { return iterator_->key(); }
  std::string_view value() const override {
    const std::string_view value = iterator_->value();
    bytes_ += value.size();
    return value;
  }
  absl::Status status() const override { return iterator_->status(); }

 private:
  const std::unique_ptr<StorageIterator> iterator_;
  Tally& tally_;
  uint64_t steps_ = 0;
  mutable size_t bytes_ = 0;
};

class SampledReader final : public StorageReader {
 public:
  SampledReader(std::unique_ptr<StorageReader> reader, RequestSample& sample, SplitKeyRule rule)
      : reader_(std::move(reader)), sample_(sample), rule_(rule) {}
  ~SampledReader() override { tally_.NoteIn(sample_, rule_); }

  kvrpcpb::Context context() const override { return reader_->context(); }
  absl::Status Covers(std::string_view key) const override { return reader_->Covers(key); }
  absl::StatusOr<std::optional<std::string>> Get(ColumnFamily column_family,
                                                 std::string_view key) override {
    auto value = reader_->Get(column_family, key);
    tally_.Touch(key);
    tally_.Add(kCostOfSearch, value.ok() && *value ? (*value)->size() : 0);
    return value;
  }
  std::unique_ptr<StorageIterator> NewIterator(ColumnFamily column_family,
                                               const IterateOptions& options) override {
    const auto& first = options.prefix ? options.prefix : options.lower_bound;
    if (first) tally_.Touch(*first);
    return std::make_unique<SampledIterator>(reader_->NewIterator(column_family, options), tally_);
  }

 private:
  const std::unique_ptr<StorageReader> reader_;
  RequestSample& sample_;
  const SplitKeyRule rule_;
  Tally tally_{/*is_write=*/false};
};

class SampledStorage final : public Storage {
 public:
  SampledStorage(Storage& storage, RequestSample& sample, SplitKeyRule rule)
      : storage_(storage), sample_(sample), rule_(rule) {}

  asio::awaitable<absl::Status> Write(const kvrpcpb::Context& context, WriteSet writes) override {
    if (!sample_.PicksNext() || writes.empty()) return storage_.Write(context, std::move(writes));
    return WriteAndNote(context, std::move(writes));
  }
  asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> Reader(
      const kvrpcpb::Context& context) override {
    return sample_.PicksNext() ? NotingReader(context) : storage_.Reader(context);
  }

 private:
  asio::awaitable<absl::Status> WriteAndNote(const kvrpcpb::Context& context, WriteSet writes) {
    Tally tally(/*is_write=*/true);
    for (const Modify& modify : writes.modifies()) {
      tally.Touch(modify.key);
      tally.Add(kCostOfChange, modify.key.size() + modify.value.size());
    }
    absl::Status status = co_await storage_.Write(context, std::move(writes));
    if (status.ok()) tally.NoteIn(sample_, rule_);
    co_return status;
  }
  asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> NotingReader(
      const kvrpcpb::Context& context) {
    TKV_CO_ASSIGN_OR_RETURN(std::unique_ptr<StorageReader> reader,
                            co_await storage_.Reader(context));
    co_return std::make_unique<SampledReader>(std::move(reader), sample_, rule_);
  }

  Storage& storage_;
  RequestSample& sample_;
  const SplitKeyRule rule_;
};

}  // namespace

std::unique_ptr<Storage> WithSample(Storage& storage, raftstore::RequestSample& sample,
                                    SplitKeyRule rule) {
  return std::make_unique<SampledStorage>(storage, sample, rule);
}

}  // namespace tinykv
