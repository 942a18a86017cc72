#include "stage4-txn/mvcc/mvcc_scanner.h"

#include <utility>

#include "stage4-txn/mvcc/own/version_trail.h"

namespace tinykv::txn {

absl::StatusOr<std::optional<Pair>> MvccScanner::Next() {
  while (true) {
    LeaveVisitedKey();
    if (!iterator_->Valid()) break;
    TKV_ASSIGN_OR_RETURN(const VersionKey found, DecodeVersionKey(iterator_->key()));
    visited_ = found.key;
    if (found.timestamp > timestamp_) SkipTo(*iterator_, {found.key, timestamp_});
    TKV_ASSIGN_OR_RETURN(auto value, VersionTrail(*iterator_, found.key).FirstValue(reader_));
    if (value) return Pair{.key = found.key, .value = *std::move(value)};
  }
  TKV_RETURN_IF_ERROR(iterator_->status());
  return std::nullopt;
}

void MvccScanner::LeaveVisitedKey() {
  if (!visited_) return;
  const VersionKey oldest{.key = *std::exchange(visited_, std::nullopt), .timestamp = 0};
  const std::string last = Encode(oldest);
  if (iterator_->Valid() && iterator_->key() < last) SkipTo(*iterator_, oldest);
  if (iterator_->Valid() && iterator_->key() == last) iterator_->Next();
}

}  // namespace tinykv::txn
