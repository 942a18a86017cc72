#include "stage4-txn/product/scale/unchanged_regions.h"

#include <algorithm>

#include "common/base/coding.h"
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
  uint64_t newest = 0;
  for (const Modify& modify : writes.modifies()) {
    if (modify.column_family != ColumnFamily::kWrite) continue;
    std::string_view suffix = modify.key;
    suffix.remove_prefix(suffix.size() - std::min(suffix.size(), sizeof(uint64_t)));
    if (uint64_t timestamp = 0; GetDescending64(&suffix, &timestamp))
      newest = std::max(newest, timestamp);
  }
  absl::Status status = co_await storage_.Write(context, std::move(writes));
  // Do this last, because a search that began meanwhile may have missed the write.
  MutexLock lock(mutex_);
  if (const auto known = regions_.find(id); known != regions_.end()) {
    Region& region = *known->second;
    ++region.writes;
    region.newest = std::max(region.newest, newest);
    region.clean.reset();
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
  const uint64_t safe_ms = MillisecondsOf(request.safe_point());
  bool skips = before.clean && before.clean->next.first.empty() && before.clean->start == start;
  const bool may_wait = before.newest > request.safe_point() && safe_ms < before.next_search_ms;
  uint64_t now = 0;
  if (!skips && (may_wait || !before.is_dated)) {
    now = (co_await new_timestamp_()).value_or(0);
    skips = may_wait && safe_ms + keep_ms_ <= MillisecondsOf(now);
  }
  if (skips) {
    ++skipped_;
    co_return kvrpcpb::GCResponse();
  }
  TKV_CO_ASSIGN_OR_RETURN(kvrpcpb::GCResponse response, co_await search(request));
  MutexLock lock(mutex_);
  if (now != 0 && !std::exchange(region->is_dated, true))
    region->newest = std::max(region->newest, now);
  if (response.next_key().empty()) region->next_search_ms = safe_ms + keep_ms_;
  region->clean.reset();
  // A search that deletes something may leave a part of the garbage to the next one.
  if (region->is_dated && region->newest <= request.safe_point() &&
      region->writes == before.writes) {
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
