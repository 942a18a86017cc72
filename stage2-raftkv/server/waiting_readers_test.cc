#include "stage2-raftkv/server/waiting_readers.h"

#include <gtest/gtest.h>

#include <thread>

#include "common/env/coroutine.h"
#include "common/env/wait_for.h"

namespace tinykv {
namespace {

// Like a leader without a lease, it gives out its readers on the thread of Raft.
class ConfirmingStorage final : public Storage {
 public:
  explicit ConfirmingStorage(Executor& raft) : raft_(raft) {}

  asio::awaitable<absl::Status> Write(const kvrpcpb::Context&, WriteSet) override {
    co_return absl::OkStatus();
  }
  asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> Reader(
      const kvrpcpb::Context&) override {
    if (!has_lease) co_await SwitchTo(raft_);
    opened_on = std::this_thread::get_id();
    co_return nullptr;
  }

  bool has_lease = false;
  std::thread::id opened_on;

 private:
  Executor& raft_;
};

asio::awaitable<std::thread::id> ThreadOfRead(Storage& storage) {
  const kvrpcpb::Context context;
  const auto reader = co_await storage.Reader(context);
  EXPECT_TRUE(reader.ok());
  co_return std::this_thread::get_id();
}

TEST(WaitingReaders, OnlyAReadOnTheThreadOfRaftChangesItsThread) {
  const auto raft = MakeThreadExecutor({.name = "raft"});
  const auto readers = MakeThreadExecutor({.name = "reads"});
  ConfirmingStorage below(*raft);
  MarkThreadOfRaft(*raft);
  const auto storage = WithReadersOffRaft(below, *readers);
  const std::thread::id after_wait = WaitFor(InlineExecutor(), ThreadOfRead(*storage));
  EXPECT_NE(after_wait, below.opened_on);
  below.has_lease = true;
  EXPECT_EQ(WaitFor(InlineExecutor(), ThreadOfRead(*storage)), std::this_thread::get_id());
}

}  // namespace
}  // namespace tinykv
