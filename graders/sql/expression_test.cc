// These tests check single expressions. The random queries of query_test.cc hardly ever contain the
// values that matter here.
#include <gtest/gtest.h>

#include <cstdint>
#include <limits>
#include <string>

#include "graders/sql/random_expression.h"
#include "graders/sql/sql_store.h"

namespace tinykv::grading {
namespace {

const tipb::Expr kNull = ConstantOf({});
const tipb::Expr kZero = ConstantOf(int64_t{0});
const tipb::Expr kOne = ConstantOf(int64_t{1});
const tipb::Expr kTwo = ConstantOf(int64_t{2});

// Expects that the expression has this value.
void ExpectValue(const tipb::Expr& expr, const SqlValue& value) {
  SqlStore store;
  store.Put(RowKey(1, 1), EncodeRow({}));
  tipb::DAGRequest plan = PlanOfTable({ColumnOf(-1, 8)});
  plan.add_executors()->set_tp(tipb::TypeAggregation);
  *plan.mutable_executors(1)->mutable_aggregation()->add_group_by() = expr;
  EXPECT_EQ(ResultOf(store, RequestOf(plan)), ResultForm(value)) << expr.ShortDebugString();
}

TEST(Expression, NullIsUnknownInAndAndOr) {
  ExpectValue(CallOf(tipb::LogicalAnd, {kNull, kZero}), int64_t{0});
  ExpectValue(CallOf(tipb::LogicalAnd, {kZero, kNull}), int64_t{0});
  ExpectValue(CallOf(tipb::LogicalAnd, {kNull, kOne}), {});
  ExpectValue(CallOf(tipb::LogicalAnd, {kOne, kNull}), {});
  ExpectValue(CallOf(tipb::LogicalOr, {kNull, kOne}), int64_t{1});
  ExpectValue(CallOf(tipb::LogicalOr, {kOne, kNull}), int64_t{1});
  ExpectValue(CallOf(tipb::LogicalOr, {kNull, kZero}), {});
  ExpectValue(CallOf(tipb::UnaryNotInt, {kNull}), {});
}

TEST(Expression, InIsUnknownIfANullCouldBeEqual) {
  ExpectValue(CallOf(tipb::InInt, {kOne, kNull, kOne}), int64_t{1});
  ExpectValue(CallOf(tipb::InInt, {kOne, kNull, kTwo}), {});
  ExpectValue(CallOf(tipb::InInt, {kOne, kZero, kTwo}), int64_t{0});
  ExpectValue(CallOf(tipb::InInt, {kNull, kOne}), {});
}

TEST(Expression, ComparesSignedAndUnsignedNumbersByValue) {
  const auto largest = ConstantOf(~uint64_t{0});
  const auto negative = ConstantOf(int64_t{-1});
  const auto largest_signed = ConstantOf(std::numeric_limits<int64_t>::max());
  ExpectValue(CallOf(tipb::EQInt, {largest, negative}), int64_t{0});
  ExpectValue(CallOf(tipb::GTInt, {largest, negative}), int64_t{1});
  ExpectValue(CallOf(tipb::LTInt, {largest_signed, largest}), int64_t{1});
  ExpectValue(CallOf(tipb::GTInt, {largest, ConstantOf(uint64_t{1})}), int64_t{1});
  ExpectValue(CallOf(tipb::InInt, {largest, negative}), int64_t{0});
}

TEST(Expression, ReadsTextsAsNumbers) {
  const auto is_true = [](const std::string& text) {
    return CallOf(tipb::IfInt, {ConstantOf(text), kOne, kZero});
  };
  for (const char* text : {"1", " +1", "0.5 apples", "99999999999999999999", "-1e999"}) {
    ExpectValue(is_true(text), int64_t{1});
  }
  for (const char* text : {"", "0", "0.4", "apples", "inf", "nan", "+-1", "."}) {
    ExpectValue(is_true(text), int64_t{0});
  }
}

}  // namespace
}  // namespace tinykv::grading
