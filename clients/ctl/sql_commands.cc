// The command in this file shows the tables of a SQL server. The SQL server need not run.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "clients/ctl/cluster_view.h"
#include "clients/ctl/commands.h"
#include "clients/ctl/sql_schema.h"
#include "clients/ctl/table.h"
#include "common/base/status.h"
#include "common/base/tuple.h"

namespace tinykv::ctl {
namespace {

using nlohmann::ordered_json;

constexpr size_t kCellColumnsMax = 40;
constexpr uint32_t kRowsPerPage = 1000;

ordered_json CellJson(const sql::Value& value) {
  if (const auto* number = std::get_if<int64_t>(&value)) return *number;
  if (const auto* number = std::get_if<uint64_t>(&value)) return *number;
  if (const auto* real = std::get_if<double>(&value)) return *real;
  if (const auto* text = std::get_if<std::string>(&value)) return Escape(*text);
  return nullptr;
}

std::string CellText(const sql::Value& value) {
  if (const auto* text = std::get_if<std::string>(&value)) return ShortText(*text, kCellColumnsMax);
  return std::holds_alternative<std::monostate>(value) ? "NULL" : CellJson(value).dump();
}

void PrintTables(Session& session, const std::vector<TableSchema>& tables) {
  std::vector<TableRow> lines = {{"table", "id", "columns", "indexes"}};
  for (const TableSchema& table : tables) {
    const size_t columns = table.rows.columns.size(), indexes = table.indexes.size();
    lines.push_back({table.name, Concat(table.id), Concat(columns), Concat(indexes)});
    if (!session.json) continue;
    session.PrintJson(
        {{"table", table.name}, {"id", table.id}, {"columns", columns}, {"indexes", indexes}});
  }
  if (!session.json) session.out << (tables.empty() ? "no tables\n" : TableText(lines));
}

void PrintIndexes(Session& session, const TableSchema& table) {
  std::vector<TableRow> lines = {{"index", "columns", "unique", "state"}};
  for (const IndexSchema& index : table.indexes) {
    std::vector<std::string> columns = index.entries.column_names;
    columns.pop_back();
    lines.push_back({index.name, absl::StrJoin(columns, ", "), index.is_unique ? "yes" : "no",
                     index.is_ready ? "ready" : "being created or dropped"});
    if (!session.json) continue;
    session.PrintJson({{"index", index.name},
                       {"columns", columns},
                       {"unique", index.is_unique},
                       {"ready", index.is_ready}});
  }
  if (!session.json) session.out << (lines.size() > 1 ? TableText(lines) : "no indexes\n") << '\n';
}

// Returns the parts of the table that may have keys in the region.
std::vector<std::string> PartsIn(const metapb::Region& region, const TableSchema& table) {
  const auto overlaps = [&region](const KeySet& keys) {
    return region.start_key() < tuples::EndOfPrefix(keys.prefix) &&
           (region.end_key().empty() || region.end_key() > keys.prefix);
  };
  std::vector<std::string> parts;
  for (const IndexSchema& index : table.indexes) {
    if (overlaps(index.entries)) parts.push_back("index " + index.name);
  }
  if (overlaps(table.rows)) parts.emplace_back("rows");
  return parts;
}

absl::Status PrintTableRegions(Session& session, const TableSchema& table) {
  TKV_ASSIGN_OR_RETURN(ClusterStatus cluster, ReadRegions(session));
  std::sort(cluster.regions.begin(), cluster.regions.end(), [](const auto& a, const auto& b) {
    return a.region.start_key() < b.region.start_key();
  });
  std::vector<TableRow> lines = {{"region", "leader", "stores", "contains"}};
  for (const RegionLeader& led : cluster.regions) {
    const std::vector<std::string> parts = PartsIn(led.region, table);
    if (parts.empty()) continue;
    std::vector<uint64_t> stores;
    for (const metapb::Peer& peer : led.region.peers()) stores.push_back(peer.store_id());
    lines.push_back({Concat(led.region_id), led.store_id == 0 ? "none" : Concat(led.store_id),
                     absl::StrJoin(stores, " "), absl::StrJoin(parts, ", ")});
    if (!session.json) continue;
    session.PrintJson({{"region", led.region_id},
                       {"leader", led.store_id},
                       {"stores", stores},
                       {"contains", parts}});
  }
  if (!session.json) session.out << TableText(lines) << '\n';
  return absl::OkStatus();
}

absl::Status PrintRowPage(Session& session, const KeySet& set, bool is_index,
                          const std::vector<KeyValue>& page) {
  std::vector<TableRow> lines = {set.column_names};
  for (const auto& [key, value] : page) {
    sql::Batch row = sql::NewBatch(set.columns);
    TKV_RETURN_IF_ERROR(is_index ? sql::AddIndexEntry(set.columns, key, value, row)
                                 : sql::AddTableRow(set.columns, key, value, row));
    TableRow& line = lines.emplace_back();
    ordered_json values = ordered_json::object();
    for (size_t i = 0; i < row.columns.size(); ++i) {
      const sql::Value cell = row.columns[i].ValueAt(0);
      line.push_back(CellText(cell));
      values[set.column_names[i]] = CellJson(cell);
    }
    if (session.json) session.PrintJson({{"key", Escape(key)}, {"values", values}});
  }
  if (!session.json) session.out << TableText(lines);
  return absl::OkStatus();
}

absl::Status PrintRows(Session& session, KeyAccess& keys, const KeySet& set,
                       const Arguments& arguments) {
  TKV_ASSIGN_OR_RETURN(auto next,
                       keys.Scan(set.prefix, tuples::EndOfPrefix(set.prefix), kRowsPerPage));
  const uint64_t limit = session.LimitOf(arguments.limit);
  uint64_t count = 0;
  bool has_more = false;
  while (!has_more && session.out) {
    TKV_ASSIGN_OR_RETURN(std::vector<KeyValue> page, next());
    has_more = count + page.size() > limit;
    if (has_more) page.resize(limit - count);
    if (page.empty()) break;
    session.deadline.BeginJob();
    count += page.size();
    TKV_RETURN_IF_ERROR(PrintRowPage(session, set, !arguments.index.empty(), page));
  }
  if (!session.json) {
    session.out << Counted(count, "row") << (has_more ? "; --limit 0 shows the rest\n" : "\n");
  }
  return absl::OkStatus();
}

// Returns the table or index with this name, or null. Names in SQL ignore the case.
template <typename Schema>
const Schema* FindNamed(const std::vector<Schema>& all, const std::string& name) {
  for (const Schema& one : all) {
    if (absl::EqualsIgnoreCase(one.name, name)) return &one;
  }
  return nullptr;
}

}  // namespace

absl::Status RunTable(Session& session, const Arguments& arguments) {
  TKV_ASSIGN_OR_RETURN(const auto keys, OpenKeys(session, arguments));
  TKV_ASSIGN_OR_RETURN(const std::vector<TableSchema> tables, ReadSchema(*keys));
  if (arguments.table.empty()) {
    PrintTables(session, tables);
    return absl::OkStatus();
  }
  const TableSchema* table = FindNamed(tables, arguments.table);
  if (table == nullptr) {
    return NotFound("there is no table ", arguments.table,
                    "; write DATABASE.TABLE, or no name to list all tables");
  }
  const IndexSchema* index = FindNamed(table->indexes, arguments.index);
  if (index != nullptr) return PrintRows(session, *keys, index->entries, arguments);
  if (!arguments.index.empty()) {
    return NotFound(table->name, " has no index ", arguments.index,
                    "; leave out --index to list its indexes");
  }
  PrintIndexes(session, *table);
  TKV_RETURN_IF_ERROR(PrintTableRegions(session, *table));
  return PrintRows(session, *keys, table->rows, arguments);
}

}  // namespace tinykv::ctl
