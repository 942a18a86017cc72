#include "stage4-txn/extras/scale/unchanged_regions.h"

#include <algorithm>

#include "common/base/key_codec.h"
#include "common/base/status.h"
#include "common/storage/timestamp.h"

namespace tinykv::txn {
namespace {

constexpr uint64_t kFullSearchIntervalMillis = 24 * 60 * 60 * 1000;

}  // namespace

asio::awaitable<absl::Status> UnchangedRegions::Write(const kvrpcpb::Context& context,
                                                      WriteSet writes) {
  const uint64_t id = context.region_id();
  const bool has_puts =
      std::ranges::count(writes.modifies(), Modify::Type::kPut, &Modify::type) > 0;
  absl::Status status = co_await storage_.Write(context, std::move(writes));
  // Do this last, because a search that began meanwhile may have missed the write.
  MutexLock lock(mutex_);
  if (has_puts) {
    regions_.erase(id);
  } else if (const auto known = regions_.find(id); known != regions_.end()) {
    ++known->second->deletions;
  }
  co_return status;
}

asio::awaitable<absl::StatusOr<kvrpcpb::GCResponse>> UnchangedRegions::Collect(
    Search search, const kvrpcpb::GCRequest& request) {
  TKV_CO_ASSIGN_OR_RETURN(auto reader, co_await storage_.Reader(request.context()));
  TKV_CO_RETURN_IF_ERROR(reader->Covers(EncodeBytes(request.start_key())));
  const std::shared_ptr<Region> region = Find(reader->context(), request.safe_point());
  reader.reset();
  Region before;
  {
    MutexLock lock(mutex_);
    before = *region;
  }
  const Position start(request.start_key(), request.start_version());
  if (before.clean && before.clean->next.first.empty() && before.clean->start == start) {
    ++skipped_;
    co_return kvrpcpb::GCResponse();
  }
  if (!before.newest) {
    const absl::StatusOr<uint64_t> now = co_await new_timestamp_();
    if (now.ok()) before.newest = *now;
  }
  TKV_CO_ASSIGN_OR_RETURN(kvrpcpb::GCResponse response, co_await search(request));
  MutexLock lock(mutex_);
  region->newest = before.newest;
  region->clean.reset();
  // A search that deletes something may leave a part of the garbage to the next one.
  if (before.newest && *before.newest <= request.safe_point() &&
      region->deletions == before.deletions) {
    const bool continues = before.clean && !start.first.empty() && before.clean->next == start;
    region->clean = {.start = continues ? before.clean->start : start,
                     .next = {response.next_key(), response.next_version()}};
  }
  co_return response;
}

std::shared_ptr<UnchangedRegions::Region> UnchangedRegions::Find(const kvrpcpb::Context& leader,
                                                                 uint64_t safe_point) {
  MutexLock lock(mutex_);
  if (MillisecondsOf(safe_point) > cleared_at_ms_ + kFullSearchIntervalMillis) {
    cleared_at_ms_ = MillisecondsOf(safe_point);
    regions_.clear();
  }
  const Region current = {.term = leader.term(), .version = leader.region_epoch().version()};
  std::shared_ptr<Region>& known = regions_[leader.region_id()];
  if (known == nullptr || known->term != current.term || known->version != current.version) {
    known = std::make_shared<Region>(current);
  }
  return known;
}

}  // namespace tinykv::txn
