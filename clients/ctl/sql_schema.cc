#include "clients/ctl/sql_schema.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include <nlohmann/json.hpp>

#include "common/base/key_codec.h"
#include "common/base/status.h"
#include "common/base/tuple.h"

namespace tinykv::ctl {
namespace {

constexpr uint32_t kPrimaryKeyFlag = 2;
// A column or an index is in this state while queries can use it.
constexpr int kPublicState = 5;

// TinySQL keeps its definitions as JSON in named maps. Returns the values in the map `name` whose
// fields begin with `kind`.
absl::StatusOr<std::vector<nlohmann::json>> ReadDefinitions(KeyAccess& keys, std::string_view name,
                                                            std::string_view kind) {
  std::string prefix = 'm' + EncodeBytes(name);
  PutOrdered64(&prefix, 'h');
  prefix += kind;  // The field is encoded, too, but this does not change its first eight bytes.
  TKV_ASSIGN_OR_RETURN(auto next,
                       keys.Scan(prefix, tuples::EndOfPrefix(prefix), /*page_pairs=*/256));
  std::vector<nlohmann::json> definitions;
  while (true) {
    TKV_ASSIGN_OR_RETURN(const std::vector<KeyValue> page, next());
    if (page.empty()) return definitions;
    for (const KeyValue& pair : page) definitions.push_back(nlohmann::json::parse(pair.value));
  }
}

// Returns the value of a column in rows that are older than the column.
sql::Value DefaultOf(const nlohmann::json& value, sql::Kind kind) {
  if (value.is_null() || value.is_structured()) return {};
  std::string text = value.is_string() ? value.get<std::string>() : value.dump();
  if (kind == sql::Kind::kText) return text;
  if (kind == sql::Kind::kReal) return std::strtod(text.c_str(), nullptr);
  return uint64_t{std::strtoull(text.c_str(), nullptr, 10)};  // A negative number has these bits.
}

void AddColumn(const nlohmann::json& column, bool key_is_handle, KeySet& keys) {
  const uint32_t flags = column.at("type").at("Flag");
  const auto type = sql::ParseType(column.at("type").at("Tp"), flags);
  if (!type.ok()) return;
  keys.column_names.push_back(column.at("name").at("O"));
  keys.columns.push_back({.id = column.at("id"),
                          .type = *type,
                          .is_handle = key_is_handle && (flags & kPrimaryKeyFlag) != 0,
                          .default_value = DefaultOf(column.at("origin_default"), type->kind)});
}

IndexSchema ParseIndex(const nlohmann::json& table, const nlohmann::json& index,
                       const KeySet& rows) {
  KeySet entries = {.prefix = sql::IndexPrefix(table.at("id"), index.at("id"))};
  for (const nlohmann::json& part : index.at("idx_cols")) {
    AddColumn(table.at("cols").at(part.at("offset").get<size_t>()), false, entries);
  }
  entries.column_names.emplace_back("(row)");
  entries.columns.push_back({.is_handle = true});
  for (const sql::ColumnInfo& column : rows.columns) {
    if (column.is_handle) entries.columns.back() = column;  // It may be unsigned.
  }
  return {.name = index.at("idx_name").at("O"),
          .is_unique = index.at("is_unique"),
          .is_ready = index.at("state") == kPublicState,
          .entries = std::move(entries)};
}

TableSchema ParseTable(const std::string& database, const nlohmann::json& table) {
  TableSchema schema = {.id = table.at("id"),
                        .name = Concat(database, '.', table.at("name").at("O").get<std::string>()),
                        .rows = {.prefix = sql::RowPrefix(table.at("id"))}};
  for (const nlohmann::json& column : table.at("cols")) {
    if (column.at("state") == kPublicState)
      AddColumn(column, table.at("pk_is_handle"), schema.rows);
  }
  for (const nlohmann::json& index : table.at("index_info")) {
    schema.indexes.push_back(ParseIndex(table, index, schema.rows));
  }
  return schema;
}

}  // namespace

absl::StatusOr<std::vector<TableSchema>> ReadSchema(KeyAccess& keys) {
  std::vector<TableSchema> schemas;
  try {
    TKV_ASSIGN_OR_RETURN(const auto databases, ReadDefinitions(keys, "DBs", "DB:"));
    for (const nlohmann::json& database : databases) {
      const std::string map = Concat("DB:", database.at("id").get<int64_t>());
      TKV_ASSIGN_OR_RETURN(const auto tables, ReadDefinitions(keys, map, "Table:"));
      for (const nlohmann::json& table : tables) {
        schemas.push_back(ParseTable(database.at("db_name").at("O"), table));
      }
    }
  } catch (const nlohmann::json::exception& error) {
    return DataLoss("the definition of a table is not in TinySQL's format: ", error.what());
  }
  std::sort(schemas.begin(), schemas.end(),
            [](const auto& a, const auto& b) { return a.name < b.name; });
  return schemas;
}

}  // namespace tinykv::ctl
