#include "graders/sql/random_expression.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "graders/sql/sql_table.h"

namespace tinykv::grading {
namespace {

constexpr uint32_t kUnsignedType = 32;

struct Signature {
  tipb::ScalarFuncSig number = {};
  SqlKind result = SqlKind::kInt;
  std::vector<SqlKind> arguments = {};
};

const std::vector<Signature>& Signatures() {
  static const auto& signatures = *new auto([] {
    constexpr SqlKind kKinds[] = {SqlKind::kInt, SqlKind::kReal, SqlKind::kText};
    std::vector<Signature> all = {
        {tipb::PlusInt, SqlKind::kInt, {SqlKind::kInt, SqlKind::kInt}},
        {tipb::MinusInt, SqlKind::kInt, {SqlKind::kInt, SqlKind::kInt}},
        {tipb::MultiplyInt, SqlKind::kInt, {SqlKind::kInt, SqlKind::kInt}},
        {tipb::MultiplyIntUnsigned, SqlKind::kInt, {SqlKind::kInt, SqlKind::kInt}},
        {tipb::PlusReal, SqlKind::kReal, {SqlKind::kReal, SqlKind::kReal}},
        {tipb::MinusReal, SqlKind::kReal, {SqlKind::kReal, SqlKind::kReal}},
        {tipb::MultiplyReal, SqlKind::kReal, {SqlKind::kReal, SqlKind::kReal}},
        {tipb::DivideReal, SqlKind::kReal, {SqlKind::kReal, SqlKind::kReal}},
        {tipb::UnaryNotInt, SqlKind::kInt, {SqlKind::kInt}},
        {tipb::UnaryNotReal, SqlKind::kInt, {SqlKind::kReal}},
        {tipb::IntIsNull, SqlKind::kInt, {SqlKind::kInt}},
        {tipb::RealIsNull, SqlKind::kInt, {SqlKind::kReal}},
        {tipb::StringIsNull, SqlKind::kInt, {SqlKind::kText}},
        {tipb::Length, SqlKind::kInt, {SqlKind::kText}}};
    // TinySQL uses these two more often than all others.
    for (int i = 0; i < 4; ++i) {
      all.push_back({tipb::LogicalAnd, SqlKind::kInt, {SqlKind::kInt, SqlKind::kInt}});
      all.push_back({tipb::LogicalOr, SqlKind::kInt, {SqlKind::kInt, SqlKind::kInt}});
    }
    // The numbers of each function are those for integers, reals, decimals and texts.
    for (int i = 0; i < 3; ++i) {
      const SqlKind kind = kKinds[i];
      const auto number = [i](int first) {
        return static_cast<tipb::ScalarFuncSig>(first + (i == 2 ? 3 : i));
      };
      for (int first = tipb::LTInt; first <= tipb::NEInt; first += 10) {
        all.push_back({number(first), SqlKind::kInt, {kind, kind}});
      }
      all.push_back({number(tipb::InInt), SqlKind::kInt, {kind, kind, kind, kind}});
      all.push_back({number(tipb::IfNullInt), kind, {kind, kind}});
      all.push_back({number(tipb::IfInt), kind, {SqlKind::kInt, kind, kind}});
    }
    return all;
  }());
  return signatures;
}

bool IsUnsignedExpression(const tipb::Expr& expr, const std::vector<tipb::ColumnInfo>& columns) {
  if (expr.tp() != tipb::ColumnRef) {
    return expr.tp() == tipb::Uint64 || (expr.field_type().flag() & kUnsignedType) != 0;
  }
  return IsUnsigned(columns[static_cast<uint8_t>(expr.val().back())]);
}

tipb::Expr Leaf(const std::vector<tipb::ColumnInfo>& columns, SqlKind kind, Random& random) {
  // Sometimes use an integer as a real.
  const bool is_mixed = kind == SqlKind::kReal && random.OneIn(10);
  std::vector<size_t> fitting;
  for (size_t i = 0; i < columns.size(); ++i) {
    if (KindOf(columns[i]) == (is_mixed ? SqlKind::kInt : kind)) fitting.push_back(i);
  }
  if (!fitting.empty() && !random.OneIn(3)) {
    return ColumnAt(fitting[random.Uniform(fitting.size())]);
  }
  if (random.OneIn(12)) return ConstantOf({});
  return ConstantOf(RandomValue(kind, random.OneIn(4), random.OneIn(20), random));
}

}  // namespace

tipb::Expr ConstantOf(const SqlValue& value) {
  tipb::Expr expr;
  if (const auto* number = std::get_if<int64_t>(&value)) {
    expr.set_tp(tipb::Int64);
    expr.set_val(OrderedBytes(*number));
  } else if (const auto* bits = std::get_if<uint64_t>(&value)) {
    expr.set_tp(tipb::Uint64);
    expr.set_val(BigEndian(*bits));
  } else if (const auto* real = std::get_if<double>(&value)) {
    expr.set_tp(tipb::Float64);
    expr.set_val(OrderedBytes(*real));
  } else if (const auto* text = std::get_if<std::string>(&value)) {
    expr.set_tp(tipb::String);
    expr.set_val(*text);
  }
  return expr;
}

tipb::Expr ColumnAt(size_t number) {
  tipb::Expr expr;
  expr.set_tp(tipb::ColumnRef);
  expr.set_val(OrderedBytes(static_cast<int64_t>(number)));
  return expr;
}

tipb::Expr CallOf(tipb::ScalarFuncSig signature, std::vector<tipb::Expr> arguments) {
  tipb::Expr expr;
  expr.set_tp(tipb::ScalarFunc);
  expr.set_sig(signature);
  for (tipb::Expr& argument : arguments) *expr.add_children() = std::move(argument);
  return expr;
}

tipb::Expr RandomExpression(const std::vector<tipb::ColumnInfo>& columns, SqlKind kind, int depth,
                            Random& random) {
  if (depth == 0 || random.OneIn(8)) return Leaf(columns, kind, random);
  std::vector<const Signature*> fitting;
  for (const Signature& signature : Signatures()) {
    if (signature.result == kind) fitting.push_back(&signature);
  }
  const Signature& signature = *fitting[random.Uniform(fitting.size())];
  std::vector<tipb::Expr> arguments;
  for (const SqlKind argument : signature.arguments) {
    arguments.push_back(RandomExpression(columns, argument, depth - 1, random));
  }
  tipb::Expr call = CallOf(signature.number, std::move(arguments));
  if (kind != SqlKind::kInt) return call;
  // Arithmetic with an unsigned number is unsigned. IFNULL and IF are if both results are.
  const int number = signature.number;
  const bool is_choice = number == tipb::IfInt || number == tipb::IfNullInt;
  if (!is_choice && (number < tipb::PlusInt || number > tipb::MultiplyIntUnsigned)) return call;
  const auto is_unsigned = [&columns](const tipb::Expr& argument) {
    return IsUnsignedExpression(argument, columns);
  };
  const auto& children = call.children();
  const auto first = children.end() - 2;
  if (is_choice ? std::all_of(first, children.end(), is_unsigned)
                : std::any_of(first, children.end(), is_unsigned)) {
    call.mutable_field_type()->set_flag(kUnsignedType);
  }
  return call;
}

SqlKind RandomKind(Random& random) {
  constexpr SqlKind kKinds[] = {SqlKind::kInt, SqlKind::kReal, SqlKind::kText};
  return kKinds[random.Uniform(3)];
}

}  // namespace tinykv::grading
