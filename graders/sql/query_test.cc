#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <string>

#include "common/base/strings.h"
#include "graders/cluster/test_seeds.h"
#include "graders/sql/plan_model.h"
#include "graders/sql/random_expression.h"
#include "graders/sql/random_plan.h"
#include "graders/sql/sql_store.h"

namespace tinykv::grading {
namespace {

constexpr int kQueriesPerTable = 10;

std::string ToText(const coprocessor::Request& request) {
  tipb::DAGRequest plan;
  plan.ParseFromString(request.data());
  std::string text = plan.ShortDebugString();
  for (const coprocessor::KeyRange& range : request.ranges()) {
    text += Concat("\n[", Quote(range.start()), ", ", Quote(range.end()), ")");
  }
  return text;
}

TEST(Query, HasTheResultOfASimpleModel) {
  int with_rows = 0;
  int with_errors = 0;
  const uint64_t seeds = TestSeeds(60);
  for (uint64_t seed = 1; seed <= seeds; ++seed) {
    Random random(seed);
    const SqlTable table = RandomTable(random);
    SqlStore store(seed);
    store.Write(table, random);
    for (int i = 0; i < kQueriesPerTable; ++i) {
      const coprocessor::Request request = RandomQuery(table, kQueryTime, random);
      const std::string text = Concat("seed ", seed, ", query ", i, ": ", ToText(request));
      const auto response = store.Ask(request);
      ASSERT_TRUE(response.ok()) << response.status() << '\n' << text;
      tipb::DAGRequest plan;
      tipb::SelectResponse result;
      ASSERT_TRUE(plan.ParseFromString(request.data()));
      ASSERT_TRUE(result.ParseFromString(response->data()));
      const ExpectedResult expected = Compute(table, request);
      const auto difference =
          DifferenceOf(expected, static_cast<size_t>(plan.output_offsets_size()), result);
      ASSERT_FALSE(difference.has_value()) << *difference << '\n' << text;
      if (result.has_error()) ++with_errors;
      if (!result.chunks().empty()) ++with_rows;
    }
  }
  // Otherwise the random queries test too little.
  const auto queries = static_cast<int>(seeds) * kQueriesPerTable;
  EXPECT_GT(with_rows, queries / 3);
  EXPECT_GT(with_errors, queries / 50);
}

// Returns a store with the rows (1, 7), (2, 5), (3, 7) and (4, 6).
std::unique_ptr<SqlStore> SmallStore() {
  auto store = std::make_unique<SqlStore>();
  int64_t handle = 0;
  for (const int64_t value : {7, 5, 7, 6}) store->Put(RowKey(1, ++handle), EncodeRow({{1, value}}));
  return store;
}

// Such a range looks like one that contains a single key.
TEST(Query, ReadsAllRowsWhoseKeysBeginWithTheTable) {
  const auto store = SmallStore();
  const std::string table = RowKey(1, 0).substr(0, 11);
  const auto request =
      RequestOf(PlanOfTable({ColumnOf(1, 3)}), {{.start = table, .end = SuccessorOf(table)}});
  EXPECT_EQ(ResultOf(*store, request), ResultForm(int64_t{7}) + ResultForm(int64_t{5}) +
                                           ResultForm(int64_t{7}) + ResultForm(int64_t{6}));
}

// Creating an index reads the last row in this way, however large the table is.
TEST(Query, WithALimitReadsNoOtherRows) {
  const auto store = SmallStore();
  store->Put(RowKey(1, 3), "damaged");
  tipb::DAGRequest plan = PlanOfTable({ColumnOf(1, 3)});
  plan.mutable_executors(0)->mutable_tbl_scan()->set_desc(true);
  plan.add_executors()->set_tp(tipb::TypeLimit);
  plan.mutable_executors(1)->mutable_limit()->set_limit(1);
  EXPECT_EQ(ResultOf(*store, RequestOf(plan)), ResultForm(int64_t{6}));
}

// So the same request always has the same answer.
TEST(Query, ReturnsGroupsInTheOrderOfTheirFirstRows) {
  const auto store = SmallStore();
  tipb::DAGRequest plan = PlanOfTable({ColumnOf(1, 3)});
  plan.add_executors()->set_tp(tipb::TypeAggregation);
  *plan.mutable_executors(1)->mutable_aggregation()->add_group_by() = ColumnAt(0);
  EXPECT_EQ(ResultOf(*store, RequestOf(plan)),
            ResultForm(int64_t{7}) + ResultForm(int64_t{5}) + ResultForm(int64_t{6}));
}

}  // namespace
}  // namespace tinykv::grading
