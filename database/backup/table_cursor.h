// TableCursor reads a table from its beginning.
//
// Thread-safety: none.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "common/base/status.h"
#include "lsm/format/internal_key.h"
#include "lsm/table/table.h"

namespace tinykv::ctl::backup {

struct TableCursor {
  static TableCursor Of(std::shared_ptr<lsm::Table> table) {
    TableCursor cursor = {.table = std::move(table)};
    cursor.entries = cursor.table->NewIterator(/*fill_cache=*/false);
    cursor.entries->SeekToFirst();
    return cursor;
  }
  // `name` is for messages. Errors: those of lsm::Table::Open().
  static absl::StatusOr<TableCursor> Open(std::unique_ptr<RandomAccessFile> file,
                                          const std::string& name) {
    TKV_ASSIGN_OR_RETURN(auto table, lsm::Table::Open(std::move(file), name, 0, /*cache=*/nullptr));
    return Of(std::move(table));
  }

  // Returns the key of the current entry, or nullopt at the end.
  absl::StatusOr<std::optional<std::string_view>> Key() const {
    if (entries == nullptr) return std::nullopt;
    if (!entries->Valid()) {
      TKV_RETURN_IF_ERROR(entries->status());
      return std::nullopt;
    }
    lsm::ParsedInternalKey key;
    if (!lsm::ParseInternalKey(entries->key(), &key)) return DataLoss("a key is malformed");
    return key.user_key;
  }

  std::shared_ptr<lsm::Table> table = nullptr;
  std::unique_ptr<lsm::Iterator> entries = nullptr;  // null if there is no table
};

}  // namespace tinykv::ctl::backup
