// This file has the functions around the scanners: bounds, seeks, and the size of a result.
#include <algorithm>
#include <utility>

#include "common/base/key_codec.h"
#include "common/base/read_budget.h"
#include "common/base/status.h"
#include "stage4-txn/mvcc/mvcc_scanner.h"

namespace tinykv::txn {
namespace {

// In a table, a seek takes as long as 80 steps, and in a memtable as 15.
constexpr int kStepsMax = 32;
constexpr size_t kReservedPairsMax = 1024;

template <typename Scanner>
absl::StatusOr<std::vector<Pair>> ReadAll(Scanner scanner, size_t limit) {
  std::vector<Pair> pairs;
  pairs.reserve(std::min(limit, kReservedPairsMax));
  size_t bytes = 0;
  while (pairs.size() < limit) {
    TKV_ASSIGN_OR_RETURN(std::optional<Pair> pair, scanner.Next());
    if (!pair) break;
    TKV_RETURN_IF_ERROR(CheckReadSize(bytes));
    bytes += sizeof(Pair) + pair->key.size() + pair->value.size();
    pairs.push_back(*std::move(pair));
  }
  return pairs;
}

}  // namespace

IterateOptions BoundsOf(const KeyRange& range) {
  IterateOptions options{.lower_bound = EncodeBytes(range.start)};
  if (!range.end.empty()) options.upper_bound = EncodeBytes(range.end);
  return options;
}

void SkipTo(StorageIterator& iterator, const VersionKey& target) {
  // A scan calls this for each key, so it reuses the memory.
  thread_local std::string key;
  key.clear();
  PutEncodedBytes(&key, target.key);
  PutDescending64(&key, target.timestamp);
  for (int step = 0; step < kStepsMax; ++step) {
    if (!iterator.Valid() || iterator.key() >= key) return;
    iterator.Next();
  }
  iterator.Seek(key);
}

absl::Status CheckReadSize(size_t bytes) {
  constexpr size_t kBytesMax = 256 << 20;
  if (bytes <= kBytesMax) return ReadBudget::Keep(bytes);
  return ResourceExhausted("the response would have more than ", kBytesMax >> 20,
                           " MiB; ask for fewer keys");
}

absl::StatusOr<std::vector<Pair>> ReadPairs(StorageReader& reader, const KeyRange& range,
                                            uint64_t timestamp, const ScanOptions& options) {
  if (options.is_reverse) return ReadAll(ReverseScanner(reader, range, timestamp), options.limit);
  return ReadAll(MvccScanner(reader, range, timestamp), options.limit);
}

}  // namespace tinykv::txn
