// Executors process the rows of a scan, batch by batch: a filter, and then at most one executor
// that produces the result.
//
// Thread-safety: none.
#pragma once

#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "proto/tipb.pb.h"
#include "stage4-txn/coprocessor/expression.h"
#include "stage4-txn/coprocessor/result.h"

namespace tinykv::sql {

// Removes from `rows` those for which a condition is not true. Errors: those of the conditions.
absl::Status Filter(const std::vector<Expression>& conditions, const Batch& batch,
                    Evaluation& evaluation, Rows& rows);

// Producer turns the rows into the result.
class Producer {
 public:
  // The groups of an aggregation, or the rows of a TopN, may need at most this much memory.
  static constexpr size_t kBytesMax = 64 << 20;

  virtual ~Producer() = default;

  // The number of columns of the result.
  virtual size_t width() const = 0;
  // Processes some rows of a batch. Errors: those of expressions; kResourceExhausted.
  virtual absl::Status Add(const Batch& batch, const Rows& rows, Evaluation& evaluation) = 0;
  // Returns whether more rows would change nothing.
  virtual bool is_done() const { return false; }
  // Writes what is not written yet.
  virtual absl::Status Finish() { return absl::OkStatus(); }
};

// These functions create producers that write to `result`, which must outlive them. `columns` are
// the types of the columns of the scan. Errors: those of Expression::Parse().

// Writes the first `limit` rows.
std::unique_ptr<Producer> MakeLimit(uint64_t limit, size_t columns, ResultWriter& result);
absl::StatusOr<std::unique_ptr<Producer>> MakeTopN(const tipb::TopN& plan,
                                                   const std::vector<ColumnType>& columns,
                                                   ResultWriter& result);
absl::StatusOr<std::unique_ptr<Producer>> MakeAggregation(const tipb::Aggregation& plan,
                                                          const std::vector<ColumnType>& columns,
                                                          ResultWriter& result);

}  // namespace tinykv::sql
