#include "database/history/guarded_reads.h"

#include "common/client/key_at_bound.h"

namespace tinykv::txn::guarded_reads {

rangepb::DeletedRange KeysOfRegion(const raftstore::RegionViews& regions,
                                   const kvrpcpb::Context& context) {
  const auto view = regions.Find(context.region_id());
  if (view == nullptr ||
      view->description.region_epoch().version() != context.region_epoch().version()) {
    return {};
  }
  return ranges::RangeOf(KeyAtBound(view->description.start_key()).value_or(""),
                         KeyAtBound(view->description.end_key()).value_or(""));
}

absl::Status CheckKeysRead(const HistoryGuard::View* view, const KeysRead& read,
                           const rangepb::DeletedRange& region, uint64_t timestamp) {
  if (view == nullptr) return absl::OkStatus();
  for (rangepb::DeletedRange keys : read) {
    if (keys.start_key() < region.start_key()) keys.set_start_key(region.start_key());
    if (keys.end_key().empty() ||
        (!region.end_key().empty() && region.end_key() < keys.end_key())) {
      keys.set_end_key(region.end_key());
    }
    TKV_RETURN_IF_ERROR(view->CheckRead(keys, timestamp));
  }
  return absl::OkStatus();
}

}  // namespace tinykv::txn::guarded_reads
