// These functions create expressions as TinySQL does.
#pragma once

#include <cstddef>
#include <vector>

#include "common/base/random.h"
#include "graders/sql/sql_format.h"

namespace tinykv::grading {

tipb::Expr ConstantOf(const SqlValue& value);
tipb::Expr ColumnAt(size_t number);
tipb::Expr CallOf(tipb::ScalarFuncSig signature, std::vector<tipb::Expr> arguments);

// Returns a random expression with up to `depth` nested functions. `columns` are those of the scan.
tipb::Expr RandomExpression(const std::vector<tipb::ColumnInfo>& columns, SqlKind kind, int depth,
                            Random& random);

SqlKind RandomKind(Random& random);

}  // namespace tinykv::grading
