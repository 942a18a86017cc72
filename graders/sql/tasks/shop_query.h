// ShopQuery is a query of the table orders (id, city, item, amount, price). The tasks of part 4e
// print it as SQL, and run it without a storage.
#pragma once

#include <cstdint>
#include <optional>
#include <ostream>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "graders/sql/sql_table.h"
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
};

std::ostream& operator<<(std::ostream& out, const ShopQuery& query);

// Returns the table without rows.
SqlTable ShopTable();

tipb::DAGRequest PlanOf(const ShopQuery& query);

// Runs the query with the student's code. `next_batch` returns the rows of one batch after the
// other, and no rows at the end.
absl::StatusOr<tipb::SelectResponse> RunQuery(
    const ShopQuery& query, absl::FunctionRef<std::vector<SqlRow>()> next_batch,
    size_t result_bytes_max = sql::ResultWriter::kBytesMax);

}  // namespace tinykv::grading
