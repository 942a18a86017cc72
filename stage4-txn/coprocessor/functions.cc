#include "stage4-txn/coprocessor/functions.h"

#include <cmath>
#include <functional>
#include <limits>
#include <string_view>
#include <type_traits>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "common/base/status.h"

namespace tinykv::sql {
namespace {

using Result = absl::StatusOr<Column>;
using Text = std::string_view;

constexpr size_t kAnyCount = std::numeric_limits<size_t>::max();

template <typename T>
constexpr Kind kKindOf = std::is_same_v<T, int64_t>  ? Kind::kInt
                         : std::is_same_v<T, double> ? Kind::kReal
                                                     : Kind::kText;

Column NewColumn(ColumnType type, size_t rows) {
  Column column{.type = type};
  column.Resize(rows);
  return column;
}

// Sets a result that is an integer, such as a truth value.
void SetInt(Column& column, size_t row, int64_t value) {
  column.is_null[row] = 0;
  column.ints[row] = value;
}

// Returns a negative number, 0 or a positive number, as strcmp() does.
template <typename T>
int Order(const Column& left, size_t left_row, const Column& right, size_t right_row) {
  if constexpr (std::is_same_v<T, int64_t>) {
    int64_t a = left.ints[left_row];
    int64_t b = right.ints[right_row];
    if (left.type.is_unsigned != right.type.is_unsigned) {
      // Either the signed number is negative, or the unsigned one is too large to be signed.
      if (a < 0 || b < 0) return left.type.is_unsigned ? 1 : -1;
    } else if (left.type.is_unsigned) {
      a ^= std::numeric_limits<int64_t>::min();
      b ^= std::numeric_limits<int64_t>::min();
    }
    return a < b ? -1 : static_cast<int>(b < a);
  } else {
    const T& a = left.values<T>()[left_row];
    const T& b = right.values<T>()[right_row];
    return a < b ? -1 : static_cast<int>(b < a);
  }
}

// Calls `compute(a, b, row)` for each row in which neither argument is NULL.
template <typename Compute>
Result ForBoth(const Arguments& arguments, ColumnType type, Compute compute) {
  TKV_ASSIGN_OR_RETURN(const Column left, arguments.Get(0));
  TKV_ASSIGN_OR_RETURN(const Column right, arguments.Get(1));
  Column result = NewColumn(type, left.size());
  for (size_t row = 0; row < left.size(); ++row) {
    if (left.is_null[row] != 0 || right.is_null[row] != 0) continue;
    TKV_RETURN_IF_ERROR(compute(left, right, row, result));
  }
  return result;
}

template <typename T, typename Compare>
Result CompareBoth(const Arguments& arguments, ColumnType) {
  return ForBoth(arguments, {.kind = Kind::kInt},
                 [](const Column& left, const Column& right, size_t row, Column& result) {
                   SetInt(result, row, Compare()(Order<T>(left, row, right, row), 0) ? 1 : 0);
                   return absl::OkStatus();
                 });
}

// These operations return whether the exact result does not fit into `result`.
struct AddInts {
  bool operator()(auto a, auto b, auto* result) const {
    return __builtin_add_overflow(a, b, result);
  }
};
struct SubtractInts {
  bool operator()(auto a, auto b, auto* result) const {
    return __builtin_sub_overflow(a, b, result);
  }
};
struct MultiplyInts {
  bool operator()(auto a, auto b, auto* result) const {
    return __builtin_mul_overflow(a, b, result);
  }
};

// Computes an operation of two columns, whose numbers are of the types A and B.
template <typename Operation, typename A, typename B>
Result ComputeInts(const Column& left, const Column& right) {
  constexpr bool kIsUnsigned = std::is_unsigned_v<A> || std::is_unsigned_v<B>;
  Column result = NewColumn({.kind = Kind::kInt, .is_unsigned = kIsUnsigned}, left.size());
  for (size_t row = 0; row < left.size(); ++row) {
    if (left.is_null[row] != 0 || right.is_null[row] != 0) continue;
    std::conditional_t<kIsUnsigned, uint64_t, int64_t> value = 0;
    if (Operation()(static_cast<A>(left.ints[row]), static_cast<B>(right.ints[row]), &value)) {
      return EvaluationError(kOutOfRangeCode, kIsUnsigned ? "BIGINT UNSIGNED value is out of range"
                                                          : "BIGINT value is out of range");
    }
    SetInt(result, row, static_cast<int64_t>(value));
  }
  return result;
}

// The result is unsigned if one of the arguments is.
template <typename Operation>
Result CombineInts(const Arguments& arguments, ColumnType) {
  TKV_ASSIGN_OR_RETURN(const Column left, arguments.Get(0));
  TKV_ASSIGN_OR_RETURN(const Column right, arguments.Get(1));
  if (left.type.is_unsigned) {
    return right.type.is_unsigned ? ComputeInts<Operation, uint64_t, uint64_t>(left, right)
                                  : ComputeInts<Operation, uint64_t, int64_t>(left, right);
  }
  return right.type.is_unsigned ? ComputeInts<Operation, int64_t, uint64_t>(left, right)
                                : ComputeInts<Operation, int64_t, int64_t>(left, right);
}

template <typename Operation>
Result CombineReals(const Arguments& arguments, ColumnType type) {
  return ForBoth(arguments, type,
                 [](const Column& left, const Column& right, size_t row, Column& result) {
                   const double value = Operation()(left.reals[row], right.reals[row]);
                   if (!std::isfinite(value)) {
                     return EvaluationError(kOutOfRangeCode, "DOUBLE value is out of range");
                   }
                   result.is_null[row] = 0;
                   result.reals[row] = value;
                   return absl::OkStatus();
                 });
}

Result Divide(const Arguments& arguments, ColumnType type) {
  Evaluation& evaluation = arguments.evaluation();
  return ForBoth(
      arguments, type,
      [&evaluation](const Column& left, const Column& right, size_t row, Column& result) {
        if (right.reals[row] == 0) {
          ++evaluation.divisions_by_zero;
          return evaluation.division_by_zero_is_error
                     ? EvaluationError(kDivisionByZeroCode, "Division by 0")
                     : absl::OkStatus();
        }
        const double value = left.reals[row] / right.reals[row];
        if (!std::isfinite(value)) {
          return EvaluationError(kOutOfRangeCode, "DOUBLE value is out of range");
        }
        result.is_null[row] = 0;
        result.reals[row] = value;
        return absl::OkStatus();
      });
}

// Computes AND or OR. If the left side is `Decisive`, it is the result, and the right side is not
// computed.
template <bool Decisive>
Result Combine(const Arguments& arguments, ColumnType type) {
  TKV_ASSIGN_OR_RETURN(const Column left, arguments.Get(0));
  Column result = NewColumn(type, left.size());
  std::vector<char> is_open(left.size(), 1);
  for (size_t row = 0; row < left.size(); ++row) {
    if (left.is_null[row] != 0 || IsTrue(left, row) != Decisive) continue;
    SetInt(result, row, Decisive ? 1 : 0);
    is_open[row] = 0;
  }
  TKV_ASSIGN_OR_RETURN(const Column right, arguments.GetSome(1, is_open));
  for (size_t row = 0, next = 0; row < left.size(); ++row) {
    if (is_open[row] == 0) continue;
    const size_t at = next++;
    const bool is_decided = right.is_null[at] == 0 && IsTrue(right, at) == Decisive;
    // NULL means "unknown", so the result is unknown unless the other side decides it.
    if (!is_decided && (left.is_null[row] != 0 || right.is_null[at] != 0)) continue;
    SetInt(result, row, is_decided == Decisive ? 1 : 0);
  }
  return result;
}

Result Not(const Arguments& arguments, ColumnType type) {
  TKV_ASSIGN_OR_RETURN(const Column value, arguments.Get(0));
  Column result = NewColumn(type, value.size());
  for (size_t row = 0; row < value.size(); ++row) {
    if (value.is_null[row] != 0) continue;
    const bool is_zero =
        value.type.kind == Kind::kReal ? value.reals[row] == 0 : value.ints[row] == 0;
    SetInt(result, row, is_zero ? 1 : 0);
  }
  return result;
}

Result IsNull(const Arguments& arguments, ColumnType type) {
  TKV_ASSIGN_OR_RETURN(const Column value, arguments.Get(0));
  Column result = NewColumn(type, value.size());
  for (size_t row = 0; row < value.size(); ++row) SetInt(result, row, value.is_null[row]);
  return result;
}

template <typename T>
Result In(const Arguments& arguments, ColumnType type) {
  TKV_ASSIGN_OR_RETURN(const Column value, arguments.Get(0));
  Column result = NewColumn(type, value.size());
  std::vector<char> has_null(value.size());
  std::vector<char> is_open(value.size());  // whether an equal item could still follow
  for (size_t row = 0; row < value.size(); ++row) is_open[row] = value.is_null[row] == 0 ? 1 : 0;
  for (size_t number = 1; number < arguments.count(); ++number) {
    TKV_ASSIGN_OR_RETURN(const Column item, arguments.GetSome(number, is_open));
    for (size_t row = 0, next = 0; row < value.size(); ++row) {
      if (is_open[row] == 0) continue;
      const size_t at = next++;
      if (item.is_null[at] != 0) {
        has_null[row] = 1;
      } else if (Order<T>(value, row, item, at) == 0) {
        SetInt(result, row, 1);
        is_open[row] = 0;
      }
    }
  }
  for (size_t row = 0; row < value.size(); ++row) {
    if (is_open[row] != 0 && has_null[row] == 0) SetInt(result, row, 0);
  }
  return result;
}

// Copies the rows of `part` to those rows of `result` for which `wanted` is not 0.
void Spread(const Column& part, const std::vector<char>& wanted, Column& result) {
  for (size_t row = 0, next = 0; row < wanted.size(); ++row) {
    if (wanted[row] != 0) result.Set(row, part, next++);
  }
}

Result IfNull(const Arguments& arguments, ColumnType type) {
  TKV_ASSIGN_OR_RETURN(Column result, arguments.Get(0));
  const std::vector<char> is_null = result.is_null;
  TKV_ASSIGN_OR_RETURN(const Column other, arguments.GetSome(1, is_null));
  result.type = type;
  Spread(other, is_null, result);
  return result;
}

Result If(const Arguments& arguments, ColumnType type) {
  TKV_ASSIGN_OR_RETURN(const Column condition, arguments.Get(0));
  std::vector<char> is_true(condition.size());
  std::vector<char> is_other(condition.size());
  for (size_t row = 0; row < condition.size(); ++row) {
    is_true[row] = IsTrue(condition, row) ? 1 : 0;
    is_other[row] = 1 - is_true[row];
  }
  Column result = NewColumn(type, condition.size());
  TKV_ASSIGN_OR_RETURN(const Column first, arguments.GetSome(1, is_true));
  TKV_ASSIGN_OR_RETURN(const Column second, arguments.GetSome(2, is_other));
  Spread(first, is_true, result);
  Spread(second, is_other, result);
  return result;
}

Result Length(const Arguments& arguments, ColumnType type) {
  TKV_ASSIGN_OR_RETURN(const Column text, arguments.Get(0));
  Column result = NewColumn(type, text.size());
  for (size_t row = 0; row < text.size(); ++row) {
    if (text.is_null[row] == 0) SetInt(result, row, static_cast<int64_t>(text.texts[row].size()));
  }
  return result;
}

template <typename T, typename Compare>
constexpr Function kComparison = {
    kKindOf<T>, kKindOf<T>, Kind::kInt, 2, 2, CompareBoth<T, Compare>,
};
template <typename Operation>
constexpr Function kIntOperation = {
    Kind::kInt, Kind::kInt, Kind::kInt, 2, 2, CombineInts<Operation>,
};
template <typename Operation>
constexpr Function kRealOperation = {
    Kind::kReal, Kind::kReal, Kind::kReal, 2, 2, CombineReals<Operation>,
};
template <typename T>
constexpr Function kIsNull = {kKindOf<T>, kKindOf<T>, Kind::kInt, 1, 1, IsNull};
template <typename T>
constexpr Function kIn = {kKindOf<T>, kKindOf<T>, Kind::kInt, 2, kAnyCount, In<T>};
template <typename T>
constexpr Function kIfNull = {kKindOf<T>, kKindOf<T>, kKindOf<T>, 2, 2, IfNull};
template <typename T>
constexpr Function kIf = {std::nullopt, kKindOf<T>, kKindOf<T>, 3, 3, If};

}  // namespace

absl::StatusOr<Column> Arguments::GetSome(size_t number, const std::vector<char>& wanted) const {
  Rows some;
  for (size_t i = 0; i < wanted.size(); ++i) {
    if (wanted[i] != 0) some.push_back(rows_[i]);
  }
  return Get(number, some);
}

const Function* FindFunction(tipb::ScalarFuncSig signature) {
  static const auto& functions = *new absl::flat_hash_map<int, Function>{
      {tipb::LTInt, kComparison<int64_t, std::less<>>},
      {tipb::LTReal, kComparison<double, std::less<>>},
      {tipb::LTString, kComparison<Text, std::less<>>},
      {tipb::LEInt, kComparison<int64_t, std::less_equal<>>},
      {tipb::LEReal, kComparison<double, std::less_equal<>>},
      {tipb::LEString, kComparison<Text, std::less_equal<>>},
      {tipb::GTInt, kComparison<int64_t, std::greater<>>},
      {tipb::GTReal, kComparison<double, std::greater<>>},
      {tipb::GTString, kComparison<Text, std::greater<>>},
      {tipb::GEInt, kComparison<int64_t, std::greater_equal<>>},
      {tipb::GEReal, kComparison<double, std::greater_equal<>>},
      {tipb::GEString, kComparison<Text, std::greater_equal<>>},
      {tipb::EQInt, kComparison<int64_t, std::equal_to<>>},
      {tipb::EQReal, kComparison<double, std::equal_to<>>},
      {tipb::EQString, kComparison<Text, std::equal_to<>>},
      {tipb::NEInt, kComparison<int64_t, std::not_equal_to<>>},
      {tipb::NEReal, kComparison<double, std::not_equal_to<>>},
      {tipb::NEString, kComparison<Text, std::not_equal_to<>>},
      {tipb::PlusInt, kIntOperation<AddInts>},
      {tipb::PlusReal, kRealOperation<std::plus<>>},
      {tipb::MinusInt, kIntOperation<SubtractInts>},
      {tipb::MinusReal, kRealOperation<std::minus<>>},
      {tipb::MultiplyInt, kIntOperation<MultiplyInts>},
      {tipb::MultiplyIntUnsigned, kIntOperation<MultiplyInts>},
      {tipb::MultiplyReal, kRealOperation<std::multiplies<>>},
      {tipb::DivideReal, {Kind::kReal, Kind::kReal, Kind::kReal, 2, 2, Divide}},
      {tipb::LogicalAnd, {std::nullopt, std::nullopt, Kind::kInt, 2, 2, Combine<false>}},
      {tipb::LogicalOr, {std::nullopt, std::nullopt, Kind::kInt, 2, 2, Combine<true>}},
      {tipb::UnaryNotInt, {Kind::kInt, Kind::kInt, Kind::kInt, 1, 1, Not}},
      {tipb::UnaryNotReal, {Kind::kReal, Kind::kReal, Kind::kInt, 1, 1, Not}},
      {tipb::IntIsNull, kIsNull<int64_t>},
      {tipb::RealIsNull, kIsNull<double>},
      {tipb::StringIsNull, kIsNull<Text>},
      {tipb::InInt, kIn<int64_t>},
      {tipb::InReal, kIn<double>},
      {tipb::InString, kIn<Text>},
      {tipb::IfNullInt, kIfNull<int64_t>},
      {tipb::IfNullReal, kIfNull<double>},
      {tipb::IfNullString, kIfNull<Text>},
      {tipb::IfInt, kIf<int64_t>},
      {tipb::IfReal, kIf<double>},
      {tipb::IfString, kIf<Text>},
      {tipb::Length, {Kind::kText, Kind::kText, Kind::kInt, 1, 1, Length}},
  };
  const auto found = functions.find(signature);
  return found == functions.end() ? nullptr : &found->second;
}

}  // namespace tinykv::sql
