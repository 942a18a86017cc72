#include "database/txn/large_data/search_saver.h"

#include <optional>

#include "common/base/key_codec.h"
#include "common/base/status.h"
#include "common/storage/timestamp.h"

namespace tinykv::txn {
namespace {

constexpr uint64_t kFullSearchIntervalMillis = 24 * 60 * 60 * 1000;

}  // namespace

asio::awaitable<absl::StatusOr<kvrpcpb::GCResponse>> SearchSaver::Collect(
    Search search, const kvrpcpb::GCRequest& request) {
  TKV_CO_ASSIGN_OR_RETURN(auto reader, co_await storage_.Reader(request.context()));
  TKV_CO_RETURN_IF_ERROR(reader->Covers(EncodeBytes(request.start_key())));
  const kvrpcpb::Context leader = reader->context();
  reader.reset();
  const Position start(request.start_key(), request.start_version());
  const uint64_t safe_ms = MillisecondsOf(request.safe_point());
  Searched last = LastSearchOf(leader.region_id(), safe_ms);
  std::optional<LeaderWrites::Region> region = writes_.RegionOf(leader);
  const bool was_clean = region && region->state == last.clean_state;
  bool skips = was_clean && last.start == start && last.next.first.empty();
  const bool may_wait =
      region && region->newest > request.safe_point() && safe_ms < last.next_search_ms;
  if (!skips && (may_wait || !region)) {
    const absl::StatusOr<uint64_t> now = co_await new_timestamp_();
    if (now.ok()) writes_.NoteNewTimestamp(leader, *now);
    if (!region) region = writes_.RegionOf(leader);
    skips = may_wait && safe_ms + keep_ms_ <= MillisecondsOf(now.value_or(0));
  }
  if (skips) {
    ++skipped_;
    co_return kvrpcpb::GCResponse();
  }
  TKV_CO_ASSIGN_OR_RETURN(kvrpcpb::GCResponse response, co_await search(request));
  if (response.next_key().empty()) last.next_search_ms = safe_ms + keep_ms_;
  // This is the state before the search. So a search that deletes something is repeated, because it
  // may leave a part of the garbage to the next one.
  last.clean_state = region && region->newest <= request.safe_point() ? region->state : 0;
  if (!was_clean || start.first.empty() || last.next != start) last.start = start;
  last.next = {response.next_key(), response.next_version()};
  MutexLock lock(mutex_);
  regions_[leader.region_id()] = std::move(last);
  co_return response;
}

SearchSaver::Searched SearchSaver::LastSearchOf(uint64_t region_id, uint64_t safe_ms) {
  MutexLock lock(mutex_);
  if (safe_ms > cleared_at_ms_ + kFullSearchIntervalMillis) {
    cleared_at_ms_ = safe_ms;
    regions_.clear();
  }
  return regions_[region_id];
}

}  // namespace tinykv::txn
