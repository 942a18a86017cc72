// This file has the parts of the scanners that are not part of the exercise.
#include <utility>

#include "common/base/key_codec.h"
#include "common/base/status.h"
#include "stage4-txn/mvcc/mvcc_scanner.h"

namespace tinykv::txn {
namespace {

// In a table, a seek takes as long as 80 steps, and in a memtable as 15.
constexpr int kStepsMax = 32;

template <typename Scanner>
absl::StatusOr<std::vector<Pair>> ReadAll(Scanner scanner, size_t limit) {
  std::vector<Pair> pairs;
  size_t bytes = 0;
  while (pairs.size() < limit) {
    TKV_ASSIGN_OR_RETURN(std::optional<Pair> pair, scanner.Next());
    if (!pair) break;
    bytes += sizeof(Pair) + pair->key.size() + pair->value.size();
    TKV_RETURN_IF_ERROR(CheckReadSize(bytes));
    pairs.push_back(*std::move(pair));
  }
  return pairs;
}

}  // namespace

MvccScanner::MvccScanner(StorageReader& reader, const KeyRange& range, uint64_t timestamp)
    : reader_(reader),
      iterator_(reader.NewIterator(ColumnFamily::kWrite, BoundsOf(range))),
      timestamp_(timestamp) {
  iterator_->SeekToFirst();
}

void SkipTo(StorageIterator& iterator, const VersionKey& target) {
  const std::string key = Encode(target);
  for (int step = 0; step < kStepsMax; ++step) {
    if (!iterator.Valid() || iterator.key() >= key) return;
    iterator.Next();
  }
  iterator.Seek(key);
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

absl::Status CheckReadSize(size_t bytes) {
  constexpr size_t kBytesMax = 256 << 20;
  if (bytes <= kBytesMax) return absl::OkStatus();
  return ResourceExhausted("the response would have more than ", kBytesMax >> 20,
                           " MiB; ask for fewer keys");
}

absl::StatusOr<std::vector<Pair>> ReadPairs(StorageReader& reader, const KeyRange& range,
                                            uint64_t timestamp, const ScanOptions& options) {
  if (options.is_reverse) return ReadAll(ReverseScanner(reader, range, timestamp), options.limit);
  return ReadAll(MvccScanner(reader, range, timestamp), options.limit);
}

}  // namespace tinykv::txn
