#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "graders/sql/sql_store.h"

namespace tinykv::grading {
namespace {

std::string RowOf(int64_t value) { return EncodeRow({{1, value}}); }

class SqlLockTest : public testing::Test {
 protected:
  void SetUp() override {
    for (int64_t handle = 1; handle <= 3; ++handle) store_.Put(RowKey(1, handle), RowOf(handle));
  }

  void Lock(const std::string& key, txn::RecordKind kind, uint64_t start) {
    txn::MvccWriter writer;
    writer.Lock(key, {.kind = kind, .start = start, .ttl_ms = 3000, .primary = "primary"}, "");
    store_.Apply(std::move(writer));
  }

  // Returns the answer for the rows with handles from `first` to `last`.
  std::string Read(int64_t first, int64_t last, bool is_descending = false, uint64_t limit = 9999) {
    tipb::DAGRequest plan = PlanOfTable({ColumnOf(1, 8)});
    plan.mutable_executors(0)->mutable_tbl_scan()->set_desc(is_descending);
    plan.add_executors()->set_tp(tipb::TypeLimit);
    plan.mutable_executors(1)->mutable_limit()->set_limit(limit);
    return ResultOf(store_, RequestOf(plan, {{RowKey(1, first), RowKey(1, last + 1)}}));
  }

  SqlStore store_;
};

const std::string kLocked = "locked: " + Escape(RowKey(1, 2));

TEST_F(SqlLockTest, StopsReadsOfItsKey) {
  Lock(RowKey(1, 2), txn::RecordKind::kPut, 50);
  EXPECT_EQ(Read(1, 3), kLocked);
  EXPECT_EQ(Read(1, 3, true), kLocked);
  EXPECT_EQ(Read(2, 2), kLocked);  // a single key
  EXPECT_EQ(Read(1, 1), ResultForm(int64_t{1}));
  EXPECT_EQ(Read(3, 9), ResultForm(int64_t{3}));
}

TEST_F(SqlLockTest, StopsAQueryWithALimitOnlyIfItNeedsTheRow) {
  Lock(RowKey(1, 2), txn::RecordKind::kDelete, 50);
  EXPECT_EQ(Read(1, 3, false, /*limit=*/1), ResultForm(int64_t{1}));
  EXPECT_EQ(Read(1, 3, true, /*limit=*/1), ResultForm(int64_t{3}));
  EXPECT_EQ(Read(1, 3, false, /*limit=*/2), kLocked);
  EXPECT_EQ(Read(1, 3, true, /*limit=*/2), kLocked);
}

TEST_F(SqlLockTest, StopsAQueryAfterItsFirstBatch) {
  for (int64_t handle = 4; handle < 3000; ++handle) store_.Put(RowKey(1, handle), RowOf(handle));
  Lock(RowKey(1, 1500), txn::RecordKind::kPut, 50);
  EXPECT_EQ(Read(1, 3000, false, /*limit=*/1600), "locked: " + Escape(RowKey(1, 1500)));
}

TEST_F(SqlLockTest, OfANewRowStopsReadsToo) {
  Lock(RowKey(1, 7), txn::RecordKind::kPut, 50);
  const std::string locked = "locked: " + Escape(RowKey(1, 7));
  EXPECT_EQ(Read(7, 7), locked);
  EXPECT_EQ(Read(4, 9), locked);
}

TEST_F(SqlLockTest, StopsReadsOfAUniqueIndexEntry) {
  const std::string entry = IndexPrefix(1, 1) + KeyForm(int64_t{5});
  Lock(entry, txn::RecordKind::kDelete, 50);
  tipb::DAGRequest plan = PlanOfIndex({ColumnOf(1, 8)});
  plan.mutable_executors(0)->mutable_idx_scan()->set_unique(true);
  EXPECT_EQ(ResultOf(store_, RequestOf(plan, {{entry, SuccessorOf(entry)}})),
            "locked: " + Escape(entry));
}

TEST_F(SqlLockTest, OfALaterTransactionOrWithoutAWriteDoesNotMatter) {
  Lock(RowKey(1, 2), txn::RecordKind::kPut, kQueryTime + 1);
  Lock(RowKey(1, 3), txn::RecordKind::kLock, 50);
  EXPECT_EQ(Read(2, 2), ResultForm(int64_t{2}));
  EXPECT_EQ(Read(3, 3), ResultForm(int64_t{3}));
  EXPECT_EQ(Read(2, 3), ResultForm(int64_t{2}) + ResultForm(int64_t{3}));
}

TEST_F(SqlLockTest, DoesNotStopAnalyze) {
  Lock(RowKey(1, 2), txn::RecordKind::kPut, 50);
  tipb::AnalyzeReq analyze;
  analyze.set_tp(tipb::TypeColumn);
  *analyze.mutable_col_req()->add_columns_info() = ColumnOf(1, 8);
  coprocessor::Request request = RequestOf({});
  request.set_tp(104);
  request.set_start_ts(~uint64_t{0});
  request.set_data(analyze.SerializeAsString());
  const auto response = store_.Ask(request);
  ASSERT_TRUE(response.ok()) << response.status();
  EXPECT_FALSE(response->has_locked());
  tipb::AnalyzeColumnsResp result;
  ASSERT_TRUE(result.ParseFromString(response->data()));
  ASSERT_EQ(result.collectors_size(), 1);
  EXPECT_EQ(result.collectors(0).count(), 3);
}

}  // namespace
}  // namespace tinykv::grading
