#include "graders/stage4/faulty_storage.h"

#include <algorithm>
#include <deque>
#include <iterator>
#include <optional>
#include <utility>

#include "common/base/check.h"
#include "common/base/key_codec.h"
#include "common/base/status.h"
#include "common/base/strings.h"
#include "common/storage/region_error.h"
#include "graders/stage4/record_text.h"
#include "graders/task/weighted.h"

namespace tinykv::grading {
namespace faulty_storage {

// Readers have a later term than requests.
constexpr uint64_t kReaderTerm = (uint64_t{1} << 32) + 6;

absl::Status ErrorOf(uint64_t seed) {
  errorpb::Error error;
  enum Cause { kBusy, kStale, kNotLeader, kDamage, kMissingFile, kTooManyFiles, kDiskFails };
  switch (DecodeWeighted<Cause>(seed, {{kBusy, 1},
                                       {kStale, 1},
                                       {kNotLeader, 1},
                                       {kDamage, 1},
                                       {kMissingFile, 1},
                                       {kTooManyFiles, 1},
                                       {kDiskFails, 1}})) {
    case kBusy:
      return ServerIsBusy("a queue is full");
    case kStale:
      error.set_message("stale command");
      error.mutable_stale_command();
      return RegionErrorStatus(error);
    case kNotLeader:
      error.set_message("not leader");
      error.mutable_not_leader();
      return RegionErrorStatus(error);
    case kDamage:
      return DataLoss("a block of a table is damaged");
    case kMissingFile:
      return absl::NotFoundError("the file of a table is missing");
    case kTooManyFiles:
      return ResourceExhausted("too many files are open");
    case kDiskFails:
      break;
  }
  return Internal("the disk failed: input/output error");
}

bool NamesTheRegion(const kvrpcpb::Context& context) {
  const kvrpcpb::Context& wanted = FaultyStorage::RequestContext();
  return context.region_id() == wanted.region_id() && context.peer().id() == wanted.peer().id() &&
         context.region_epoch().version() == wanted.region_epoch().version() &&
         context.region_epoch().conf_ver() == wanted.region_epoch().conf_ver();
}

// Returns the first key after all that an iterator sees, if there is one.
std::optional<std::string> EndOf(const IterateOptions& options) {
  std::string after = options.prefix.value_or("");
  while (after.ends_with('\xff')) after.pop_back();
  if (after.empty()) return options.upper_bound;
  after.back() = static_cast<char>(static_cast<unsigned char>(after.back()) + 1);
  return std::min(after, options.upper_bound.value_or(after));
}

}  // namespace faulty_storage

// After an error, a FaultyIterator stays invalid.
class FaultyStorage::FaultyIterator final : public StorageIterator {
 public:
  FaultyIterator(FaultyStorage& storage, std::shared_ptr<std::shared_ptr<const Content>> snapshot,
                 ColumnFamily family, const IterateOptions& options)
      : storage_(storage),
        snapshot_(std::move(snapshot)),
        family_(family),
        lower_(std::max(options.lower_bound, options.prefix).value_or("")),
        upper_(faulty_storage::EndOf(options)) {
    if (upper_) upper_ = std::max(*upper_, lower_);
    const auto next_family = static_cast<ColumnFamily>(static_cast<int>(family) + 1);
    at_ = end_ =
        (*snapshot_)->lower_bound(upper_ ? Place(family, *upper_) : Place(next_family, ""));
    begin_ = FirstFrom(lower_);
    ++storage_.open_;
  }
  ~FaultyIterator() override { --storage_.open_; }

  bool Valid() const override { return at_ != end_; }
  void SeekToFirst() override { MoveTo(begin_); }
  void SeekToLast() override { MoveTo(Before(end_)); }
  void Seek(std::string_view target) override { MoveTo(FirstFrom(std::string(target))); }
  void SeekForPrev(std::string_view target) override {
    MoveTo(Before(FirstFrom(std::string(target) + '\0')));
  }
  void Next() override { MoveTo(std::next(Current())); }
  void Prev() override { MoveTo(Before(Current())); }
  std::string_view key() const override { return Show(Current()->first.second); }
  std::string_view value() const override { return Show(Current()->second); }
  absl::Status status() const override { return status_; }

 private:
  using Position = Content::const_iterator;

  Position Current() const {
    TKV_CHECK(Valid() && "Next(), Prev(), key() and value() are for a valid iterator");
    return at_;
  }
  Position Before(Position position) const {
    return position == begin_ ? end_ : std::prev(position);
  }
  Position FirstFrom(const std::string& key) const {
    const std::string& first = std::max(key, lower_);
    return upper_ && first >= *upper_ ? end_ : (*snapshot_)->lower_bound({family_, first});
  }

  // Returns a copy that the next move overwrites, so that code which keeps a view always fails.
  std::string_view Show(const std::string& bytes) const {
    for (size_t i = first_valid_; i < shown_.size(); ++i) {
      if (shown_[i] == bytes) return shown_[i];
    }
    return shown_.emplace_back(bytes);
  }

  void MoveTo(Position position) {
    for (; first_valid_ < shown_.size(); ++first_valid_) {
      std::ranges::fill(shown_[first_valid_], '*');
    }
    status_.Update(storage_.Count("a move of an iterator", /*is_read=*/true));
    at_ = status_.ok() ? position : end_;
  }

  FaultyStorage& storage_;
  const std::shared_ptr<std::shared_ptr<const Content>> snapshot_;
  const ColumnFamily family_;
  const std::string lower_;
  std::optional<std::string> upper_;
  Position begin_;
  Position end_;
  Position at_;
  mutable std::deque<std::string> shown_;
  size_t first_valid_ = 0;  // in shown_
  absl::Status status_;
};

class FaultyStorage::FaultyReader final : public StorageReader {
 public:
  explicit FaultyReader(FaultyStorage& storage)
      : storage_(storage),
        snapshot_(std::make_shared<std::shared_ptr<const Content>>(storage.content_)) {
    ++storage_.open_;
  }
  ~FaultyReader() override {
    --storage_.open_;
    if (snapshot_.use_count() > 1) storage_.seen_.misuse = "closed its reader before its iterator";
  }

  kvrpcpb::Context context() const override {
    kvrpcpb::Context context = RequestContext();
    context.set_term(faulty_storage::kReaderTerm);
    return context;
  }

  absl::Status Covers(std::string_view key) const override {
    const auto& [start, end] = storage_.fault_.region;
    const bool is_before = !start.empty() && key < EncodeBytes(start);
    if (!is_before && (end.empty() || key < EncodeBytes(end))) return absl::OkStatus();
    errorpb::Error error;
    error.set_message("key not in region");
    error.mutable_key_not_in_region()->set_key(std::string(key));
    return RegionErrorStatus(error);
  }

  absl::StatusOr<std::optional<std::string>> Get(ColumnFamily family,
                                                 std::string_view key) override {
    TKV_RETURN_IF_ERROR(storage_.Count("StorageReader::Get()", /*is_read=*/true));
    const auto found = (*snapshot_)->find({family, std::string(key)});
    if (found == (*snapshot_)->end()) return std::nullopt;
    return found->second;
  }

  std::unique_ptr<StorageIterator> NewIterator(ColumnFamily family,
                                               const IterateOptions& options) override {
    return std::make_unique<FaultyIterator>(storage_, snapshot_, family, options);
  }

 private:
  FaultyStorage& storage_;
  // The outer pointer counts the iterators of this reader.
  const std::shared_ptr<std::shared_ptr<const Content>> snapshot_;
};

std::string ToText(const StorageFault& fault) {
  if (fault.seed != 0) return "; calls of the storage may fail";
  if (fault.region.start.empty() && fault.region.end.empty()) return "";
  return Concat("; the region is from ", Shown(fault.region.start), " to ",
                Shown(fault.region.end));
}

bool IsInside(const std::string& key, const txn::KeyRange& range) {
  return key >= range.start && (range.end.empty() || key < range.end);
}

const kvrpcpb::Context& FaultyStorage::RequestContext() {
  static const kvrpcpb::Context context = [] {
    kvrpcpb::Context made;
    made.set_region_id((uint64_t{1} << 32) + 7);
    made.mutable_region_epoch()->set_version(2);
    made.mutable_region_epoch()->set_conf_ver(3);
    made.mutable_peer()->set_id(4);
    made.set_term(faulty_storage::kReaderTerm - 1);
    return made;
  }();
  return context;
}

void FaultyStorage::Begin(const StorageFault& fault) {
  fault_ = fault;
  hits_ = CallFaults(fault.seed, fault.calls);
  seen_ = {};
}

std::unique_ptr<StorageReader> FaultyStorage::NewReader() {
  return std::make_unique<FaultyReader>(*this);
}

asio::awaitable<absl::Status> FaultyStorage::Write(const kvrpcpb::Context& context,
                                                   WriteSet writes) {
  if (!faulty_storage::NamesTheRegion(context) || context.term() != faulty_storage::kReaderTerm) {
    seen_.misuse = "did not pass the context of its reader to Storage::Write()";
  }
  TKV_CO_RETURN_IF_ERROR(Count("Storage::Write()", /*is_read=*/false));
  if (writes.empty()) co_return absl::OkStatus();
  if (content_.use_count() > 1) set_content(*content_);
  ApplyWrites(writes, *content_);
  ++seen_.writes;
  if (on_write_) on_write_(writes);
  co_return absl::OkStatus();
}

asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> FaultyStorage::Reader(
    const kvrpcpb::Context& context) {
  if (!faulty_storage::NamesTheRegion(context) || context.term() < RequestContext().term()) {
    seen_.misuse = "did not pass the context of the request to Storage::Reader()";
  }
  TKV_CO_RETURN_IF_ERROR(Count("Storage::Reader()", /*is_read=*/false));
  co_return NewReader();
}

absl::Status FaultyStorage::Count(std::string_view call, bool is_read) {
  ++seen_.calls;
  if ((is_read && fault_.spares_reads) || !hits_.HitsNext()) return absl::OkStatus();
  if (!is_read) seen_.must_fail = true;
  if (seen_.error.ok()) {
    seen_.error = faulty_storage::ErrorOf(fault_.seed);
    seen_.failure = Concat("call ", seen_.calls, " of the storage, ", call, ", has failed with ",
                           StatusText(seen_.error));
  }
  return seen_.error;
}

void ApplyWrites(const WriteSet& writes, Content& content) {
  for (const Modify& modify : writes.modifies()) {
    Place place{modify.column_family, modify.key};
    if (modify.type == Modify::Type::kPut) {
      content[std::move(place)] = modify.value;
    } else {
      content.erase(place);
    }
  }
}

}  // namespace tinykv::grading
