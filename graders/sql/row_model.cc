#include "graders/sql/row_model.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstdlib>
#include <limits>
#include <set>
#include <string_view>

#include "absl/numeric/int128.h"

namespace tinykv::grading {
namespace {

constexpr char kDigits[] = "0123456789";

uint64_t NumberIn(std::string_view bytes) {
  uint64_t number = 0;
  for (const char byte : bytes) number = number << 8 | static_cast<uint8_t>(byte);
  return number;
}

constexpr uint64_t kSignOfKeys = uint64_t{1} << 63;

SqlValue Constant(const tipb::Expr& expr) {
  const uint64_t bits = NumberIn(expr.val());
  switch (expr.tp()) {
    case tipb::Int64:
      return static_cast<int64_t>(bits - kSignOfKeys);
    case tipb::Uint64:
      return bits;
    case tipb::Float64:
      return std::bit_cast<double>(bits >= kSignOfKeys ? bits - kSignOfKeys : ~bits);
    case tipb::String:
      return expr.val();
    default:
      return {};
  }
}

absl::int128 Exact(const SqlValue& value) {
  const auto* number = std::get_if<uint64_t>(&value);
  return number != nullptr ? absl::int128(*number) : absl::int128(std::get<int64_t>(value));
}

// Returns a negative number, 0 or a positive number. REQUIRES: neither value is NULL.
int Order(const SqlValue& a, const SqlValue& b) {
  if (const auto* text = std::get_if<std::string>(&a)) {
    return text->compare(std::get<std::string>(b));
  }
  if (const auto* real = std::get_if<double>(&a)) {
    const double other = std::get<double>(b);
    return *real < other ? -1 : static_cast<int>(*real > other);
  }
  return Exact(a) < Exact(b) ? -1 : static_cast<int>(Exact(a) > Exact(b));
}

SqlValue Fail(int code, RowModel& row) {
  if (row.error == 0) row.error = code;
  return {};
}

SqlValue IntArithmetic(char operation, const SqlValue& a, const SqlValue& b, RowModel& row) {
  const bool is_unsigned =
      std::holds_alternative<uint64_t>(a) || std::holds_alternative<uint64_t>(b);
  const absl::int128 x = Exact(a);
  const absl::int128 y = Exact(b);
  const absl::int128 low = is_unsigned ? 0 : std::numeric_limits<int64_t>::min();
  const absl::int128 high = is_unsigned ? absl::int128(std::numeric_limits<uint64_t>::max())
                                        : std::numeric_limits<int64_t>::max();
  // A product may not even fit into 128 bits.
  if (operation == '*' && x != 0 && std::abs(RealOf(a) * RealOf(b)) > 1e30) {
    return Fail(kOutOfRange, row);
  }
  const absl::int128 result = operation == '+' ? x + y : operation == '-' ? x - y : x * y;
  if (result < low || result > high) return Fail(kOutOfRange, row);
  if (is_unsigned) return static_cast<uint64_t>(result);
  return static_cast<int64_t>(result);
}

SqlValue RealArithmetic(char operation, double a, double b, RowModel& row) {
  if (operation == '/' && b == 0) {
    ++row.divisions_by_zero;
    return row.division_by_zero_is_error ? Fail(kDivisionByZero, row) : SqlValue();
  }
  const double result = operation == '+'   ? a + b
                        : operation == '-' ? a - b
                        : operation == '*' ? a * b
                                           : a / b;
  return std::isfinite(result) ? SqlValue(result) : Fail(kOutOfRange, row);
}

// Returns the operation of a function, or 0. Comparisons are L (<), l (<=), G (>), g (>=), = and !.
char OperationOf(tipb::ScalarFuncSig signature) {
  const int number = signature;
  if (number >= tipb::LTInt && number <= tipb::NEString) return "LlGg=!"[(number - 100) / 10];
  switch (number) {
    case tipb::PlusInt:
    case tipb::PlusReal:
      return '+';
    case tipb::MinusInt:
    case tipb::MinusReal:
      return '-';
    case tipb::MultiplyInt:
    case tipb::MultiplyIntUnsigned:
    case tipb::MultiplyReal:
      return '*';
    case tipb::DivideReal:
      return '/';
    default:
      return 0;
  }
}

SqlValue Compare(char operation, int order) {
  const bool result = operation == 'L'   ? order < 0
                      : operation == 'l' ? order <= 0
                      : operation == 'G' ? order > 0
                      : operation == 'g' ? order >= 0
                      : operation == '=' ? order == 0
                                         : order != 0;
  return int64_t{result};
}

// Returns an argument. A function for reals converts integers.
SqlValue Argument(const tipb::Expr& call, int number, RowModel& row) {
  static const auto& for_reals = *new std::set<int>{
      tipb::LTReal,       tipb::LEReal,   tipb::GTReal,     tipb::GEReal,      tipb::EQReal,
      tipb::NEReal,       tipb::PlusReal, tipb::MinusReal,  tipb::DivideReal,  tipb::InReal,
      tipb::MultiplyReal, tipb::IfReal,   tipb::IfNullReal, tipb::UnaryNotReal};
  SqlValue value = Evaluate(call.children(number), row);
  if (IsNull(value) || !for_reals.contains(call.sig())) return value;
  return RealOf(value);
}

SqlValue Binary(const tipb::Expr& expr, char operation, RowModel& row) {
  const SqlValue a = Argument(expr, 0, row);
  const SqlValue b = Argument(expr, 1, row);
  if (IsNull(a) || IsNull(b)) return {};
  if (std::string_view("LlGg=!").find(operation) != std::string_view::npos) {
    return Compare(operation, Order(a, b));
  }
  return std::holds_alternative<double>(a)
             ? RealArithmetic(operation, std::get<double>(a), std::get<double>(b), row)
             : IntArithmetic(operation, a, b, row);
}

SqlValue Logical(const tipb::Expr& expr, RowModel& row) {
  const bool is_and = expr.sig() == tipb::LogicalAnd;
  const SqlValue a = Evaluate(expr.children(0), row);
  if (!IsNull(a) && IsTrue(a) != is_and) return int64_t{!is_and};
  const SqlValue b = Evaluate(expr.children(1), row);
  if (!IsNull(b) && IsTrue(b) != is_and) return int64_t{!is_and};
  return IsNull(a) || IsNull(b) ? SqlValue() : SqlValue(int64_t{is_and});
}

SqlValue In(const tipb::Expr& expr, RowModel& row) {
  const SqlValue value = Argument(expr, 0, row);
  if (IsNull(value)) return {};
  bool has_null = false;
  for (int i = 1; i < expr.children_size(); ++i) {
    const SqlValue item = Argument(expr, i, row);
    if (IsNull(item)) {
      has_null = true;
    } else if (Order(value, item) == 0) {
      return int64_t{1};
    }
  }
  return has_null ? SqlValue() : SqlValue(int64_t{0});
}

// Gives a number the type of the function's result.
SqlValue WithSignOf(const tipb::Expr& expr, SqlValue value) {
  const bool is_unsigned = (expr.field_type().flag() & 32) != 0;
  if (const auto* number = std::get_if<int64_t>(&value); number != nullptr && is_unsigned) {
    return static_cast<uint64_t>(*number);
  }
  if (const auto* number = std::get_if<uint64_t>(&value); number != nullptr && !is_unsigned) {
    return static_cast<int64_t>(*number);
  }
  return value;
}

}  // namespace

double RealOf(const SqlValue& value) {
  if (const auto* number = std::get_if<int64_t>(&value)) return static_cast<double>(*number);
  if (const auto* number = std::get_if<uint64_t>(&value)) return static_cast<double>(*number);
  if (const auto* real = std::get_if<double>(&value)) return *real;
  const std::string& text = std::get<std::string>(value);
  const size_t begin = std::min(text.find_first_not_of(" \t\n\v\f\r"), text.size());
  size_t end = begin;
  if (end < text.size() && (text[end] == '+' || text[end] == '-')) ++end;
  end = std::min(text.find_first_not_of(kDigits, end), text.size());
  if (end < text.size() && text[end] == '.') {
    end = std::min(text.find_first_not_of(kDigits, end + 1), text.size());
  }
  const size_t sign = end + 1;
  if (end < text.size() && (text[end] == 'e' || text[end] == 'E')) {
    const size_t digits = sign + (sign < text.size() && (text[sign] == '+' || text[sign] == '-'));
    const size_t after = std::min(text.find_first_not_of(kDigits, digits), text.size());
    if (after > digits) end = after;
  }
  const double limit = std::numeric_limits<double>::max();
  return std::clamp(std::strtod(text.substr(begin, end - begin).c_str(), nullptr), -limit, limit);
}

bool IsTrue(const SqlValue& value) {
  if (IsNull(value)) return false;
  const bool is_int =
      std::holds_alternative<int64_t>(value) || std::holds_alternative<uint64_t>(value);
  return is_int ? Exact(value) != 0 : std::abs(RealOf(value)) >= 0.5;
}

SqlValue Evaluate(const tipb::Expr& expr, RowModel& row) {
  if (expr.tp() == tipb::ColumnRef) return row.values[NumberIn(expr.val()) - kSignOfKeys];
  if (expr.tp() != tipb::ScalarFunc) return Constant(expr);
  if (const char operation = OperationOf(expr.sig())) return Binary(expr, operation, row);
  if (expr.sig() == tipb::LogicalAnd || expr.sig() == tipb::LogicalOr) return Logical(expr, row);
  if (expr.sig() >= tipb::InInt && expr.sig() <= tipb::InString) return In(expr, row);
  const SqlValue first = Argument(expr, 0, row);
  switch (expr.sig()) {
    case tipb::IfInt:
    case tipb::IfReal:
    case tipb::IfString:
      return WithSignOf(expr, Argument(expr, IsTrue(first) ? 1 : 2, row));
    case tipb::IfNullInt:
    case tipb::IfNullReal:
    case tipb::IfNullString:
      return WithSignOf(expr, IsNull(first) ? Argument(expr, 1, row) : first);
    case tipb::IntIsNull:
    case tipb::RealIsNull:
    case tipb::StringIsNull:
      return int64_t{IsNull(first)};
    case tipb::UnaryNotInt:
    case tipb::UnaryNotReal:
      return IsNull(first) ? SqlValue() : SqlValue(int64_t{RealOf(first) == 0});
    case tipb::Length:
      if (IsNull(first)) return {};
      return static_cast<int64_t>(std::get<std::string>(first).size());
    default:
      return Fail(-1, row);
  }
}

}  // namespace tinykv::grading
