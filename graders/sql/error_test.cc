#include <gtest/gtest.h>

#include <cstdint>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include "graders/sql/random_expression.h"
#include "graders/sql/random_plan.h"
#include "graders/sql/sql_store.h"

namespace tinykv::grading {
namespace {

constexpr int64_t kMax = std::numeric_limits<int64_t>::max();

// The table has the columns 1 (integers), 2 (reals) and 3 (texts).
class SqlErrorTest : public testing::Test {
 protected:
  void SetUp() override {
    Add(1, {{1, int64_t{5}}, {2, 0.0}, {3, "a"}});
    Add(2, {{1, kMax}, {2, 2.0}, {3, "b"}});
  }

  void Add(int64_t handle, const std::map<int64_t, SqlValue>& values) {
    store_.Put(RowKey(1, handle), EncodeRow(values));
  }

  static tipb::DAGRequest Plan() {
    return PlanOfTable({ColumnOf(1, 8), ColumnOf(2, 5), ColumnOf(3, 15)});
  }
  // Returns the answer to a query with this condition.
  std::string Filter(const tipb::Expr& condition, uint64_t flags = 226) {
    tipb::DAGRequest plan = Plan();
    plan.set_flags(flags);
    AddCondition(condition, plan);
    return ResultOf(store_, RequestOf(plan));
  }

  // Expects that the whole query is refused, and that the message contains `text`.
  void ExpectRefusal(const coprocessor::Request& request, const std::string& text) {
    const auto response = store_.Ask(request);
    ASSERT_FALSE(response.ok());
    EXPECT_EQ(response.status().code(), absl::StatusCode::kInvalidArgument);
    EXPECT_NE(response.status().ToString().find(text), std::string::npos) << response.status();
  }

  SqlStore store_;
};

TEST_F(SqlErrorTest, OverflowHasTheCodeOfMySql) {
  const auto one = ConstantOf(int64_t{1});
  EXPECT_EQ(Filter(CallOf(tipb::PlusInt, {ColumnAt(0), one})), "error 1690");
  const auto unsigned_two = ConstantOf(uint64_t{2});
  const auto difference = CallOf(tipb::MinusInt, {unsigned_two, ColumnAt(0)});
  EXPECT_EQ(Filter(difference), "error 1690");
  const auto largest = ConstantOf(~uint64_t{0});
  EXPECT_EQ(Filter(CallOf(tipb::MultiplyIntUnsigned, {largest, largest})), "error 1690");
  const auto huge = ConstantOf(1e308);
  EXPECT_EQ(Filter(CallOf(tipb::MultiplyReal, {huge, huge})), "error 1690");
}

TEST_F(SqlErrorTest, DivisionByZeroIsAWarning) {
  const auto quotient = CallOf(tipb::DivideReal, {ConstantOf(1.0), ColumnAt(1)});
  tipb::DAGRequest plan = Plan();
  AddCondition(CallOf(tipb::RealIsNull, {quotient}), plan);
  const auto response = store_.Ask(RequestOf(plan));
  ASSERT_TRUE(response.ok());
  tipb::SelectResponse result;
  ASSERT_TRUE(result.ParseFromString(response->data()));
  EXPECT_EQ(RowsOf(result, 3).size(), 1u);
  EXPECT_EQ(result.warning_count(), 1);
  ASSERT_EQ(result.warnings_size(), 1);
  EXPECT_EQ(result.warnings(0).code(), 1365);
  EXPECT_EQ(Filter(quotient, 16), "error 1365");  // in a DELETE
}

TEST_F(SqlErrorTest, UnknownPartsOfAPlanAreRefused) {
  tipb::DAGRequest plan = Plan();
  AddCondition(CallOf(tipb::Sqrt, {ColumnAt(1)}), plan);
  ExpectRefusal(RequestOf(plan), "Sqrt");
  plan = Plan();
  AddCondition(CallOf(static_cast<tipb::ScalarFuncSig>(12345), {ColumnAt(1)}), plan);
  ExpectRefusal(RequestOf(plan), "12345");
  plan = Plan();
  AddCondition(CallOf(tipb::LTInt, {ColumnAt(0)}), plan);
  ExpectRefusal(RequestOf(plan), "arguments");
  plan = Plan();
  AddCondition(ColumnAt(3), plan);
  ExpectRefusal(RequestOf(plan), "column");
  plan = Plan();
  plan.add_executors()->set_tp(tipb::TypeStreamAgg);
  ExpectRefusal(RequestOf(plan), "executors of type 6");
  plan = Plan();
  plan.add_executors()->set_tp(tipb::TypeAggregation);
  plan.mutable_executors(1)->mutable_aggregation()->add_agg_func()->set_tp(tipb::GroupConcat);
  ExpectRefusal(RequestOf(plan), "GroupConcat (3007)");
  plan = Plan();
  tipb::Expr decimal;
  decimal.set_tp(tipb::MysqlDecimal);
  AddCondition(decimal, plan);
  ExpectRefusal(RequestOf(plan), "102");
  plan = Plan();
  plan.add_output_offsets(3);
  ExpectRefusal(RequestOf(plan), "column");
  ExpectRefusal(RequestOf(PlanOfTable({ColumnOf(1, 12)})), "type 12");  // datetime
  ExpectRefusal(RequestOf(tipb::DAGRequest()), "scan");
}

TEST_F(SqlErrorTest, MalformedRequestsAreRefused) {
  coprocessor::Request request = RequestOf(Plan());
  request.set_tp(101);
  ExpectRefusal(request, "101");
  request.set_tp(103);
  request.set_data("\xff");
  ExpectRefusal(request, "malformed");
  tipb::ColumnInfo column = ColumnOf(9, 3);
  for (const char* damaged : {"\x05", "\x63", "\x02\x04xy"}) {  // The last one is a text.
    column.set_default_val(damaged);
    ExpectRefusal(RequestOf(PlanOfTable({column})), "default");
  }
}

// A table can have more groups than fit into memory.
TEST_F(SqlErrorTest, TooManyGroupsAreRefused) {
  tipb::ColumnInfo large = ColumnOf(9, 15);
  large.set_default_val(ResultForm(std::string(1 << 20, 'x')));
  for (int64_t handle = 3; handle < 80; ++handle) Add(handle, {{1, handle}});
  tipb::DAGRequest plan = PlanOfTable({ColumnOf(-1, 8), large});
  const auto status_of = [this](const tipb::DAGRequest& wanted) {
    return store_.Ask(RequestOf(wanted)).status().code();
  };
  tipb::DAGRequest groups = plan;
  groups.add_executors()->set_tp(tipb::TypeAggregation);
  tipb::Aggregation& aggregation = *groups.mutable_executors(1)->mutable_aggregation();
  *aggregation.add_group_by() = ColumnAt(0);
  aggregation.add_agg_func()->set_tp(tipb::Max);
  *aggregation.mutable_agg_func(0)->add_children() = ColumnAt(1);
  EXPECT_EQ(status_of(groups), absl::StatusCode::kResourceExhausted);
  plan.add_executors()->set_tp(tipb::TypeTopN);
  plan.mutable_executors(1)->mutable_topn()->set_limit(100);
  EXPECT_EQ(status_of(plan), absl::StatusCode::kResourceExhausted);
}

// A small request can ask for a huge result.
TEST_F(SqlErrorTest, AHugeResultIsRefused) {
  tipb::ColumnInfo large = ColumnOf(9, 15);
  large.set_default_val(ResultForm(std::string(1 << 20, 'x')));
  for (int64_t handle = 3; handle < 600; ++handle) Add(handle, {{1, handle}});
  EXPECT_EQ(store_.Ask(RequestOf(PlanOfTable({large}))).status().code(),
            absl::StatusCode::kResourceExhausted);
}

// Nothing can be sorted by a value that is not a number.
TEST_F(SqlErrorTest, ARowWithNaNIsDamaged) {
  Add(3, {{2, BigEndian(uint64_t{0xfff8} << 48)}});
  EXPECT_EQ(store_.Ask(RequestOf(Plan())).status().code(), absl::StatusCode::kDataLoss);
}

// Damaged bytes must never end the process. They can have any result.
TEST_F(SqlErrorTest, DamagedBytesCauseNoCrash) {
  const auto damage = [](std::string bytes, Random& random) {
    for (uint64_t i = random.Between(1, 3); i > 0 && !bytes.empty(); --i) {
      const size_t place = random.Uniform(bytes.size());
      bytes[place] = static_cast<char>(random.OneIn(2) ? random.Next() : bytes[place] + 1);
    }
    if (random.OneIn(10)) bytes.resize(random.Uniform(bytes.size() + 1));
    return bytes;
  };
  int answers = 0;
  for (uint64_t seed = 1; seed <= 30; ++seed) {
    Random random(seed);
    SqlTable table = RandomTable(random);
    if (table.rows.size() > 60) table.rows.resize(60);
    SqlStore store(seed);
    store.Write(table, random);
    const auto rows = EntriesOf(table, nullptr);
    for (int i = 0; i < 40; ++i) {
      coprocessor::Request request = RandomQuery(table, kQueryTime, random);
      if (i < 30) request.set_data(damage(request.data(), random));
      if (store.Ask(request).ok()) ++answers;
      if (i < 30 || rows.empty()) continue;
      auto row = rows.begin();
      std::advance(row, random.Uniform(rows.size()));
      store.Put(row->first, damage(row->second.bytes, random));
    }
  }
  EXPECT_GT(answers, 100);
}

}  // namespace
}  // namespace tinykv::grading
