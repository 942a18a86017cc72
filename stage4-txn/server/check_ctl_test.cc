// This test runs `tinykv-ctl` on three real servers with transactions.
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "common/base/text_test_util.h"
#include "graders/process/tinykv_ctl_test_util.h"
#include "stage2-raftkv/server/damaged_data_test_util.h"
#include "stage2-raftkv/server/stage2_server_test_util.h"

namespace tinykv::ctl {
namespace {

class CheckCtl : public TinyKvCtl {
 protected:
  std::string DataOf(int store) const { return Path(Concat("store-", store)); }

  void StartAll() {
    const std::string stores =
        Concat("1=", addresses_[0], ",2=", addresses_[1], ",3=", addresses_[2]);
    for (const int store : {1, 2, 3}) {
      servers_[store] = std::make_unique<StoreProcess>(
          std::vector<std::string>{"--data", DataOf(store), "--listen", addresses_[store - 1],
                                   "--status-listen", Local(FreePort()), "--cluster.store-id",
                                   Concat(store), "--cluster.stores", stores, "--cluster.id", "1",
                                   "--cluster.new", "true", "--engine.zstd-level", "0",
                                   "--engine.block-cache-bytes", "0"},
          Path(Concat("errors-", store)));
    }
    ASSERT_TRUE(Succeeds({"cluster"}));
  }

  Result Command(std::vector<std::string> words) {
    words.insert(words.begin(), {"--address", addresses_[0], "--deadline", "20s"});
    return Run(std::move(words));
  }

  // Repeats a command until its exit status is 0.
  bool Succeeds(const std::vector<std::string>& words) {
    const Duration end = SystemClock().Now() + kTimeout;
    while (Command(words).exit != 0) {
      if (SystemClock().Now() > end) return false;
    }
    return true;
  }

  const std::vector<std::string> addresses_ = {Local(FreePort()), Local(FreePort()),
                                               Local(FreePort())};
  std::map<int, std::unique_ptr<StoreProcess>> servers_;
};

// Two of the three servers are followers, which have never had a timestamp.
TEST_F(CheckCtl, WritesThroughAnyOneAddress) {
  StartAll();
  for (const std::string& address : addresses_) {
    const Result put = Run({"--address", address, "--deadline", "20s", "put", "city", address});
    EXPECT_EQ(put.exit, 0) << put.err;
  }
}

TEST_F(CheckCtl, FindsDamageThatTheStoreThenRepairs) {
  StartAll();
  const Result put = Command({"put", "city", "Hangzhou"});
  ASSERT_EQ(put.exit, 0) << put.err;
  // A start flushes the applied writes to a table. A follower may apply this one only later.
  // The store may also replace or repair the table by itself, before the command has looked at it.
  std::string table;
  Result found;
  for (int start = 0; start < 10 && (table.empty() || found.exit == 0); ++start) {
    servers_.clear();
    StartAll();
    ASSERT_EQ(Command({"get", "city"}).out, "Hangzhou\n");
    const Result intact = Command({"check"});
    ASSERT_EQ(intact.exit, 0) << intact.out;
    EXPECT_TRUE(Contains(intact.out, " bytes checked, no damage\n")) << intact.out;
    table = Overwrite(DataOf(2) + "/kv", ".sst", "Hangzhou");
    found = Command({"--json", "check"});
  }
  ASSERT_NE(table, "");
  EXPECT_EQ(found.exit, 1);
  const std::vector<Json> stores = ParseJsonLines(found.out);
  ASSERT_EQ(stores.size(), 3u) << found.out;
  EXPECT_TRUE(stores[0]["damaged"].empty());
  EXPECT_GT(stores[0]["bytes"], 0);
  ASSERT_EQ(stores[1]["damaged"].size(), 1u) << found.out;
  EXPECT_EQ(JoinPath(DataOf(2), std::string(stores[1]["damaged"][0]["file"])), table);
  EXPECT_FALSE(Contains(found.out, DataOf(2)));

  EXPECT_TRUE(Succeeds({"check"}));
  EXPECT_EQ(Command({"get", "city"}).out, "Hangzhou\n");
  EXPECT_NE(Overwrite(DataOf(2) + "/kv", ".sst", "Hangzhou"), "") << "it has the value again";

  servers_.erase(2);
  const Result missing = Command({"check"});
  EXPECT_EQ(missing.exit, 1);
  EXPECT_TRUE(Contains(missing.out, Concat("store 2 at ", addresses_[1], ": not checked: ")))
      << missing.out;
}

}  // namespace
}  // namespace tinykv::ctl
