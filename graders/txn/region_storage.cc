#include "graders/txn/region_storage.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "common/base/status.h"
#include "common/env/coroutine.h"
#include "common/storage/region_error.h"
#include "common/storage/region_keys.h"

namespace tinykv::grading {
namespace {

// ClippedReader shows only the keys of a region.
class ClippedReader final : public StorageReader {
 public:
  ClippedReader(std::unique_ptr<StorageReader> reader, SimRegions::Region region)
      : reader_(std::move(reader)), at_(std::move(region)) {}

  kvrpcpb::Context context() const override {
    kvrpcpb::Context context;
    context.set_region_id(at_.region.id());
    *context.mutable_region_epoch() = at_.region.region_epoch();
    *context.mutable_peer() = at_.leader;
    context.set_term(at_.term);
    return context;
  }

  absl::Status Covers(std::string_view key) const override {
    if (Contains(at_.region, key)) return absl::OkStatus();
    errorpb::Error error;
    error.set_message(Concat("key ", Quote(key), " is not in region ", at_.region.id()));
    error.mutable_key_not_in_region()->set_region_id(at_.region.id());
    return RegionErrorStatus(error);
  }

  absl::StatusOr<std::optional<std::string>> Get(ColumnFamily column_family,
                                                 std::string_view key) override {
    return reader_->Get(column_family, key);
  }

  std::unique_ptr<StorageIterator> NewIterator(ColumnFamily column_family,
                                               const IterateOptions& options) override {
    IterateOptions clipped = options;
    clipped.lower_bound = std::max(options.lower_bound.value_or(""), at_.region.start_key());
    const std::string& end = at_.region.end_key();
    if (!end.empty()) clipped.upper_bound = std::min(options.upper_bound.value_or(end), end);
    return reader_->NewIterator(column_family, clipped);
  }

 private:
  const std::unique_ptr<StorageReader> reader_;
  const SimRegions::Region at_;
};

}  // namespace

asio::awaitable<absl::Status> RegionStorage::Write(const kvrpcpb::Context& context,
                                                   WriteSet writes) {
  const kvrpcpb::Context kept = context;  // `context` is valid only until the first wait.
  if (!writes.empty() && random_.Percent(held_percent_)) {
    co_await LoseLeadership(writes.modifies().front().key);
  }
  TKV_CO_RETURN_IF_ERROR(regions_.Match(store_, kept).status());
  const SimRegions::Applying applying(regions_);
  co_return co_await data_.Write(kept, std::move(writes));
}

asio::awaitable<void> RegionStorage::LoseLeadership(const std::string& key) {
  regions_.Transfer(key);
  co_await SleepFor(executor_, std::chrono::milliseconds(random_.Between(1, 60)));
  if (random_.OneIn(4)) co_return;
  regions_.Transfer(key);
}

asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> RegionStorage::Reader(
    const kvrpcpb::Context& context) {
  TKV_CO_ASSIGN_OR_RETURN(SimRegions::Region region, regions_.Match(store_, context));
  TKV_CO_ASSIGN_OR_RETURN(auto reader, co_await data_.Reader({}));
  co_return std::make_unique<ClippedReader>(std::move(reader), std::move(region));
}

}  // namespace tinykv::grading
