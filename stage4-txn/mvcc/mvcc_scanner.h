// MvccScanner reads the pairs that are visible at a timestamp, in ascending order of their keys. It
// ignores locks.
//
// The time for a key hardly depends on its number of versions, because the scanner does not step
// over all of them.
//
// Thread-safety: none.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "common/storage/storage.h"
#include "common/storage/txn_records.h"
#include "stage4-txn/mvcc/mvcc_reader.h"

namespace tinykv::txn {

struct Pair {
  std::string key = {};
  std::string value = {};

  bool operator==(const Pair&) const = default;
};

// Moves the iterator to the first record at or after `target`. A few steps are faster than a seek
// if `target` is near. REQUIRES: the iterator is valid, and not behind `target`.
void SkipTo(StorageIterator& iterator, const VersionKey& target);

class MvccScanner {
 public:
  // `reader` must outlive the scanner.
  MvccScanner(StorageReader& reader, const KeyRange& range, uint64_t timestamp);

  // Returns the next key in the range that has a value at the timestamp, with this value. Returns
  // nothing at the end of the range. Each key appears at most once.
  // Errors: those of the reader, unchanged; an error such as kDataLoss for a damaged record.
  absl::StatusOr<std::optional<Pair>> Next();

 private:
  void SkipTo(const VersionKey& target) { txn::SkipTo(*iterator_, target); }

  StorageReader& reader_;
  const std::unique_ptr<StorageIterator> iterator_;  // over all write records in the range
  const uint64_t timestamp_;
};

// ReverseScanner does the same in descending order. It may need a few seeks for each key.
//
// Thread-safety: none.
class ReverseScanner {
 public:
  ReverseScanner(StorageReader& reader, const KeyRange& range, uint64_t timestamp);

  absl::StatusOr<std::optional<Pair>> Next();

 private:
  StorageReader& reader_;
  const std::unique_ptr<StorageIterator> iterator_;
  const uint64_t timestamp_;
};

// Asks whether a request, which has read `bytes` of keys and values into memory, may read more.
// Errors: kResourceExhausted; "server is busy".
absl::Status CheckReadSize(size_t bytes);

struct ScanOptions {
  size_t limit = 0;
  bool is_reverse = false;
};
// Returns the first pairs of the range that are visible at `timestamp`, or the last ones in
// descending order. Ignores locks. Errors: those of the reader and of CheckReadSize().
absl::StatusOr<std::vector<Pair>> ReadPairs(StorageReader& reader, const KeyRange& range,
                                            uint64_t timestamp, const ScanOptions& options);

}  // namespace tinykv::txn
