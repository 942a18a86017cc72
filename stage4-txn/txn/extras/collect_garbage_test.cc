// These tests check the promises of the handlers that collect garbage.
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>

#include "common/base/status.h"
#include "common/env/coroutine.h"
#include "graders/sim/sim_store.h"
#include "stage4-txn/txn/txn_handlers.h"

namespace tinykv::txn {
namespace {

// SlowStorage holds all writes until Release().
class SlowStorage final : public Storage {
 public:
  explicit SlowStorage(Storage& storage) : storage_(storage) {}

  asio::awaitable<absl::Status> Write(const kvrpcpb::Context& context, WriteSet writes) override {
    const kvrpcpb::Context kept = context;
    if (is_holding_) {
      co_await AwaitCallback<bool>([this](auto done) { held_ = std::move(done); });
    }
    co_return co_await storage_.Write(kept, std::move(writes));
  }
  asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> Reader(
      const kvrpcpb::Context& context) override {
    return storage_.Reader(context);
  }

  void Hold() { is_holding_ = true; }
  void Release() {
    is_holding_ = false;
    std::exchange(held_, nullptr)(true);
  }

 private:
  Storage& storage_;
  bool is_holding_ = false;
  absl::AnyInvocable<void(bool)> held_;
};

class CollectGarbageTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(store_.Start().ok());
    storage_.emplace(store_.storage());
    SchedulerAnswers scheduler;
    scheduler.safe_point = [this]() -> asio::awaitable<absl::StatusOr<uint64_t>> {
      co_return safe_point_;
    };
    handlers_.emplace(*storage_, store_.executor(), TxnLimits(), std::move(scheduler));
  }

  static kvrpcpb::PrewriteRequest PrewriteOf(const std::string& key, uint64_t start) {
    kvrpcpb::PrewriteRequest request;
    request.set_start_version(start);
    request.set_primary_lock(key);
    request.add_mutations()->set_key(key);
    return request;
  }

  grading::SimStore store_{{.seed = 1}};
  uint64_t safe_point_ = 0;
  std::optional<SlowStorage> storage_;
  std::optional<TxnHandlers> handlers_;
};

// After the search, the records that say how old transactions have ended may be deleted. So no lock
// of such a transaction may appear later.
TEST_F(CollectGarbageTest, FindsTheLocksOfRunningPrewrites) {
  const kvrpcpb::PrewriteRequest prewrite = PrewriteOf("k", 10);
  storage_->Hold();
  const auto written = sim::Spawn(store_.executor(), handlers_->KvPrewrite(prewrite));
  while (store_.RunOne()) {
  }
  safe_point_ = 20;
  kvrpcpb::ScanLockRequest search;
  search.set_max_version(20);
  const auto found = sim::Spawn(store_.executor(), handlers_->KvScanLock(search));
  while (store_.RunOne()) {
  }
  EXPECT_FALSE(found->done());
  storage_->Release();
  while (store_.RunOne()) {
  }
  ASSERT_TRUE(written->done() && found->done());
  EXPECT_TRUE(written->Take()->errors().empty());
  EXPECT_EQ(found->Take()->locks().size(), 1);

  const kvrpcpb::PrewriteRequest late = PrewriteOf("x", 20);
  EXPECT_FALSE(store_.RunToEnd(handlers_->KvPrewrite(late))->ok());
  const kvrpcpb::PrewriteRequest next = PrewriteOf("x", 21);
  EXPECT_TRUE(store_.RunToEnd(handlers_->KvPrewrite(next))->ok());
}

TEST_F(CollectGarbageTest, ReturnsLocksInPages) {
  for (const std::string key : {"a", "b", "c"}) {
    const kvrpcpb::PrewriteRequest prewrite = PrewriteOf(key, 10);
    ASSERT_TRUE(store_.RunToEnd(handlers_->KvPrewrite(prewrite))->ok());
  }
  kvrpcpb::ScanLockRequest search;
  search.set_max_version(9);
  EXPECT_TRUE((*store_.RunToEnd(handlers_->KvScanLock(search)))->locks().empty());
  search.set_max_version(10);
  search.set_limit(2);
  const auto first = *store_.RunToEnd(handlers_->KvScanLock(search));
  ASSERT_EQ(first->locks().size(), 2);
  search.set_start_key(first->next_key());
  const auto rest = *store_.RunToEnd(handlers_->KvScanLock(search));
  ASSERT_EQ(rest->locks().size(), 1);
  EXPECT_EQ(rest->locks(0).key(), "c");
  EXPECT_EQ(rest->next_key(), "");
}

// If the safe point of the cluster were lower, readers could still need the versions.
TEST_F(CollectGarbageTest, NeverDeletesBeyondTheSafePoint) {
  safe_point_ = 20;
  kvrpcpb::GCRequest request;
  request.set_safe_point(21);
  const auto refused = *store_.RunToEnd(handlers_->KvGC(request));
  EXPECT_TRUE(absl::IsInvalidArgument(refused.status())) << refused.status();
  request.set_safe_point(20);
  EXPECT_TRUE(store_.RunToEnd(handlers_->KvGC(request))->ok());
}

}  // namespace
}  // namespace tinykv::txn
