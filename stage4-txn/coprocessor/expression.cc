#include "stage4-txn/coprocessor/expression.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <string_view>
#include <utility>

#include "absl/strings/charconv.h"
#include "absl/strings/cord.h"
#include "common/base/key_codec.h"
#include "common/base/status.h"
#include "stage4-txn/coprocessor/functions.h"
#include "stage4-txn/coprocessor/rows/datum.h"
#include "stage4-txn/coprocessor/rows/row_format.h"

namespace tinykv::sql {
namespace {

constexpr char kEvaluationCode[] = "type.tinykv/mysql-code";

absl::StatusOr<Value> ParseConstant(const tipb::Expr& expr) {
  std::string_view input = expr.val();
  uint64_t bits = 0;
  const bool is_number = GetOrdered64(&input, &bits);
  switch (expr.tp()) {
    case tipb::Null:
      return Value();
    case tipb::String:
    case tipb::Bytes:
      return Value(expr.val());
    case tipb::Int64:
      if (is_number) return Value(FromOrderedInt(bits));
      break;
    case tipb::Uint64:
      if (is_number) return Value(bits);
      break;
    case tipb::Float32:
    case tipb::Float64:
      if (is_number) return Value(FromOrderedReal(bits));
      break;
    default:
      return InvalidArgument("the coprocessor does not support expressions of type ",
                             static_cast<int>(expr.tp()));
  }
  return InvalidArgument("a number in an expression has ", expr.val().size(), " bytes, not 8");
}

ColumnType TypeOf(const Value& value) {
  if (std::holds_alternative<uint64_t>(value)) return {.kind = Kind::kInt, .is_unsigned = true};
  if (std::holds_alternative<double>(value)) return {.kind = Kind::kReal};
  if (std::holds_alternative<std::string>(value)) return {.kind = Kind::kText};
  return {.kind = Kind::kInt};
}

// Returns a column with the same value in each row. It refers to the text in `value`.
Column Repeat(const Value& value, size_t rows) {
  Column column{.type = TypeOf(value)};
  column.is_null.assign(rows, std::holds_alternative<std::monostate>(value) ? 1 : 0);
  if (const auto* text = std::get_if<std::string>(&value)) {
    column.texts.assign(rows, *text);
  } else if (const auto* real = std::get_if<double>(&value)) {
    column.reals.assign(rows, *real);
  } else if (const auto* bits = std::get_if<uint64_t>(&value)) {
    column.ints.assign(rows, static_cast<int64_t>(*bits));
  } else {
    const auto* number = std::get_if<int64_t>(&value);
    column.ints.assign(rows, number == nullptr ? 0 : *number);
  }
  return column;
}

// Returns some rows of a column.
Column Pick(const Column& column, const Rows& rows) {
  Column picked{.type = column.type};
  picked.Resize(rows.size());
  for (size_t i = 0; i < rows.size(); ++i) picked.Set(i, column, rows[i]);
  return picked;
}

Column Convert(const Column& column, ColumnType type) {
  Column converted{.type = type};
  converted.Resize(column.size());
  converted.is_null = column.is_null;
  for (size_t i = 0; i < column.size(); ++i) {
    if (column.is_null[i] != 0) continue;
    if (type.kind == Kind::kReal) {
      const int64_t number = column.ints[i];
      converted.reals[i] = column.type.is_unsigned
                               ? static_cast<double>(static_cast<uint64_t>(number))
                               : static_cast<double>(number);
    } else {
      const double limit = std::ldexp(1, 63);  // is not in the range of int64_t any more
      const double real = std::clamp(column.reals[i], -limit, std::nextafter(limit, 0));
      converted.ints[i] = std::llround(real);
    }
  }
  return converted;
}

}  // namespace

absl::Status EvaluationError(int code, std::string_view message) {
  absl::Status status = MakeStatus(absl::StatusCode::kOutOfRange, message);
  status.SetPayload(kEvaluationCode, absl::Cord(std::to_string(code)));
  return status;
}

int EvaluationCodeOf(const absl::Status& status) {
  const auto payload = status.GetPayload(kEvaluationCode);
  if (!payload) return 0;
  const std::string text(*payload);
  int code = 0;
  std::from_chars(text.data(), text.data() + text.size(), code);
  return code;
}

bool IsTrue(const Column& column, size_t row) {
  if (column.is_null[row] != 0) return false;
  if (column.type.kind == Kind::kInt) return column.ints[row] != 0;
  const double real =
      column.type.kind == Kind::kReal ? column.reals[row] : RealOf(column.texts[row]);
  return std::round(real) != 0;
}

double RealOf(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(" \t\n\v\f\r"), text.size()));
  const bool is_negative = text.starts_with('-');
  if (is_negative || text.starts_with('+')) text.remove_prefix(1);
  // MySQL does not know the numbers "inf" and "nan", but the next function does.
  if (text.find_first_of(".0123456789") != 0) return 0;
  double real = 0;
  absl::from_chars(text.data(), text.data() + text.size(), real);  // the limit if it is too large
  return is_negative ? -real : real;
}

// Protobuf refuses messages with more than 100 levels, so the recursion has an end.
absl::StatusOr<Expression> Expression::Parse(const tipb::Expr& expr,
                                             const std::vector<ColumnType>& columns) {
  Expression result;
  if (expr.tp() == tipb::ColumnRef) {
    std::string_view input = expr.val();
    uint64_t bits = 0;
    if (!GetOrdered64(&input, &bits) || OrderedInt(0) > bits ||
        bits - OrderedInt(0) >= columns.size()) {
      return InvalidArgument("an expression refers to a column that does not exist");
    }
    const size_t number = bits - OrderedInt(0);
    result.type_ = columns[number];
    result.content_ = number;
    return result;
  }
  if (expr.tp() != tipb::ScalarFunc) {
    TKV_ASSIGN_OR_RETURN(Value constant, ParseConstant(expr));
    result.type_ = TypeOf(constant);
    result.content_ = std::move(constant);
    return result;
  }
  const Function* function = FindFunction(expr.sig());
  if (function == nullptr) {
    return InvalidArgument("the coprocessor does not support the function ",
                           tipb::ScalarFuncSig_Name(expr.sig()), " (", static_cast<int>(expr.sig()),
                           ")");
  }
  const auto count = static_cast<size_t>(expr.children_size());
  if (count < function->count_min || count > function->count_max) {
    return InvalidArgument("the function ", tipb::ScalarFuncSig_Name(expr.sig()), " has ", count,
                           " arguments");
  }
  constexpr uint32_t kUnsignedFlag = 32;
  Call call = {.function = function,
               .type = {.kind = function->result,
                        .is_unsigned = function->result == Kind::kInt &&
                                       (expr.field_type().flag() & kUnsignedFlag) != 0}};
  for (const tipb::Expr& child : expr.children()) {
    TKV_ASSIGN_OR_RETURN(Expression argument, Parse(child, columns));
    const auto& kind = call.arguments.empty() ? function->first : function->others;
    if (kind) TKV_RETURN_IF_ERROR(argument.ConvertTo(*kind));
    call.arguments.push_back(std::move(argument));
  }
  result.type_ = call.type;
  result.content_ = std::move(call);
  return result;
}

absl::Status Expression::ConvertTo(Kind kind) {
  if (type_.kind == kind) return absl::OkStatus();
  const auto* constant = std::get_if<Value>(&content_);
  const bool is_null = constant != nullptr && std::holds_alternative<std::monostate>(*constant);
  if (!is_null && (type_.kind == Kind::kText || kind == Kind::kText)) {
    return InvalidArgument("an expression compares or combines a number with a text; this needs a ",
                           "cast, which the coprocessor does not support");
  }
  type_ = {.kind = kind};
  return absl::OkStatus();
}

absl::StatusOr<Column> Expression::Evaluate(const Batch& batch, const Rows& rows,
                                            Evaluation& evaluation) const {
  TKV_ASSIGN_OR_RETURN(Column column, Compute(batch, rows, evaluation));
  if (column.type.kind == type_.kind) return column;
  return Convert(column, type_);
}

absl::StatusOr<Column> Expression::Compute(const Batch& batch, const Rows& rows,
                                           Evaluation& evaluation) const {
  if (const auto* constant = std::get_if<Value>(&content_)) return Repeat(*constant, rows.size());
  if (const auto* number = std::get_if<size_t>(&content_)) {
    return Pick(batch.columns[*number], rows);
  }
  const Call& call = std::get<Call>(content_);
  return call.function->call(Arguments(call.arguments, batch, rows, evaluation), call.type);
}

absl::Status AddToSum(const Column& column, size_t row, Value& sum) {
  if (column.type.kind != Kind::kInt) {
    const double real =
        column.type.kind == Kind::kReal ? column.reals[row] : RealOf(column.texts[row]);
    const auto* old = std::get_if<double>(&sum);
    sum = (old == nullptr ? 0 : *old) + real;
    return absl::OkStatus();
  }
  const int64_t number = column.ints[row];
  const auto* old = std::get_if<int64_t>(&sum);
  int64_t total = 0;
  const bool is_too_large = column.type.is_unsigned && number < 0;
  if (is_too_large || __builtin_add_overflow(old == nullptr ? 0 : *old, number, &total)) {
    return EvaluationError(kOutOfRangeCode, "BIGINT value is out of range in a sum");
  }
  sum = total;
  return absl::OkStatus();
}

}  // namespace tinykv::sql
