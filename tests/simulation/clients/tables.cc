// One client writes all rows of a table in one transaction, and each value begins with the number
// of that write. So a reader can tell which write it sees, and whether it sees all of it.
#include <algorithm>
#include <chrono>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "common/client/txn/blocking.h"
#include "graders/task/values.h"
#include "tests/simulation/clients/shift.h"
#include "tests/simulation/operations.h"

namespace tinykv::simulation {
namespace {

// Stores ingest a transaction of this size as tables.
constexpr uint64_t kLoadBytes = 420 << 10;
// A transaction of up to this size may be one request.
constexpr uint64_t kBatchBytes = 2 << 20;

struct Table {
  std::string prefix;
  uint64_t rows = 0;
  uint64_t value_bytes = 0;
  uint64_t key_step = 0;  // The index of a table can shorten sparse keys.

  uint64_t writes = 0;        // the number of the last write that has begun
  uint64_t acknowledged = 0;  // and of the last one that is known to be committed
  std::set<uint64_t> failed = {};
  std::map<uint64_t, uint64_t> commits = {};  // the timestamps of the acknowledged writes
  uint64_t doomed_at = UINT64_MAX;            // The deletion begins after this timestamp.
  uint64_t deleted_at = UINT64_MAX;           // the commit of a transaction that has deleted it
  bool may_be_deleted = false;
  bool may_be_torn = false;  // The deletion of a range is atomic only within a region.
  bool is_deleted = false;

  std::string KeyOf(uint64_t row) const { return Concat(prefix, 1'000'000 + row * key_step); }
  std::string end() const { return prefix + '~'; }
};

// Returns what a write puts into a row. It cannot be compressed, so its size is that on the disk.
std::string ValueOf(const Table& table, uint64_t write, std::string_view key) {
  Random random(std::hash<std::string_view>()(key) + write);
  std::string value = Concat(write, ' ');
  while (value.size() < table.value_bytes) {
    const uint64_t word = random.Next();
    value.append(reinterpret_cast<const char*>(&word), sizeof(word));
  }
  value.resize(table.value_bytes);
  return value;
}

class Tables final : public Workload {
 public:
  explicit Tables(Shift& shift) : cluster_(shift.cluster()), prefix_(shift.prefix() + "table/") {
    shift.AddClient("writer", [this]() -> Shift::Step {
      const uint64_t batch_bytes = plan_.Has(Feature::kIngestion) ? kBatchBytes : 0;
      return [this, database = OpenDatabase(cluster_, {.batch_bytes = batch_bytes,
                                                       .isolation = IsolationLevel::kSnapshot})] {
        Change(*database);
      };
    });
    shift.AddClient("reader", [this]() -> Shift::Step {
      return [this, database = OpenDatabase(cluster_)] {
        Rest(cluster_, std::chrono::milliseconds(200));
        if (tables_.empty()) return;
        // A read may fail while there are faults.
        const Table& table =
            random_.OneIn(2) ? *written_ : tables_[random_.Uniform(tables_.size())];
        Read(*database, table, /*is_whole=*/random_.OneIn(12),
             random_.OneIn(3) ? AnyPast(table) : 0)
            .IgnoreError();
      };
    });
  }

  void Check() override {
    const std::shared_ptr<Database> database = OpenDatabase(cluster_);
    for (const Table& table : tables_) {
      Insist(cluster_, "read " + table.prefix,
             [&] { return Read(*database, table, true, /*past=*/0); });
    }
  }

 private:
  void Change(Database& database) {
    Rest(cluster_, std::chrono::milliseconds(plan_.Has(Feature::kFullDisk) ? 1500 : 3000));
    std::vector<Table*> living;
    uint64_t bytes = 0;
    for (Table& table : tables_) {
      if (table.may_be_deleted) continue;
      living.push_back(&table);
      if (table.acknowledged > 0) bytes += table.rows * (table.value_bytes + table.prefix.size());
    }
    if (living.empty() || (bytes < plan_.table_data_bytes && !random_.OneIn(4))) {
      return Write(database, AddTable());
    }
    Table& table = *living[random_.Uniform(living.size())];
    if (random_.OneIn(2)) return Write(database, table);
    // A range deletion does not stop a write whose outcome is still open.
    const bool is_settled = table.acknowledged == table.writes;
    const auto now = blocking::Read(database);
    if (!now.ok()) return;
    written_ = &table;
    table.doomed_at = now->timestamp();
    table.may_be_deleted = true;
    table.may_be_torn = plan_.Has(Feature::kRangeDeletion) && is_settled && random_.OneIn(2);
    table.is_deleted = (table.may_be_torn ? DeleteRange(cluster_, table.prefix, table.end())
                                          : DeleteRows(database, table))
                           .ok();
  }

  Table& AddTable() {
    Table table = {.prefix = Concat(prefix_, random_.Uniform(10), '-', tables_.size(), '/'),
                   .rows = grading::Draw(random_, {.low = 2, .high = 100, .usual = 100}),
                   .value_bytes = grading::Draw(
                       random_, {.low = 200, .high = 2000, .usual = 2000, .limits = {255}}),
                   .key_step = random_.OneIn(2) ? 1 : random_.Between(2, 1000)};
    if (plan_.Has(Feature::kLargeTxn) && random_.OneIn(3)) {
      table.rows = random_.Between(500, 1500);
      table.value_bytes = random_.Between(8, 40);
    } else if (plan_.Has(Feature::kIngestion) && random_.OneIn(3)) {
      table.rows = random_.Between(20, 100);
      table.value_bytes = kLoadBytes / table.rows;
    }
    return tables_.emplace_back(std::move(table));
  }

  void Write(Database& database, Table& table) {
    written_ = &table;
    const uint64_t number = ++table.writes;
    const Duration began = cluster_.Now();
    const uint64_t ingested = cluster_.ingested_tables();
    const auto commit = blocking::Run(database, [&](blocking::Transaction& txn) {
      for (uint64_t row = 0; row < table.rows; ++row) {
        txn.Put(table.KeyOf(row), ValueOf(table, number, table.KeyOf(row)));
      }
      return absl::OkStatus();
    });
    cluster_.Log(Concat("write ", number, " of ", table.prefix, " with ", table.rows, " rows of ",
                        table.value_bytes, " bytes: ", commit.status().ToString()));
    if (commit.ok()) {
      table.acknowledged = number;
      table.commits[number] = *commit;
      if (table.rows >= 500) cluster_.Note(Feature::kLargeTxn, began);
      const bool is_load = table.rows * table.value_bytes > kLoadBytes / 2;
      if (is_load && cluster_.ingested_tables() > ingested)
        cluster_.Note(Feature::kIngestion, began);
    } else if (!MayHaveCommitted(commit.status())) {
      table.failed.insert(number);
    }
  }

  absl::Status DeleteRows(Database& database, Table& table) {
    const auto commit = blocking::Run(database, [&](blocking::Transaction& txn) {
      for (uint64_t row = 0; row < table.rows; ++row) txn.Delete(table.KeyOf(row));
      return absl::OkStatus();
    });
    cluster_.Log(Concat("deletion of ", table.prefix, ": ", commit.status().ToString()));
    if (commit.ok()) table.deleted_at = *commit;
    return commit.status();
  }

  // Returns the safe point, or a timestamp at which the table had rows.
  uint64_t AnyPast(const Table& table) {
    if (table.commits.empty() || random_.OneIn(2)) return cluster_.safe_point();
    return std::next(table.commits.begin(), random_.Uniform(table.commits.size()))->second;
  }

  // Reads all rows, or a few at each end. `past` is a timestamp, or 0 for a new one.
  absl::Status Read(Database& database, const Table& table, bool is_whole, uint64_t past) {
    constexpr size_t kFewRows = 2;
    uint64_t acknowledged = past == 0 ? table.acknowledged : 0;
    for (const auto& [number, commit] : table.commits) {
      if (commit <= past) acknowledged = number;
    }
    const bool was_deleted = past == 0 ? table.is_deleted : table.deleted_at <= past;
    TKV_ASSIGN_OR_RETURN(
        const blocking::Snapshot snapshot,
        past == 0 ? blocking::Read(database) : blocking::Snapshot(database.ReadAt(past)));
    const size_t limit = is_whole ? Snapshot::kNoLimit : kFewRows;
    TKV_ASSIGN_OR_RETURN(auto rows, snapshot.Scan(table.prefix, table.end(), limit));
    if (!is_whole) {
      TKV_ASSIGN_OR_RETURN(auto last, snapshot.ScanReverse(table.prefix, table.end(), limit));
      rows.insert(rows.end(), last.rbegin(), last.rend());
    }
    const std::string what = Concat("a reader of ", table.prefix, " at ", snapshot.timestamp());
    const bool is_doomed = snapshot.timestamp() > table.doomed_at;
    if (rows.empty()) {
      if (acknowledged > 0 && !is_doomed) Found(what, " misses write ", acknowledged);
      return absl::OkStatus();
    }
    if (was_deleted) Found(what, " sees ", rows.front().key, " after its deletion");
    const uint64_t number = std::stoull(rows.front().value);
    if (number < acknowledged) Found(what, " sees write ", number, " after write ", acknowledged);
    if (number > table.writes || table.failed.contains(number)) {
      Found(what, " sees write ", number, ", which was not committed");
    }
    if (table.commits.contains(number) && table.commits.at(number) > snapshot.timestamp()) {
      Found(what, " sees write ", number, ", which was committed later");
    }
    const auto is_same = [&](const KeyValue& row) {
      return row.value == ValueOf(table, number, row.key);
    };
    const bool is_complete = rows.size() == (is_whole ? table.rows : 2 * kFewRows) &&
                             rows.front().key == table.KeyOf(0) &&
                             rows.back().key == table.KeyOf(table.rows - 1);
    if (!std::ranges::all_of(rows, is_same) ||
        (!is_complete && !(table.may_be_torn && is_doomed))) {
      Found(what, " does not see exactly the rows of write ", number);
    }
    return absl::OkStatus();
  }

  Cluster& cluster_;
  const Plan& plan_ = cluster_.plan();
  const std::string prefix_;
  Random random_ = cluster_.random().Fork();
  std::deque<Table> tables_;
  Table* written_ = nullptr;  // most recently; null without tables
};

}  // namespace

std::unique_ptr<Workload> StartTables(Shift& shift) { return std::make_unique<Tables>(shift); }

}  // namespace tinykv::simulation
