// ShopQuery is a query of the table orders (id, city, item, amount, price). The tasks of part 4e
// print it as SQL, and run it without a storage.
#pragma once

#include <cstdint>
#include <ostream>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "graders/sql/sql_format.h"
#include "stage4-txn/coprocessor/result.h"

namespace tinykv::grading {

// All expressions are SQL texts that shop_query.cc knows, such as "city" or "amount <= 1".
struct ShopQuery {
  struct Function {
    tipb::ExprType type = tipb::Count;
    std::string argument = {};
  };
  struct Order {
    std::string expression = {};
    bool is_descending = false;
  };

  std::vector<std::string> where = {};
  std::vector<Function> functions = {};
  std::vector<std::string> group_by = {};
  std::vector<Order> order_by = {};
  uint64_t limit = 0;  // counts only with order_by
  bool has_unsigned_amounts = false;
  bool division_by_zero_is_error = false;
};

std::ostream& operator<<(std::ostream& out, const ShopQuery& query);

// Returns the plan for the model.
tipb::DAGRequest PlanOf(const ShopQuery& query);

// Each row has the five columns of the table. Further columns are integers that no query shows.
using ShopRows = std::vector<std::vector<SqlValue>>;

// RowLayout says where the rows stand in their batch. With gaps, the batch has the row
// (0, "gap", "gap", 2^63 - 1, 0.0) before each of them, which sql::Rows leaves out.
enum class RowLayout { kDense, kGaps, kGapsBackwards };

// Runs the query with the student's code. `next_batch` returns the rows of one batch after the
// other, and no rows at the end.
absl::StatusOr<tipb::SelectResponse> RunQuery(
    const ShopQuery& query, absl::FunctionRef<ShopRows()> next_batch,
    RowLayout layout = RowLayout::kDense, size_t result_bytes_max = sql::ResultWriter::kBytesMax);

}  // namespace tinykv::grading
