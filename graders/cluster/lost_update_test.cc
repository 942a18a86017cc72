// These tests write what they have read before, while the leadership moves between the stores. The
// term in StorageReader::context() must prevent that such a write undoes the write of another
// leader.
#include <gtest/gtest.h>

#include <exception>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "common/base/log.h"
#include "common/base/strings.h"
#include "common/env/coroutine.h"
#include "common/server/error_response.h"
#include "common/storage/region_error.h"
#include "graders/cluster/store_process.h"
#include "graders/cluster/test_seeds.h"
#include "graders/sim/sim_clock.h"
#include "graders/sim/sim_executor.h"
#include "graders/sim/world.h"

namespace tinykv::grading {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

WriteSet Put(const std::string& key, const std::string& value) {
  WriteSet writes;
  writes.Put(ColumnFamily::kDefault, key, value);
  return writes;
}

bool IsStale(const absl::Status& status) {
  const auto error = RegionErrorOf(status);
  return error && error->has_stale_command();
}

// ThreeStores is a cluster with one region. The test moves its leadership.
class ThreeStores {
 public:
  ThreeStores(uint64_t seed, bool lease) : world_({.seed = seed}) {
    StoreSetup setup{.options = {.cluster_id = 9, .random_seed = seed * 31}, .stores = {1, 2, 3}};
    if (lease) setup.options.raft.lease = {.tick_interval = setup.options.tick_interval};
    sim::SimClock clock;
    sim::SimExecutor background(clock);
    for (const uint64_t id : setup.stores) {
      world_.AddNode({}, [this, setup](sim::Machine& machine) {
        auto process = std::make_unique<StoreProcess>(machine, setup);
        EXPECT_TRUE(process->error().ok()) << process->error();
        stores_[machine.id()] = process.get();
        return process;
      });
      const absl::Status status = PrepareStore(world_.machine(id).disk(), background, setup, id);
      EXPECT_TRUE(status.ok()) << status;
    }
    for (const uint64_t id : setup.stores) world_.Start(id);
    EXPECT_TRUE(world_.RunUntil([this] { return Leader() != 0; }, seconds(10)));
  }

  sim::World& world() { return world_; }
  StoreProcess& store(uint64_t id) { return *stores_.at(id); }

  // Returns the store that leads in the latest term, or 0.
  uint64_t Leader() const {
    uint64_t leader = 0;
    std::optional<raft::Term> latest;
    for (const auto& [id, store] : stores_) {
      const auto term = store->TermLed();
      if (!term || (latest && *latest > *term)) continue;
      latest = term;
      leader = id;
    }
    return leader;
  }

  // Cuts off the leader until another store leads.
  void ReplaceLeader() {
    EXPECT_TRUE(world_.RunUntil([this] { return Leader() != 0; }, seconds(30)));
    const uint64_t leader = Leader();
    world_.network().Isolate(leader);
    const auto is_replaced = [&] { return Leader() != 0 && Leader() != leader; };
    EXPECT_TRUE(world_.RunUntil(is_replaced, seconds(30)));
    world_.network().RepairAll();
    world_.RunFor(seconds(1));
  }

  // Runs the world until the call ends, and returns its result.
  template <typename T>
  T Await(uint64_t store, asio::awaitable<T> call) {
    const auto result = std::make_shared<std::optional<T>>();
    StartCoroutine(AsioExecutor(stores_.at(store)->requests()), std::move(call),
                   [result](const std::exception_ptr& error, T value) {
                     if (error) std::rethrow_exception(error);
                     *result = std::move(value);
                   });
    EXPECT_TRUE(world_.RunUntil([&] { return result->has_value(); }, seconds(30)));
    return std::move(*result).value();
  }
  absl::Status Write(uint64_t at, const kvrpcpb::Context& context, const std::string& value) {
    return Await(at, store(at).storage().Write(context, Put("k", value)));
  }
  std::unique_ptr<StorageReader> Reader(uint64_t at) {
    auto reader = Await(at, store(at).storage().Reader({}));
    EXPECT_TRUE(reader.ok()) << reader.status();
    return *std::move(reader);
  }
  std::string Read(uint64_t at) {
    return Reader(at)->Get(ColumnFamily::kDefault, "k")->value_or("");
  }

 private:
  sim::World world_;
  std::map<uint64_t, StoreProcess*> stores_;
};

class LostUpdateTest : public testing::TestWithParam<bool> {
 protected:
  LostUpdateTest() { log::SetLevel(log::Level::kOff); }
  ~LostUpdateTest() override { log::SetLevel(log::Level::kInfo); }
};

INSTANTIATE_TEST_SUITE_P(WithAndWithoutLease, LostUpdateTest, testing::Bool());

TEST_P(LostUpdateTest, AWriteIsRefusedIfAnotherStoreHasLedSinceItsRead) {
  ThreeStores cluster(1, GetParam());
  const uint64_t home = cluster.Leader();
  ASSERT_TRUE(cluster.Write(home, {}, "0").ok());
  kvrpcpb::Context context = cluster.Reader(home)->context();
  EXPECT_TRUE(cluster.Write(home, context, "1").ok());

  cluster.ReplaceLeader();
  ASSERT_TRUE(cluster.Write(cluster.Leader(), {}, "2").ok());
  while (cluster.Leader() != home) cluster.ReplaceLeader();

  const absl::Status status = cluster.Write(home, context, "lost");
  EXPECT_TRUE(IsStale(status)) << status;
  EXPECT_EQ(cluster.Read(home), "2");
  // Without the term, the same write would undo that of the other leader.
  context.clear_term();
  EXPECT_TRUE(cluster.Write(home, context, "lost").ok());
  EXPECT_EQ(cluster.Read(home), "lost");
}

// The read is confirmed at once, but has to wait for the applier. Meanwhile, another store leads.
TEST_P(LostUpdateTest, AReadBelongsToTheTermInWhichItWasConfirmed) {
  ThreeStores cluster(2, GetParam());
  const uint64_t home = cluster.Leader();
  const raft::Term term = cluster.store(home).TermLed().value();
  cluster.store(home).Hold(StoreActor::kApply, seconds(20));
  kvrpcpb::Context other_term;
  other_term.set_term(term - 1);  // Such a read cannot use the lease.
  std::optional<kvrpcpb::Context> context;
  const auto read = [](RaftStorage& storage, kvrpcpb::Context asked,
                       std::optional<kvrpcpb::Context>& found) -> asio::awaitable<void> {
    const auto reader = co_await storage.Reader(asked);
    EXPECT_TRUE(reader.ok()) << reader.status();
    if (reader.ok()) found = (*reader)->context();
  };
  const auto executor = AsioExecutor(cluster.store(home).requests());
  const kvrpcpb::Context any_term;  // It must outlive the write.
  StartCoroutine(executor, cluster.store(home).storage().Write(any_term, Put("k", "1")),
                 [](const std::exception_ptr&, const absl::Status&) {});
  cluster.world().RunFor(milliseconds(500));
  StartCoroutine(executor, read(cluster.store(home).storage(), other_term, context));
  cluster.world().RunFor(milliseconds(500));
  EXPECT_FALSE(context.has_value());

  cluster.ReplaceLeader();
  EXPECT_TRUE(cluster.world().RunUntil([&] { return context.has_value(); }, seconds(60)));
  EXPECT_EQ(context->term(), term);
}

// Each store increments the counters, one increment of a counter at a time. Two acknowledged
// increments with the same result would mean that one of them is lost.
TEST_P(LostUpdateTest, NoIncrementIsLostWhileTheLeaderChanges) {
  for (uint64_t seed = 1; seed <= TestSeeds(20); ++seed) {
    bool is_over = false;
    std::map<std::string, std::multiset<uint64_t>> written;
    const auto increment = [&](StoreProcess& store, std::string key,
                               Random random) -> asio::awaitable<void> {
      while (!is_over) {
        const auto reader = co_await store.storage().Reader({});
        if (reader.ok()) {
          const auto value = (*reader)->Get(ColumnFamily::kDefault, key);
          const uint64_t next = std::stoull(value->value_or("0")) + 1;
          co_await SleepFor(store.requests(), milliseconds(random.Uniform(5000)));
          const absl::Status status =
              co_await store.storage().Write((*reader)->context(), Put(key, Concat(next)));
          if (status.ok()) written[key].insert(next);
        }
        co_await SleepFor(store.requests(), milliseconds(random.Between(1, 300)));
      }
    };
    ThreeStores cluster(seed, GetParam());
    for (uint64_t id = 1; id <= 3; ++id) {
      StoreProcess& store = cluster.store(id);
      for (const char* key : {"a", "b", "c", "d", "e"}) {
        StartCoroutine(AsioExecutor(store.requests()),
                       increment(store, key, cluster.world().random().Fork()));
      }
    }
    for (int i = 0; i < 20; ++i) {
      cluster.ReplaceLeader();
      cluster.world().RunFor(milliseconds(cluster.world().random().Uniform(3000)));
    }
    is_over = true;
    EXPECT_EQ(written.size(), 5u);
    for (const auto& [key, values] : written) {
      const std::set<uint64_t> distinct(values.begin(), values.end());
      EXPECT_EQ(values.size(), distinct.size()) << "seed " << seed << ": lost an update of " << key;
    }
  }
}

// Clients take every error in the response to a commit for "not done".
TEST_P(LostUpdateTest, NoCommitIsStoredWhoseResponseHasAnError) {
  size_t stored_after_failure = 0;
  for (uint64_t seed = 1; seed <= TestSeeds(5); ++seed) {
    bool is_over = false;
    std::map<std::string, absl::Status> failures;
    const auto write = [&](StoreProcess& store, uint64_t writer) -> asio::awaitable<void> {
      for (int i = 0; !is_over; ++i) {
        const std::string key = Concat(store.id(), "-", writer, "-", i);
        const absl::Status status = co_await store.storage().Write({}, Put(key, "v"));
        if (status.ok()) continue;
        failures[key] = status;
        co_await SleepFor(store.requests(), milliseconds(500));
      }
    };
    ThreeStores cluster(seed, GetParam());
    for (uint64_t writer = 0; writer < 12; ++writer) {
      StoreProcess& store = cluster.store(writer % 3 + 1);
      StartCoroutine(AsioExecutor(store.requests()), write(store, writer));
    }
    cluster.world().RunFor(milliseconds(cluster.world().random().Between(100, 300)));
    cluster.world().network().Isolate(cluster.Leader());
    is_over = true;
    cluster.world().RunFor(seconds(30));
    cluster.world().network().RepairAll();
    cluster.world().RunFor(seconds(5));
    const auto reader = cluster.Reader(cluster.Leader());
    for (const auto& [key, status] : failures) {
      if (!reader->Get(ColumnFamily::kDefault, key)->has_value()) continue;
      ++stored_after_failure;
      EXPECT_TRUE(LeavesCommitOpen(kvrpcpb::CommitRequest(), status))
          << "seed " << seed << ": " << key << " is stored after " << status;
    }
  }
  EXPECT_GT(stored_after_failure, 0u);
}

}  // namespace
}  // namespace tinykv::grading
