// These tests compare what a ChangeStream returns with the versions in the database.
#include "common/client/txn/change_stream.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <deque>
#include <string>
#include <tuple>
#include <vector>

#include "common/base/status.h"
#include "common/base/text_test_util.h"
#include "common/env/coroutine.h"
#include "graders/sim/model_storage.h"
#include "graders/sim/sim_store.h"
#include "graders/txn/sim_txn_link.h"
#include "graders/txn/sim_txn_server.h"
#include "graders/txn/txn_workload.h"

namespace tinykv::grading {
namespace {

// WatchedWorld has clients that write and a client that watches. Messages get lost, late or
// repeated, regions split and move, and writers die in the middle of their commits.
class WatchedWorld {
 public:
  explicit WatchedWorld(uint64_t seed) : random_(seed), store_({.seed = seed}) {
    TKV_CHECK(store_.Start().ok());
    const SimTxnServer::Faults store_faults = {.held = faults_.held,
                                               .no_timestamp = faults_.no_timestamp};
    server_.emplace(store_.storage(), store_.executor(), store_.clock(), store_faults,
                    random_.Fork());
  }

  // Returns what the watcher has received until all writers have ended.
  std::vector<Change> Run(const std::string& start, const std::string& end) {
    const auto workload = static_cast<TxnWorkload>(random_.Uniform(kTxnWorkloads));
    for (int i = 0; i < 3; ++i) {
      sim::Spawn(store_.executor(), Write(workload, NewDatabase(faults_), random_.Fork()));
    }
    TxnFaults immortal = faults_;
    immortal.deaths_per_10000 = 0;
    sim::Spawn(store_.executor(), Watch(NewDatabase(immortal), start, end, false));
    while (store_.RunOne()) {
    }
    during_writes_ = received_.size();
    sim::Spawn(store_.executor(), Watch(NewDatabase({}), start, end, true));
    while (store_.RunOne()) {
    }
    return received_;
  }

  std::vector<Change> Committed(const std::string& start, const std::string& end) {
    std::vector<Change> all;
    const auto versions = store_.RunToEnd(server_->AllVersions());
    for (const check::CommittedVersion& version : versions->value()) {
      if (version.kind == check::TxnStep::Kind::kLock) continue;
      if (version.key < start || (!end.empty() && version.key >= end)) continue;
      all.push_back({.timestamp = version.commit, .key = version.key});
      if (version.kind == check::TxnStep::Kind::kPut) all.back().value = version.value;
    }
    std::ranges::sort(all, {}, [](const Change& one) { return std::tie(one.timestamp, one.key); });
    return all;
  }

  size_t during_writes() const { return during_writes_; }

 private:
  Database& NewDatabase(const TxnFaults& faults) {
    links_.emplace_back(*server_, store_.executor(), store_.clock(), faults, TxnWorkloadBounds(),
                        random_.Fork());
    return databases_.emplace_back(
        links_.back(), store_.clock(), store_.executor(),
        TransactionOptions{.seed = random_.Next(), .isolation = IsolationLevel::kSnapshot});
  }

  asio::awaitable<bool> Write(TxnWorkload workload, Database& database, Random random) {
    for (int i = 0; i < 10; ++i) {
      co_await SleepFor(store_.executor(), std::chrono::milliseconds(random.Uniform(30)));
      co_await RunRandomTxn(workload, database, recorder_, Concat("writer ", i), random.Fork());
    }
    co_return true;
  }

  // Half of the calls use a new stream, which knows only the timestamp of the last one.
  asio::awaitable<bool> Watch(Database& database, std::string start, std::string end,
                              bool ends_when_idle) {
    const WatchOptions options = {.interval = std::chrono::milliseconds(10),
                                  .batch_bytes_max = random_.OneIn(3) ? size_t{200} : 1 << 20,
                                  .disk_bytes_max = random_.Uniform(3) * 1000};
    ChangeStream stream = database.Watch(start, end, timestamp_, options);
    for (int calls = 0; calls < (ends_when_idle ? 200 : 40); ++calls) {
      if (calls % 2 == 0) stream = database.Watch(start, end, timestamp_, options);
      const auto changes = co_await stream.Next();
      timestamp_ = stream.timestamp();
      if (!changes.ok()) continue;
      if (changes->empty() && ends_when_idle) break;
      received_.insert(received_.end(), changes->begin(), changes->end());
    }
    co_return true;
  }

  Random random_;
  const TxnFaults faults_ = DrawTxnFaults(random_);
  SimStore store_;
  std::optional<SimTxnServer> server_;
  std::deque<SimTxnLink> links_;
  std::deque<Database> databases_;
  TxnRecorder recorder_;
  uint64_t timestamp_ = 0;
  std::vector<Change> received_;
  size_t during_writes_ = 0;
};

std::string LinesOf(const std::vector<Change>& changes) {
  std::string lines;
  for (const Change& change : changes) {
    lines += Concat(change.timestamp, ' ', change.key, ' ',
                    change.value ? Quote(*change.value, SIZE_MAX) : "deleted", '\n');
  }
  return lines;
}

TEST(ChangeStream, ReturnsEachChangeOnceAndInOrderDespiteFaults) {
  constexpr uint64_t kSeeds = 500;
  size_t during_writes = 0;
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    WatchedWorld world(seed);
    const std::string start = seed % 2 == 0 ? "" : "b";
    const std::string end = seed % 3 == 0 ? "dc" : "";
    const std::vector<Change> received = world.Run(start, end);
    ASSERT_EQ(LinesOf(received), LinesOf(world.Committed(start, end))) << "seed " << seed;
    during_writes += world.during_writes();
  }
  EXPECT_GT(during_writes, kSeeds * 5);
}

class CalmChanges : public testing::Test {
 protected:
  ~CalmChanges() override { executor_.RunUntilIdle(); }

  template <typename T>
  T Run(asio::awaitable<T> coroutine) {
    const auto pending = sim::Spawn(executor_, std::move(coroutine));
    while (!pending->done() && executor_.RunOne()) {
    }
    return pending->Take();
  }
  void PutKeys(int count) {
    const auto body = [count](Transaction& txn) -> asio::awaitable<absl::Status> {
      for (int i = 0; i < count; ++i) txn.Put(Concat("key ", i), "value");
      co_return absl::OkStatus();
    };
    ASSERT_TRUE(Run(database_.Run(body)).ok());
  }

  sim::SimClock clock_;
  sim::SimExecutor executor_{clock_};
  ModelStorage storage_{executor_};
  SimTxnServer server_{storage_, executor_, clock_, {}, Random(1)};
  SimTxnLink link_{server_, executor_, clock_, {}, TxnWorkloadBounds(), Random(1)};
  Database database_{link_, clock_, executor_, {.seed = 0, .isolation = IsolationLevel::kSnapshot}};
};

TEST_F(CalmChanges, ComeInPagesAndThenWithoutReadingTheWholeRange) {
  for (uint64_t i = 0; i < 9000; ++i) {
    const txn::VersionKey version = {.key = Concat("old ", i / 3), .timestamp = 10 + i % 3};
    storage_.content()[{ColumnFamily::kWrite, Encode(version)}] =
        Encode(txn::WriteRecord{.short_value = "value"});
  }
  ChangeStream stream = database_.Watch("", "", 0);
  EXPECT_EQ(Run(stream.Next())->size(), 9000u);
  EXPECT_TRUE(Run(stream.Next())->empty());
  PutKeys(2);
  const int64_t steps = storage_.seen().iterator_steps;
  EXPECT_EQ(Run(stream.Next())->size(), 2u);
  EXPECT_LT(storage_.seen().iterator_steps - steps, 20);
}

TEST_F(CalmChanges, AreReadOnlyOnceHoweverLargeTheBacklog) {
  for (int i = 0; i < 50; ++i) PutKeys(5);
  ChangeStream in_memory = database_.Watch("", "", 0);
  const std::vector<Change> all = Run(in_memory.Next()).value();
  ChangeStream stream = database_.Watch("", "", 0, {.batch_bytes_max = 2000});
  std::vector<Change> received = Run(stream.Next()).value();
  ASSERT_LT(received.size(), all.size() / 5);
  ChangeStream copy = stream;
  EXPECT_EQ(Run(copy.Next())->front(), all[received.size()]);
  const int64_t steps = storage_.seen().iterator_steps;
  for (size_t calls = 0; calls < all.size() && received.size() < all.size(); ++calls) {
    const std::vector<Change> changes = Run(stream.Next()).value();
    received.insert(received.end(), changes.begin(), changes.end());
  }
  EXPECT_EQ(LinesOf(received), LinesOf(all));
  EXPECT_EQ(storage_.seen().iterator_steps, steps);
}

TEST_F(CalmChanges, AreAnErrorIfSomeMayBeDeleted) {
  PutKeys(1);
  ChangeStream stream = database_.Watch("", "", server_.NewTimestamp());
  PutKeys(1);
  PutKeys(1);
  ASSERT_TRUE(Run(database_.CollectGarbage(server_.NewTimestamp())).ok());
  EXPECT_TRUE(Contains(Run(stream.Next()).status().ToString(), "may have been deleted"));
}

}  // namespace
}  // namespace tinykv::grading
