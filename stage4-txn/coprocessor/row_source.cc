#include "stage4-txn/coprocessor/row_source.h"

#include <algorithm>
#include <utility>

#include "common/base/status.h"
#include "stage4-txn/txn/get.h"
#include "stage4-txn/txn/key_errors.h"

namespace tinykv::sql {
namespace {

// Returns whether `end` is the first key after all keys that begin with `start` and have the same
// length, or the first key after `start`.
bool IsPoint(const coprocessor::KeyRange& range) {
  std::string next = range.start();
  if (range.end() == next + '\0') return true;
  size_t last = next.size();
  while (last > 0 && next[last - 1] == '\xff') next[--last] = '\0';
  if (last == 0) return false;
  ++next[last - 1];
  return range.end() == next;
}

}  // namespace

RowSource::RowSource(StorageReader& reader, const Ranges& ranges, Options options)
    : reader_(reader),
      ranges_(ranges),
      options_(std::move(options)),
      rows_max_(std::min(options_.rows_first, Batch::kRowsMax)) {}

absl::StatusOr<Batch> RowSource::Next() {
  TKV_RETURN_IF_ERROR(CheckOpenRange());
  Batch batch = NewBatch(options_.columns);
  std::string last_key;
  while (batch.rows < rows_max_ && batch.text_bytes < Batch::kTextBytesMax) {
    if (point_) {
      TKV_RETURN_IF_ERROR(ReadPoint(*std::exchange(point_, std::nullopt), batch));
      continue;
    }
    std::optional<txn::Pair> pair;
    if (scanner_) {
      TKV_ASSIGN_OR_RETURN(pair, scanner_->Next());
    } else if (reverse_scanner_) {
      TKV_ASSIGN_OR_RETURN(pair, reverse_scanner_->Next());
    }
    if (pair) {
      TKV_RETURN_IF_ERROR(Add(pair->key, std::move(pair->value), batch));
      last_key = std::move(pair->key);
      continue;
    }
    TKV_RETURN_IF_ERROR(CheckOpenRange());
    TKV_ASSIGN_OR_RETURN(const bool has_range, OpenRange());
    if (!has_range) break;
  }
  // A query with a limit may need no further batch, so look only at the keys that were read. The
  // search in a whole table takes milliseconds after many commits.
  if (unchecked_) {
    TKV_RETURN_IF_ERROR(CheckLocks(options_.is_descending
                                       ? txn::KeyRange{last_key, unchecked_->end}
                                       : txn::KeyRange{unchecked_->start, last_key + '\0'}));
  }
  rows_max_ = std::min(2 * rows_max_, Batch::kRowsMax);
  return batch;
}

absl::StatusOr<bool> RowSource::OpenRange() {
  scanner_.reset();
  reverse_scanner_.reset();
  if (next_range_ == ranges_.size()) return false;
  const coprocessor::KeyRange& range =
      ranges_[options_.is_descending ? ranges_.size() - 1 - next_range_ : next_range_];
  ++next_range_;
  // The range may also contain all rows that begin with a part of a key.
  const bool can_be_row = options_.is_index || range.start().size() == kRowKeyBytes;
  if (options_.has_points && can_be_row && IsPoint(range)) {
    point_ = range.start();
    return true;
  }
  const txn::KeyRange keys = {.start = range.start(), .end = range.end()};
  if (!options_.ignores_locks) unchecked_ = keys;
  if (options_.is_descending) {
    reverse_scanner_ = std::make_unique<txn::ReverseScanner>(reader_, keys, options_.timestamp);
  } else {
    scanner_ = std::make_unique<txn::MvccScanner>(reader_, keys, options_.timestamp);
  }
  return true;
}

absl::Status RowSource::CheckOpenRange() {
  return unchecked_ ? CheckLocks(*std::exchange(unchecked_, std::nullopt)) : absl::OkStatus();
}

absl::Status RowSource::CheckLocks(const txn::KeyRange& keys) {
  TKV_ASSIGN_OR_RETURN(
      const auto locks,
      txn::MvccReader(reader_).GetLocks(keys, {.limit = 1}, [this](const txn::LockedKey& locked) {
        return txn::BlocksRead(locked, options_.timestamp);
      }));
  if (!locks.empty()) return StopAt(txn::LockedError(locks.front()).locked());
  return absl::OkStatus();
}

absl::Status RowSource::ReadPoint(const std::string& key, Batch& batch) {
  TKV_ASSIGN_OR_RETURN(kvrpcpb::GetResponse found,
                       txn::Get(txn::MvccReader(reader_), key, options_.timestamp));
  if (found.error().has_locked()) return StopAt(found.error().locked());
  return found.not_found() ? absl::OkStatus() : Add(key, std::move(*found.mutable_value()), batch);
}

absl::Status RowSource::Add(std::string_view key, std::string value, Batch& batch) const {
  return options_.is_index ? AddIndexEntry(options_.columns, key, value, batch)
                           : AddTableRow(options_.columns, key, std::move(value), batch);
}

absl::Status RowSource::StopAt(const kvrpcpb::LockInfo& lock) {
  lock_ = lock;
  return MakeStatus(absl::StatusCode::kAborted, "a key is locked");
}

}  // namespace tinykv::sql
