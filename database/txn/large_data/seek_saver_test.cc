#include "database/txn/large_data/seek_saver.h"

#include <gtest/gtest.h>

#include <string>

#include "common/base/random.h"
#include "common/base/strings.h"
#include "common/env/wait_for.h"
#include "common/storage/timestamp.h"
#include "graders/sim/model_storage.h"
#include "stage4-txn/mvcc/mvcc_reader.h"

namespace tinykv::txn {
namespace {

class SeekSaverTest : public testing::Test {
 protected:
  static constexpr uint64_t kSecond = uint64_t{1000} << kLogicalBits;

  SeekSaverTest() {
    model_.SetPause([](auto, const auto&) -> asio::awaitable<void> { co_return; });
  }

  void PutAt(Storage& storage, uint64_t timestamp) {
    WriteSet writes;
    writes.Put(ColumnFamily::kWrite, Encode(VersionKey{AnyKey(), timestamp}),
               Encode(WriteRecord{.start = 1, .short_value = "v"}));
    ASSERT_TRUE(WaitFor(InlineExecutor(), storage.Write(context_, std::move(writes))).ok());
  }

  // Writes a record that does not pass through writes_, in one of the ways in which this can
  // happen.
  void WriteElsewhere() {
    const uint64_t way = random_.Uniform(3);
    if (way == 0) {
      PutAt(model_, now_);
      rangepb::DeletedRanges breaks;
      breaks.add_ranges()->set_timestamp(++now_);
      return guard_.Learn(breaks);
    }
    if (way == 1) model_.ChangeLeaderTwice();
    if (way == 2) context_.set_region_id(context_.region_id() + 1);
    PutAt(model_, now_ + random_.Uniform(5 * kSecond));
  }

  std::string AnyKey() { return Concat(random_.Uniform(20)); }

  Random random_{1};
  uint64_t now_ = 100 * kSecond;
  kvrpcpb::Context context_;
  sim::SimClock clock_;
  sim::SimExecutor executor_{clock_};
  grading::ModelStorage model_{executor_};
  HistoryGuard guard_{model_, nullptr};
  LeaderWrites writes_{model_, 6000};
  SeekSaver saver_{writes_, guard_};
};

TEST_F(SeekSaverTest, FindsTheSameConflictsAsTheStorage) {
  for (int round = 0; round < 5000; ++round) {
    now_ += kSecond / 2;
    random_.Percent(2) ? WriteElsewhere() : PutAt(writes_, now_);
    const auto reader = WaitFor(InlineExecutor(), writes_.Reader(context_));
    const kvrpcpb::Context leader = (*reader)->context();
    for (int i = 0; i < 10; ++i) {
      const uint64_t start = now_ - random_.Uniform(10 * kSecond);
      const auto view = saver_.ViewSince(**reader, leader, start);
      if (view == nullptr) continue;
      const std::string key = AnyKey();
      ASSERT_EQ(MvccReader(*view).GetHistory(key, start)->conflict,
                MvccReader(**reader).GetHistory(key, start)->conflict)
          << "round " << round;
    }
    writes_.NoteNewTimestamp(leader, ++now_);
  }
  EXPECT_GT(saver_.saved_seeks(), 10'000U);
}

}  // namespace
}  // namespace tinykv::txn
