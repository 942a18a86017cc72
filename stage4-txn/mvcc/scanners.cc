// This file has the reverse scanner, and the start of the forward one.
#include <utility>

#include "common/base/key_codec.h"
#include "common/base/status.h"
#include "stage4-txn/mvcc/mvcc_scanner.h"

namespace tinykv::txn {

MvccScanner::MvccScanner(StorageReader& reader, const KeyRange& range, uint64_t timestamp)
    : reader_(reader),
      iterator_(reader.NewIterator(ColumnFamily::kWrite, BoundsOf(range))),
      timestamp_(timestamp) {
  iterator_->SeekToFirst();
}

ReverseScanner::ReverseScanner(StorageReader& reader, const KeyRange& range, uint64_t timestamp)
    : reader_(reader),
      iterator_(reader.NewIterator(ColumnFamily::kWrite, BoundsOf(range))),
      timestamp_(timestamp) {
  iterator_->SeekToLast();
}

absl::StatusOr<std::optional<Pair>> ReverseScanner::Next() {
  while (iterator_->Valid()) {
    // The iterator is at the oldest record of the next key.
    TKV_ASSIGN_OR_RETURN(VersionKey oldest, DecodeVersionKey(iterator_->key()));
    TKV_ASSIGN_OR_RETURN(auto value, MvccReader(reader_).GetValue(oldest.key, timestamp_));
    iterator_->SeekForPrev(EncodeBytes(oldest.key));
    if (value) return Pair{.key = std::move(oldest.key), .value = *std::move(value)};
  }
  TKV_RETURN_IF_ERROR(iterator_->status());
  return std::nullopt;
}

}  // namespace tinykv::txn
