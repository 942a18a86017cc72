#include "database/txn/large_data/search_saver.h"

#include <gtest/gtest.h>

#include <string>

#include "common/base/random.h"
#include "common/base/status.h"
#include "common/env/wait_for.h"
#include "common/storage/timestamp.h"
#include "graders/sim/model_storage.h"
#include "stage4-txn/txn/extras/garbage.h"

namespace tinykv::txn {
namespace {

class SearchSaverTest : public testing::Test {
 protected:
  using Response = absl::StatusOr<kvrpcpb::GCResponse>;

  SearchSaverTest() {
    model_.SetPause([](auto, const auto&) -> asio::awaitable<void> { co_return; });
  }

  asio::awaitable<absl::StatusOr<uint64_t>> Timestamp() { co_return ++now_; }

  asio::awaitable<absl::Status> Put(Storage& storage, std::string key) {
    WriteSet writes;
    const WriteRecord record = {.start = ++now_, .short_value = "v"};
    writes.Put(ColumnFamily::kWrite, Encode(VersionKey{std::move(key), ++now_}), Encode(record));
    co_return co_await storage.Write(context_, std::move(writes));
  }

  // The region has two pages. A write may come while the first one is searched.
  asio::awaitable<Response> Search(const kvrpcpb::GCRequest& request) {
    kvrpcpb::GCResponse response;
    if (!request.start_key().empty()) co_return response;
    response.set_next_key("z");
    WriteSet deletions = GarbageAt(request.safe_point());
    if (std::exchange(interrupts_, false)) TKV_CO_RETURN_IF_ERROR(co_await Put(writes_, "a"));
    if (deletions.empty()) co_return response;
    TKV_CO_RETURN_IF_ERROR(co_await writes_.Write(context_, std::move(deletions)));
    co_return response;
  }

  WriteSet GarbageAt(uint64_t safe_point) {
    const auto reader = WaitFor(InlineExecutor(), model_.Reader(context_));
    return FindGarbage(**reader, {}, safe_point)->deletions;
  }

  void Collect(uint64_t safe_point, const std::string& start = "") {
    kvrpcpb::GCRequest request;
    request.set_safe_point(safe_point);
    request.set_start_key(start);
    do {
      const auto search = [this](const kvrpcpb::GCRequest& page) { return Search(page); };
      const Response response = WaitFor(InlineExecutor(), saver_.Collect(search, request));
      ASSERT_TRUE(response.ok());
      request.set_start_key(response->next_key());
    } while (!request.start_key().empty());
  }

  const kvrpcpb::Context context_;
  uint64_t now_ = 100;
  bool interrupts_ = false;
  sim::SimClock clock_;
  sim::SimExecutor executor_{clock_, Random(1)};
  grading::ModelStorage model_{executor_};
  LeaderWrites writes_{model_, 0};
  SearchSaver saver_{model_, writes_, [this] { return Timestamp(); }, std::chrono::minutes(10)};
};

TEST_F(SearchSaverTest, SkipsOnlyWhatHasNoGarbage) {
  Random random(1);
  for (int round = 0; round < 2000; ++round) {
    if (random.Percent(10)) {
      const bool is_elsewhere = random.Percent(30);
      if (is_elsewhere) model_.ChangeLeaderTwice();
      Storage& leader = is_elsewhere ? static_cast<Storage&>(model_) : writes_;
      ASSERT_TRUE(WaitFor(InlineExecutor(), Put(leader, "a")).ok());
    }
    interrupts_ = random.Percent(10);
    now_ += 5;
    const uint64_t safe_point = now_ - 12;
    if (random.Percent(10)) Collect(safe_point, "z");
    Collect(safe_point);
    ASSERT_TRUE(GarbageAt(safe_point).empty()) << "round " << round;
  }
  EXPECT_GT(saver_.skipped(), 500U);
}

TEST_F(SearchSaverTest, SearchesAChangingRegionRarelyAndAgainWhenItsLastWriteExpires) {
  constexpr uint64_t kMinute = uint64_t{60'000} << kLogicalBits;
  now_ = 10 * kMinute;
  for (int minute = 0; minute < 33; ++minute) {
    if (minute < 23) {
      ASSERT_TRUE(WaitFor(InlineExecutor(), Put(writes_, "a")).ok());
    }
    Collect(now_ - 10 * kMinute);
    now_ += kMinute;
  }
  EXPECT_EQ(saver_.skipped(), 28U);  // all but the minutes 0, 10, 20, 30 and 32
  EXPECT_TRUE(GarbageAt(now_).empty());
}

TEST_F(SearchSaverTest, FindsTheRecordsThatARangeDeletionLeaves) {
  for (int round = 0; round < 3; ++round) Collect(++now_);
  EXPECT_EQ(saver_.skipped(), 1U);
  WriteSet erased;
  erased.Put(ColumnFamily::kWrite, Encode(VersionKey{"a", 2}),
             Encode(WriteRecord{.kind = RecordKind::kLock, .start = 1}));
  ASSERT_TRUE(WaitFor(InlineExecutor(), writes_.WriteTo(model_, context_, erased)).ok());
  ASSERT_FALSE(GarbageAt(now_).empty());
  Collect(now_);
  EXPECT_TRUE(GarbageAt(now_).empty());
}

TEST_F(SearchSaverTest, FindsRestoredVersionsWithinADay) {
  for (int round = 0; round < 3; ++round) Collect(++now_);
  EXPECT_EQ(saver_.skipped(), 1U);
  for (int i = 0; i < 2; ++i) ASSERT_TRUE(WaitFor(InlineExecutor(), Put(model_, "a")).ok());
  now_ += uint64_t{25} * 60 * 60 * 1000 << kLogicalBits;
  Collect(now_);
  EXPECT_TRUE(GarbageAt(now_).empty());
}

}  // namespace
}  // namespace tinykv::txn
