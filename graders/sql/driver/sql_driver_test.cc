// These tests use a real scheduler and real stores as a SQL server does.
#include "graders/sql/driver/sql_driver.h"

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "common/base/text_test_util.h"
#include "common/client/cluster_status.h"
#include "graders/process/child_process.h"
#include "graders/process/tinykv_ctl_test_util.h"
#include "stage2-raftkv/server/stage2_server_test_util.h"

namespace tinykv::grading {
namespace {

using Amounts = SqlDriver::Amounts;
using Source = SqlDriver::Source;

const absl::Status kOk;

class SqlCluster : public ctl::TinyKvCtl {
 protected:
  void SetUp() override {
    Start("tinyscheduler-server", scheduler_,
          {"--cluster.stores=1=" + scheduler_, "--cluster.new=true"});
    AddStore();
    ASSERT_EQ(driver_.Start(scheduler_), kOk);
  }

  void Start(const std::string& program, const std::string& address,
             std::vector<std::string> words) {
    words.insert(words.begin(), {ProgramPath(program), "--listen=" + address,
                                 "--status-listen=127.0.0.1:0", "--data=" + Path(address)});
    servers_[address] = ChildProcess::Start(words, Path(address + ".log")).value();
    ASSERT_TRUE(servers_[address]->ReadLine().ok()) << ctl::ReadFile(Path(address + ".log"));
  }

  void AddStore() {
    const std::string address = Local(FreePort());
    Start("stage4-server", address, {"--cluster.scheduler=" + scheduler_});
    stores_ += Concat(stores_.empty() ? "" : ",", address);
  }

  ctl::Result Ctl(std::vector<std::string> words) {
    words.insert(words.begin(), {"--address", stores_, "--deadline", "60s"});
    return Run(std::move(words));
  }

  // Calls `is_done` with the region of `key` until it returns true.
  void Until(const std::string& key,
             absl::FunctionRef<bool(const ClusterStatus&, const RegionLeader&)> is_done) {
    const auto attempt = [&]() -> absl::Status {
      TKV_ASSIGN_OR_RETURN(const ClusterStatus cluster, ReadClusterStatus({.address = stores_}));
      const RegionLeader* region = cluster.FindKey(key);
      return region != nullptr && is_done(cluster, *region) ? kOk : Unavailable("the time is over");
    };
    ASSERT_EQ(driver_.link().Retry(attempt), kOk);
  }

  void SplitAtRow(int64_t id) {
    const std::string key = RowKey(SqlDriver::kTable, id);
    Until(key, [&](const ClusterStatus&, const RegionLeader& led) {
      if (led.region.start_key() == key) return true;
      Ctl({"region", "split", Concat(led.region_id), Escape(key)});
      return false;
    });
  }

  void KillLeaderOfRow(int64_t id) {
    Until(RowKey(SqlDriver::kTable, id),
          [&](const ClusterStatus& cluster, const RegionLeader& led) {
            for (const StoreCondition& store : cluster.stores) {
              if (store.store_id == led.store_id) return servers_.erase(store.address) == 1;
            }
            return false;
          });
  }

  void Replace(const Amounts& rows) {
    ASSERT_EQ(driver_.Run([&](SqlTxn& txn) { return driver_.Replace(txn, rows); }), kOk);
    for (const auto& [id, amount] : rows) expected_[id] = amount;
  }

  // Writes random amounts to every `step`th of 1,200 rows.
  void ReplaceEvery(int64_t step) {
    Amounts rows;
    for (int64_t id = 0; id < 1200; id += step)
      rows[id] = static_cast<int64_t>(random_.Uniform(200)) - 50;
    Replace(rows);
  }

  SqlTxn Begin() { return SqlTxn::Begin(driver_.link()).value(); }

  // Reads the table in all ways. Returns the number of locks that were resolved.
  int CheckRows() {
    SqlTxn txn = Begin();
    int64_t sum = 0;
    for (const auto& [id, amount] : expected_) sum += std::max<int64_t>(amount, 0);
    EXPECT_EQ(SqlDriver::SumOfPositive(txn).value(), sum);
    EXPECT_EQ(SqlDriver::SelectAll(txn, Source::kRows).value(), expected_);
    EXPECT_EQ(txn.Scan({RowKey(SqlDriver::kTable, 0), "u"}).value().size(), expected_.size());
    return txn.resolved_locks();
  }

  const std::string scheduler_ = Local(FreePort());
  std::string stores_;
  std::map<std::string, std::unique_ptr<ChildProcess>> servers_;  // by address
  SqlDriver driver_;
  Amounts expected_;
  Random random_{1};
};

TEST_F(SqlCluster, ReadersCommitTheSecondariesOfOthers) {
  ReplaceEvery(1);
  SplitAtRow(700);
  EXPECT_GT(CheckRows(), 0);
  EXPECT_GT(driver_.link().regions_from_errors(), 1);

  Replace({{1, 7}, {5000, 8}});
  SqlTxn scanner = Begin();
  EXPECT_EQ(scanner.Scan({"t", "u"}).value().size(), expected_.size());
  EXPECT_EQ(scanner.resolved_locks(), 1);
}

TEST_F(SqlCluster, ReadersRollBackWhatADeadServerHasLeft) {
  SplitAtRow(2);
  Replace({{1, 10}, {2, 20}});
  SqlTxn dead = Begin();
  ASSERT_EQ(driver_.Replace(dead, {{1, 11}, {2, 21}, {3, 31}}), kOk);
  ASSERT_EQ(dead.Prewrite(/*ttl_ms=*/200), kOk);
  EXPECT_EQ(CheckRows(), 2);
  EXPECT_TRUE(absl::IsAborted(dead.CommitPrimary()));
}

TEST_F(SqlCluster, TheSlowerOfTwoWritersKeepsItsSnapshotAndFails) {
  SplitAtRow(2);
  Replace({{1, 10}, {2, 20}});
  SqlTxn slow = Begin();
  Replace({{2, 25}});
  EXPECT_EQ(SqlDriver::SumOfPositive(slow).value(), 30);
  ASSERT_EQ(driver_.Replace(slow, {{1, 0}, {2, 30}}), kOk);
  EXPECT_TRUE(absl::IsAborted(slow.Prewrite()));
  EXPECT_EQ(CheckRows(), 0);
}

TEST_F(SqlCluster, AnUnknownPlanIsAnErrorOfTheStatement) {
  tipb::DAGRequest plan = PlanOfTable({ColumnOf(1, /*mysql_type=*/246)});
  EXPECT_TRUE(absl::IsInvalidArgument(Begin().Select(plan, {"t", "u"}).status()));
  CheckRows();
}

TEST_F(SqlCluster, AnIndexIsCompleteAlthoughRowsChangeRegionsSplitAndAStoreDies) {
  AddStore();
  AddStore();
  Until("", [](const ClusterStatus& cluster, const RegionLeader&) {
    return std::all_of(cluster.stores.begin(), cluster.stores.end(), [](const auto& store) {
      return store.status.peers_size() == 1 && store.status.peers(0).region().peers_size() == 3;
    });
  });
  ReplaceEvery(1);
  int64_t batches = 0;
  const auto meanwhile = [&] {
    if (++batches % 2 == 0) ReplaceEvery(97);  // This is a conflict for the batch.
    if (batches <= 3) SplitAtRow(batches * 300);
    if (batches == 5) KillLeaderOfRow(600);
    CheckRows();
  };
  ASSERT_EQ(driver_.CreateIndex(meanwhile), kOk);
  EXPECT_EQ(batches, 9);

  SqlDriver restarted;
  ASSERT_EQ(restarted.Start(scheduler_), kOk);
  ASSERT_EQ(restarted.Run([&](SqlTxn& txn) { return restarted.Replace(txn, {{7, 1000}}); }), kOk);
  expected_[7] = 1000;
  SqlTxn reader = Begin();
  EXPECT_EQ(SqlDriver::SelectAll(reader, Source::kIndexEntries).value(), expected_);
  CheckRows();
}

TEST_F(SqlCluster, TinyKvCtlShowsTables) {
  Replace({{1, 10}, {2, -20}, {3, 30}});
  ASSERT_EQ(driver_.CreateIndex([] {}), kOk);
  SplitAtRow(2);
  EXPECT_EQ(Ctl({"table"}).out,
            "table        id  columns  indexes\n"
            "shop.orders  45  3        1\n");
  const std::string table = Ctl({"table", "Shop.Orders", "--limit", "2"}).out;
  for (const char* part :
       {"by_amount  amount   no      ready\n", "  index by_amount, rows\n", "  rows\n",
        "2   -20     \"none\"\n2 rows; --limit 0 shows the rest\n"}) {
    EXPECT_TRUE(Contains(table, part)) << table;
  }
  const auto entries =
      ctl::ParseJsonLines(Ctl({"--json", "table", "shop.orders", "--index", "by_amount"}).out);
  ASSERT_EQ(entries.size(), 3u);
  EXPECT_EQ(entries[0]["values"], (ctl::Json{{"amount", -20}, {"(row)", 2}}));
  EXPECT_EQ(Ctl({"table", "--at", "5m"}).out, "no tables\n");
  EXPECT_TRUE(Contains(Ctl({"table", "orders"}).err, "write DATABASE.TABLE"));
  EXPECT_TRUE(Contains(Ctl({"table", "shop.orders", "--index", "x"}).err, "has no index x"));

  const auto definitions = Begin().Scan({"mDB", "mDC"}).value();
  Ctl({"put", Escape(definitions.begin()->first), "[]"});
  EXPECT_TRUE(Contains(Ctl({"table"}).err, "not in TinySQL's format"));
}

}  // namespace
}  // namespace tinykv::grading
