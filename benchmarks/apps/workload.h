// A Workload says what the clients do, and which data must result. It is the same for all systems.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "benchmarks/apps/system.h"
#include "common/base/random.h"

namespace tinykv::bench::apps {

// A value has numbers, each with a comma after it, and then letters up to the width of its row.
using Fields = std::vector<int64_t>;
Record MakeRecord(Key key, const Fields& fields, size_t width);
// Errors: kDataLoss unless the value has `count` numbers.
absl::StatusOr<Fields> FieldsOf(const Record& record, size_t count);
// Errors: the same, also if the key is missing.
absl::StatusOr<Fields> FieldsOf(const Values& values, Key key, size_t count);

// A Reader calls `visit` for each record from `start` on and before `end`, in order.
using Visit = std::function<absl::Status(const Record& record)>;
using Reader = std::function<absl::Status(Key start, Key end, const Visit& visit)>;

// Thread-safety: safe.
class Workload {
 public:
  virtual ~Workload() = default;

  virtual Records InitialRecords() const = 0;

  // Returns a transaction, or a scan that must find as many records as its limit says.
  virtual std::variant<Work, KeyRange> Next(Random& random) const = 0;

  // Checks the data after `commits` transactions. Errors: kDataLoss, naming the condition.
  virtual absl::Status Check(const Reader& read, uint64_t commits) const = 0;
};

inline constexpr uint32_t kScanRows = 1000;

// Returns transactions that each add 1 to a row of 100 bytes.
std::unique_ptr<Workload> RowUpdates(uint32_t rows);
// Returns writes of one such row each, without a read.
std::unique_ptr<Workload> RowPuts(uint32_t rows);
// Returns reads of one such row each.
std::unique_ptr<Workload> RowGets(uint32_t rows);
// Returns scans of the same rows. REQUIRES: rows >= kScanRows.
std::unique_ptr<Workload> RowScans(uint32_t rows);
// Returns scans for the first ten rows from the key 0x2200 << 48 on. The caller deletes many keys
// with these 16 bits, and writes ten rows with 0x2201.
std::unique_ptr<Workload> ScansPastDeletions();
// Returns reads of single rows (95 %) and the same updates (5 %). As in workload B of YCSB, both
// choose rows by a Zipf distribution, and the popular rows are scattered over the table.
std::unique_ptr<Workload> SkewedReads(uint32_t rows);
// Returns transactions that each insert 100 neighbouring rows at a random place.
std::unique_ptr<Workload> RowInserts();
// Returns a mix like the new orders and payments of TPC-C.
std::unique_ptr<Workload> Orders(uint32_t warehouses);
// Returns the same mix with keys that begin with their warehouse, and not with their table. The
// first 16 bits are 0x4000 plus its number, which counts from 1. The items come before all
// warehouses.
std::unique_ptr<Workload> OrdersByWarehouse(uint32_t warehouses);
// Returns transfers between two of eight accounts.
std::unique_ptr<Workload> AccountTransfers();
// Returns transactions that all add 1 to the same counter. Only TinyKV and PostgreSQL run them.
std::unique_ptr<Workload> CounterIncrements();

}  // namespace tinykv::bench::apps
