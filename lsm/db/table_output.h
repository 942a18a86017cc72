// TableOutput writes sorted entries to one or more new table files.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lsm/db/context.h"
#include "lsm/table/table_builder.h"
#include "lsm/version/table_file.h"

namespace tinykv::lsm {

class TableOutput {
 public:
  // The output starts a new table when the current one reaches `table_bytes_max`, but never between
  // two versions of one user key, because the levels require that a key is in only one table.
  // `context` must outlive the output.
  TableOutput(Context& context, ColumnFamilyId column_family, uint64_t table_bytes_max);
  // Removes the files, unless Finish() returned OK.
  ~TableOutput();

  TableOutput(const TableOutput&) = delete;
  TableOutput& operator=(const TableOutput&) = delete;

  // Sets the range tombstones to write. They are split at the boundaries between tables, and each
  // table gets its part. Their order must be as for TableBuilder::AddTombstone(), and their keys
  // must outlive the output.
  // REQUIRES: Add() was not called yet.
  void SetTombstones(std::vector<RangeTombstone> tombstones) {
    tombstones_ = std::move(tombstones);
  }

  // Appends one entry.
  // REQUIRES: internal keys are in order.
  // Errors: those of the file system. Afterwards, the output may only be destroyed.
  absl::Status Add(const ParsedInternalKey& key, std::string_view value);

  // Ends the current table, so that no table has keys both before `user_key` and from it on.
  // REQUIRES: all earlier entries are before `user_key`, and no later one is.
  // Errors: same as Add().
  absl::Status CutBefore(std::string_view user_key);

  // Returns the open tables, or none if nothing was added. Their contents are durable. Their names
  // become durable with the next sync of the folder.
  // Errors: same as Add().
  absl::StatusOr<TableList> Finish();

  size_t tables() const { return tables_.size(); }
  uint64_t bytes() const { return bytes_; }

 private:
  absl::Status StartTable();
  // Finishes the current table. `end` is the first key of the next table, or empty if there is
  // none.
  absl::Status FinishTable(std::string_view end);
  void AddTombstonesBefore(std::string_view end);

  Context& context_;
  const Options options_;
  const uint64_t table_bytes_max_;
  const bool versioned_;
  FileNumber number_ = 0;  // of the current table
  std::unique_ptr<WritableFile> file_;
  std::unique_ptr<TableBuilder> builder_;  // null between tables
  std::string last_key_;                   // internal key of the last entry
  std::vector<RangeTombstone> tombstones_;
  size_t next_tombstone_ = 0;        // first tombstone that is not completely written
  std::deque<std::string> borders_;  // keys at which tombstones were split
  TableList tables_;
  uint64_t bytes_ = 0;
  bool finished_ = false;
};

}  // namespace tinykv::lsm
