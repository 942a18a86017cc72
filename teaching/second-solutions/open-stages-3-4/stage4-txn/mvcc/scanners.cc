// This file has the reverse scanner, and the start of the forward one.
#include <utility>

#include "common/base/key_codec.h"
#include "stage4-txn/mvcc/mvcc_scanner.h"
#include "stage4-txn/mvcc/own/version_trail.h"

namespace tinykv::txn {

MvccScanner::MvccScanner(StorageReader& reader, const KeyRange& range, uint64_t timestamp)
    : reader_(reader),
      timestamp_(timestamp),
      iterator_(reader.NewIterator(ColumnFamily::kWrite, BoundsOf(range))) {
  iterator_->SeekToFirst();
}

ReverseScanner::ReverseScanner(StorageReader& reader, const KeyRange& range, uint64_t timestamp)
    : reader_(reader),
      timestamp_(timestamp),
      iterator_(reader.NewIterator(ColumnFamily::kWrite, BoundsOf(range))) {
  iterator_->SeekToLast();
}

absl::StatusOr<std::optional<Pair>> ReverseScanner::Next() {
  while (true) {
    // The bare key sorts before all its versions.
    if (visited_) iterator_->SeekForPrev(EncodeBytes(*std::exchange(visited_, std::nullopt)));
    if (!iterator_->Valid()) break;
    TKV_ASSIGN_OR_RETURN(const VersionKey found, DecodeVersionKey(iterator_->key()));
    visited_ = found.key;
    if (found.timestamp > timestamp_) continue;  // Even the oldest version is too new.
    iterator_->Seek(Encode(VersionKey{found.key, timestamp_}));
    TKV_ASSIGN_OR_RETURN(auto value, VersionTrail(*iterator_, found.key).FirstValue(reader_));
    if (value) return Pair{.key = found.key, .value = *std::move(value)};
  }
  TKV_RETURN_IF_ERROR(iterator_->status());
  return std::nullopt;
}

}  // namespace tinykv::txn
