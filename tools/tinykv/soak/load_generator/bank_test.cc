// This test runs a whole cluster of stage4-server processes with a scheduler.
#include "tools/tinykv/soak/load_generator/bank.h"

#include <gtest/gtest.h>

#include <memory>
#include <sstream>
#include <string>
#include <vector>

#include "common/base/key_codec.h"
#include "common/client/cluster_status.h"
#include "common/client/region_change.h"
#include "graders/process/child_process.h"
#include "stage2-raftkv/server/stage2_server_test_util.h"
#include "tools/tinykv/soak/load_generator/cluster_load.h"

namespace tinykv::soak {
namespace {

constexpr uint32_t kAccounts = 20;

class BankTest : public Stage2Server {
 protected:
  BankTest() {
    const std::string address = Local(FreePort());
    auto scheduler = ChildProcess::Start(
        {ProgramPath("tinyscheduler-server"), "--listen", address, "--status-listen", Local(0),
         "--data", directory_.path() + "/scheduler", "--cluster.stores", "1=" + address,
         "--cluster.new", "true"},
        directory_.path() + "/errors-scheduler");
    EXPECT_TRUE(scheduler.ok()) << scheduler.status();
    scheduler_ = *std::move(scheduler);
    flags_ = {
        {"--cluster.scheduler", address}, {"--cluster.store-id", "0"}, {"--cluster.stores", ""}};
    for (const auto& [store, place] : places_) Start(store, flags_);
  }

  // Returns whether all stores work, and each region has a leader and three peers.
  bool IsWhole() const {
    const auto cluster = ReadClusterStatus({.address = Addresses()});
    if (!cluster.ok() || !cluster->IsWhole() || cluster->regions.empty()) return false;
    for (const RegionLeader& region : cluster->regions) {
      if (region.region.peers_size() != 3) return false;
    }
    return true;
  }

  // Splits a region at an account. Returns the store that leads the accounts from this one on.
  int SplitAt(uint64_t account) const {
    const std::string key = Bank::AccountKey(account);
    int leader = 0;
    EXPECT_TRUE(Eventually([&] {
      const auto cluster = ReadClusterStatus({.address = Addresses()});
      const RegionLeader* region = cluster.ok() ? cluster->FindKey(key) : nullptr;
      if (region == nullptr) return false;
      for (const StoreCondition& store : cluster->stores) {
        for (const auto& [number, place] : places_) {
          if (store.store_id == region->store_id && store.address == place.address) leader = number;
        }
      }
      if (region->region.start_key() == key) return leader != 0;
      kvrpcpb::ChangeRegionRequest split;
      split.mutable_context()->set_region_id(region->region_id);
      *split.mutable_context()->mutable_region_epoch() = region->region.region_epoch();
      split.set_split_at(EncodeBytes(key));
      ChangeRegion({.address = Addresses()}, split).IgnoreError();
      return false;
    }));
    return leader;
  }

  std::unique_ptr<ChildProcess> scheduler_;
  Flags flags_;
  Mutex mutex_;
  std::vector<std::string> violations_;  // is read only while the load is stopped
};

TEST_F(BankTest, NoMoneyIsLostWhileARegionSplitsAndAStoreIsKilled) {
  ASSERT_TRUE(Eventually([&] { return IsWhole(); }));
  std::ostringstream lines;
  check::JepsenWriter history(lines);
  const auto load = MakeBankLoad({.addresses = Addresses(),
                                  .keys = kAccounts,
                                  .workers = 8,
                                  .calls_per_second = 100'000,
                                  .history = &history},
                                 [this](const std::string& what) {
                                   MutexLock lock(mutex_);
                                   violations_.push_back(what);
                                 });
  ASSERT_TRUE(load.ok()) << load.status();
  (*load)->Start();
  // Audits the bank until there were some more transfers and some more audits of the past.
  const auto audit = [&] {
    Counters& counters = (*load)->counters();
    const uint64_t written = counters.written();
    counters.StartPhase();
    return Eventually([&] {
      if (counters.ToJson()["calls"].value("pessimistic transfer", 0) == 0) return false;
      return (*load)->ReadAll().ok() && counters.written() >= written + 100 &&
             counters.ToJson()["calls"].value("past audit", 0) >= 2;
    });
  };

  EXPECT_TRUE(audit());
  const int leader = SplitAt(kAccounts / 2);
  EXPECT_TRUE(audit());
  EXPECT_EQ(End(leader, SIGKILL), -SIGKILL);
  EXPECT_TRUE(audit());
  Start(leader, flags_);
  EXPECT_TRUE(audit());
  (*load)->Stop();
  EXPECT_TRUE((*load)->ReadAll().ok());
  EXPECT_EQ(violations_, std::vector<std::string>());
  for (const char* event : {R"("ok","f":"txn")", R"("ok","f":"read")", R"("ok","f":"write")"}) {
    EXPECT_NE(lines.str().find(event), std::string::npos) << event;
  }

  // A load that never complains would pass until here.
  const auto database = Database::Open({.address = Addresses()});
  ASSERT_TRUE(database.ok()) << database.status();
  const auto stolen = blocking::Run(**database, [](blocking::Transaction& txn) {
    txn.Put(Bank::AccountKey(kAccounts), std::to_string(Bank::kStartBalance - 7));
    txn.Delete("journal-00000003");
    return absl::OkStatus();
  });
  EXPECT_TRUE(stolen.ok()) << stolen.status();
  EXPECT_TRUE((*load)->ReadAll().ok());
  ASSERT_EQ(violations_.size(), 2u);
  EXPECT_NE(violations_[0].find("the accounts have -7 coins more"), std::string::npos);
  EXPECT_NE(violations_[1].find("clerk 3 has made 0 transfers, but"), std::string::npos);
}

}  // namespace
}  // namespace tinykv::soak
