#include "graders/sim/model_storage.h"

#include <deque>
#include <iterator>
#include <map>
#include <utility>

#include "common/base/check.h"
#include "common/base/status.h"
#include "common/storage/region_error.h"

namespace tinykv::grading {
namespace {

absl::Status StaleCommand() {
  errorpb::Error error;
  error.set_message("stale command: another store has led the region meanwhile");
  error.mutable_stale_command();
  return RegionErrorStatus(error);
}

}  // namespace

class ModelStorage::ModelIterator : public StorageIterator {
 public:
  // `open` counts the open iterators of one reader.
  ModelIterator(ModelStorage& storage, std::shared_ptr<int> open,
                std::map<std::string, std::string> pairs)
      : storage_(storage), open_(std::move(open)), pairs_(std::move(pairs)), at_(pairs_.end()) {
    ++*open_;
    ++storage_.seen_.open_iterators;
    const absl::Status failure = storage_.FailureOf(Call::kIterator);
    if (failure.ok()) return;
    pairs_left_ = storage_.failing_pairs_;
    storage_.seen_.met_failure = true;
  }
  ~ModelIterator() override {
    --*open_;
    --storage_.seen_.open_iterators;
  }

  bool Valid() const override { return at_ != pairs_.end() && !failed(); }
  void SeekToFirst() override { MoveTo(pairs_.begin()); }
  void SeekToLast() override { MoveTo(Before(pairs_.end())); }
  void Seek(std::string_view target) override { MoveTo(pairs_.lower_bound(std::string(target))); }
  void SeekForPrev(std::string_view target) override {
    MoveTo(Before(pairs_.upper_bound(std::string(target))));
  }
  void Next() override {
    TKV_CHECK(Valid() && "Next() is for a valid iterator");
    if (pairs_left_.has_value()) --*pairs_left_;
    MoveTo(std::next(at_));
  }
  void Prev() override {
    TKV_CHECK(Valid() && "Prev() is for a valid iterator");
    if (pairs_left_.has_value()) --*pairs_left_;
    MoveTo(Before(at_));
  }
  std::string_view key() const override {
    TKV_CHECK(Valid() && "key() is for a valid iterator");
    return shown_.back().first;
  }
  std::string_view value() const override {
    TKV_CHECK(Valid() && "value() is for a valid iterator");
    return shown_.back().second;
  }
  absl::Status status() const override {
    return failed() ? storage_.FailureOf(Call::kIterator) : absl::OkStatus();
  }

 private:
  using Pairs = std::map<std::string, std::string>;

  // Views are valid only until the iterator moves. The old pair is overwritten with stars, so that
  // code that has kept a view fails in every build. The memory is freed only with the iterator.
  void MoveTo(Pairs::const_iterator place) {
    ++storage_.seen_.iterator_steps;
    if (!shown_.empty()) {
      shown_.back().first.assign(shown_.back().first.size(), '*');
      shown_.back().second.assign(shown_.back().second.size(), '*');
    }
    at_ = place;
    if (at_ != pairs_.end()) shown_.emplace_back(at_->first, at_->second);
  }

  bool failed() const { return pairs_left_.has_value() && *pairs_left_ <= 0; }
  Pairs::const_iterator Before(Pairs::const_iterator at) const {
    return at == pairs_.begin() ? pairs_.end() : std::prev(at);
  }

  ModelStorage& storage_;
  const std::shared_ptr<int> open_;
  const Pairs pairs_;
  Pairs::const_iterator at_;
  std::deque<std::pair<std::string, std::string>> shown_;  // current pair last; views refer to it
  std::optional<int> pairs_left_;  // number of pairs until the iterator fails
};

class ModelStorage::ModelReader : public StorageReader {
 public:
  ModelReader(ModelStorage& storage, kvrpcpb::Context context)
      : storage_(storage), context_(std::move(context)), content_(storage.content_) {
    context_.set_term(storage_.term_);
    ++storage_.seen_.readers;
    ++storage_.seen_.open_readers;
  }
  ~ModelReader() override {
    --storage_.seen_.open_readers;
    if (*open_iterators_ > 0) storage_.seen_.reader_closed_first = true;
  }

  kvrpcpb::Context context() const override { return context_; }
  absl::Status Covers(std::string_view key) const override {
    if (!storage_.end_ || key < *storage_.end_) return storage_.Meet(Call::kCovers);
    errorpb::Error error;
    error.mutable_key_not_in_region()->set_key(std::string(key));
    return RegionErrorStatus(error);
  }

  absl::StatusOr<std::optional<std::string>> Get(ColumnFamily column_family,
                                                 std::string_view key) override {
    TKV_RETURN_IF_ERROR(storage_.Meet(Call::kGet));
    const auto at = content_.find({column_family, std::string(key)});
    if (at == content_.end()) return std::nullopt;
    return at->second;
  }

  std::unique_ptr<StorageIterator> NewIterator(ColumnFamily column_family,
                                               const IterateOptions& options) override {
    std::map<std::string, std::string> pairs;
    for (const auto& [key, value] : FamilyOf(content_, column_family)) {
      if (options.lower_bound.has_value() && key < *options.lower_bound) continue;
      if (options.upper_bound.has_value() && key >= *options.upper_bound) continue;
      if (options.prefix.has_value() && !key.starts_with(*options.prefix)) continue;
      pairs.emplace(key, value);
    }
    return std::make_unique<ModelIterator>(storage_, open_iterators_, std::move(pairs));
  }

 private:
  ModelStorage& storage_;
  kvrpcpb::Context context_;
  const Content content_;
  const std::shared_ptr<int> open_iterators_ = std::make_shared<int>(0);
};

absl::Status ModelStorage::Meet(Call call) {
  absl::Status failure = FailureOf(call);
  if (!failure.ok()) seen_.met_failure = true;
  return failure;
}

asio::awaitable<absl::Status> ModelStorage::Write(const kvrpcpb::Context& context,
                                                  WriteSet writes) {
  seen_.region_id = context.region_id();
  // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): it must survive the pause.
  const kvrpcpb::Context own = context;
  co_await pause_(Moment::kBeforeWrite, own);
  TKV_CO_RETURN_IF_ERROR(Meet(Call::kWrite));
  if (own.term() != 0 && own.term() + 1 < term_) co_return StaleCommand();
  for (const Modify& modify : writes.modifies()) {
    const Place place{modify.column_family, modify.key};
    if (modify.type == Modify::Type::kPut) {
      content_[place] = modify.value;
    } else {
      content_.erase(place);
    }
  }
  seen_.writes.push_back(std::move(writes));
  co_await pause_(Moment::kAfterWrite, own);
  co_return absl::OkStatus();
}

asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> ModelStorage::Reader(
    const kvrpcpb::Context& context) {
  seen_.region_id = context.region_id();
  // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): it must survive the pause.
  const kvrpcpb::Context own = context;
  co_await pause_(Moment::kBeforeReader, own);
  TKV_CO_RETURN_IF_ERROR(Meet(Call::kReader));
  auto reader = std::make_unique<ModelReader>(*this, own);
  co_await pause_(Moment::kAfterReader, own);
  co_return reader;
}

}  // namespace tinykv::grading
