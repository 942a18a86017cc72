// ReadSchema() reads the definitions of tables that TinySQL has stored in a cluster.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "clients/ctl/key_access.h"
#include "stage4-txn/coprocessor/rows/row_format.h"

namespace tinykv::ctl {

// KeySet describes the keys of a table's rows, or of the entries of an index.
struct KeySet {
  std::string prefix = {};
  sql::ColumnInfos columns = {};
  std::vector<std::string> column_names = {};
};

struct IndexSchema {
  std::string name = {};
  bool is_unique = false;
  bool is_ready = false;  // false while the index is created or dropped
  KeySet entries = {};    // The last column is the handle of the row.
};

struct TableSchema {
  int64_t id = 0;
  std::string name = {};  // such as "shop.orders"
  KeySet rows = {};
  std::vector<IndexSchema> indexes = {};
};

// Returns all tables, sorted by name. Leaves out columns whose type TinySQL cannot store.
// Errors: those of `keys`; kDataLoss if a definition is malformed.
absl::StatusOr<std::vector<TableSchema>> ReadSchema(KeyAccess& keys);

}  // namespace tinykv::ctl
