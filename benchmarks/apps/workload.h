// A Workload says what the clients do, and which data must result. It is the same for all systems.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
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

// These functions return workloads by their names.
using Workloads = std::map<std::string, std::unique_ptr<Workload>>;
Workloads RowWorkloads(uint32_t rows);  // REQUIRES: rows >= kScanRows.
Workloads OrderWorkloads(uint32_t warehouses);
Workloads HotRowWorkloads();

}  // namespace tinykv::bench::apps
