// RowSource reads the rows of a table or the entries of an index, as they were at a timestamp.
//
// Thread-safety: none.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/storage/storage.h"
#include "proto/coprocessor.pb.h"
#include "stage4-txn/coprocessor/rows/row_format.h"
#include "stage4-txn/mvcc/mvcc_scanner.h"

namespace tinykv::sql {

class RowSource {
 public:
  struct Options {
    ColumnInfos columns = {};
    bool is_index = false;
    bool is_descending = false;
    // A range that contains only one possible key is read as this key.
    bool has_points = false;
    // The first batch has at most this many rows, and each later one may have twice as many as the
    // one before.
    size_t rows_first = 64;
    uint64_t timestamp = 0;
    bool ignores_locks = false;
  };
  using Ranges = google::protobuf::RepeatedPtrField<coprocessor::KeyRange>;

  // `reader` and `ranges` must outlive the source. The ranges are ascending and do not overlap.
  RowSource(StorageReader& reader, const Ranges& ranges, Options options);

  // Returns the next rows in the order of their keys. An empty batch means that there are no more.
  // Errors: those of the storage; kDataLoss; kAborted if a lock stands in the way.
  // lock() returns it then.
  absl::StatusOr<Batch> Next();

  const std::optional<kvrpcpb::LockInfo>& lock() const { return lock_; }

 private:
  // Opens the next range. Returns false if there is none.
  absl::StatusOr<bool> OpenRange();
  // These functions fail if a lock blocks the read of the current range, or of `keys`.
  absl::Status CheckOpenRange();
  absl::Status CheckLocks(const txn::KeyRange& keys);
  absl::Status ReadPoint(const std::string& key, Batch& batch);
  absl::Status Add(std::string_view key, std::string value, Batch& batch) const;
  // Returns the error for a lock that stands in the way.
  absl::Status StopAt(const kvrpcpb::LockInfo& lock);

  StorageReader& reader_;
  const Ranges& ranges_;
  Options options_;
  size_t rows_max_;     // in the next batch
  int next_range_ = 0;  // the number of ranges that were opened
  std::optional<std::string> point_;
  std::unique_ptr<txn::MvccScanner> scanner_;
  std::unique_ptr<txn::ReverseScanner> reverse_scanner_;
  std::optional<txn::KeyRange> unchecked_;  // the current range, until all its locks are checked
  std::optional<kvrpcpb::LockInfo> lock_;
};

}  // namespace tinykv::sql
