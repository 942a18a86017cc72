// These tests run whole clusters: stage2-server processes that talk to each other over sockets.
#include "stage2-raftkv/server/stage2_program.h"

#include <gtest/gtest.h>
#include <httplib.h>
#include <sys/mount.h>

#include <csignal>
#include <filesystem>
#include <fstream>
#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <thread>
#include <utility>

#include "common/base/status.h"
#include "common/base/text_test_util.h"
#include "common/client/backup.h"
#include "common/client/cluster_status.h"
#include "common/client/raw_client.h"
#include "common/client/raw_loader.h"
#include "common/client/raw_scanner.h"
#include "common/env/file_system.h"
#include "common/storage/region_error.h"
#include "stage2-raftkv/server/stage2_server_test_util.h"

namespace tinykv {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

TEST_F(Stage2Server, ElectsALeaderThatTheOthersName) {
  StartNewCluster();
  EXPECT_TRUE(PutsAtLeader("k", "v"));
  EXPECT_EQ(GetAtLeader("k"), "v");
  EXPECT_TRUE(Eventually([&] {
    const int leader = WaitForLeader();
    const int follower = leader % 3 + 1;  // clients remember the leader, so use new ones below
    return NamesLeader(StrictClientOf(follower)->Put("k", "w"), leader) &&
           NamesLeader(StrictClientOf(follower)->Get("k").status(), leader);
  }));
  for (const int store : {1, 2, 3}) EXPECT_EQ(End(store, SIGTERM), 0);
}

TEST_F(Stage2Server, ReportsItsStatus) {
  StartNewCluster();
  EXPECT_TRUE(Eventually([&] {
    const int leader = WaitForLeader();
    const nlohmann::json region = StatusOf(leader)["regions"][0];
    return region["role"] == "leader" && region["leader_store"] == leader &&
           region["peers"].size() == 3 && region["applied"] == region["last_index"];
  }));
  const nlohmann::json status = StatusOf(2);
  EXPECT_EQ(status["store"]["id"], 2);
  EXPECT_EQ(status["store"]["cluster_id"], 1);
  EXPECT_EQ(status["store"]["error"], "");
  EXPECT_EQ(status["store"]["answers"], true);
  EXPECT_EQ(status["store"]["regions"], 1);
  EXPECT_GT(status["engines"]["raft"]["wal_syncs"], 0);
  EXPECT_TRUE(status["engines"]["kv"]["levels"].contains("meta"));

  const auto metrics = httplib::Client("127.0.0.1", places_.at(2).status_port).Get("/metrics");
  ASSERT_TRUE(metrics);
  EXPECT_TRUE(Contains(metrics->body, "tinykv_raft_term{region=\"1\"}"));
  EXPECT_TRUE(Contains(metrics->body, "tinykv_store_stopped 0\n"));
  EXPECT_TRUE(Contains(metrics->body, "tinykv_engine_wal_syncs_total{engine=\"kv\"}"));
}

TEST_F(Stage2Server, ReplacesAKilledLeaderWhichCatchesUpLater) {
  StartNewCluster();
  EXPECT_TRUE(PutsAtLeader("k", "before"));
  const int killed = WaitForLeader();
  ASSERT_NE(killed, 0);
  EXPECT_EQ(End(killed, SIGKILL), -SIGKILL);

  EXPECT_EQ(GetAtLeader("k"), "before");
  EXPECT_TRUE(PutsAtLeader("k", "after"));
  Start(killed);
  EXPECT_TRUE(CatchesUp(killed));
}

TEST_F(Stage2Server, KeepsItsDataWhenAllStop) {
  StartNewCluster();
  EXPECT_TRUE(PutsAtLeader("k", "v"));
  for (const int store : {1, 2, 3}) EXPECT_EQ(End(store, SIGTERM), 0);

  for (const int store : {1, 2, 3}) Start(store);
  EXPECT_EQ(GetAtLeader("k"), "v");
}

TEST_F(Stage2Server, RestoresAStoreThatHasLostItsData) {
  StartNewCluster();
  for (int i = 0; i < 50; ++i) EXPECT_TRUE(PutsAtLeader(Concat("k", i % 10), Concat("v", i)));
  const int leader = WaitForLeader();
  ASSERT_NE(leader, 0);
  const int lost = leader % 3 + 1;
  EXPECT_EQ(End(lost, SIGKILL), -SIGKILL);
  std::filesystem::remove_all(DataOf(lost));
  EXPECT_TRUE(Contains(Refusal(lost), "--cluster.rejoin true"));

  // While another store is down, the store without data waits, and says for which store.
  const int other = lost % 3 + 1;
  EXPECT_EQ(End(other, SIGKILL), -SIGKILL);
  Start(lost, {{"--cluster.rejoin", "true"}});
  EXPECT_TRUE(Eventually([&] {
    const nlohmann::json status = StatusOf(lost);
    return status.is_object() && status.value("serving", false) &&
           status["regions"][0]["rejoining"] == Concat("asks for the terms of peers ", other);
  }));
  Start(other);
  EXPECT_TRUE(Rejoins(lost));

  // The store has its data again. So the flag has no effect, and another store may fail.
  EXPECT_EQ(End(lost, SIGKILL), -SIGKILL);
  Start(lost, {{"--cluster.rejoin", "true"}});
  EXPECT_EQ(End(other, SIGKILL), -SIGKILL);
  for (int i = 40; i < 50; ++i) EXPECT_EQ(GetAtLeader(Concat("k", i % 10)), Concat("v", i));
  EXPECT_TRUE(PutsAtLeader("k", "after"));
}

TEST_F(Stage2Server, RestoresABackupThatWasMadeUnderLoadAsANewCluster) {
  StartNewCluster();
  const auto client = *RawClient::Open({.address = Addresses(), .deadline = kTimeout});
  constexpr int kPuts = 500;
  const auto put = [&](int from, int to) {
    for (int i = from; i < to; ++i) {
      EXPECT_TRUE(client->Put(Concat("key-", 10'000 + i), Concat(i)).ok());
    }
  };
  put(0, kPuts);
  std::thread load([&] { put(kPuts, 2 * kPuts); });
  const auto backup = MakeBackup({.address = Addresses()}, "monday");
  load.join();
  ASSERT_TRUE(backup.ok()) << backup.status();
  EXPECT_EQ(backup->directory(), "DATA/backups/monday");
  EXPECT_TRUE(Contains(MessageOf(MakeBackup({.address = Addresses()}, "monday").status()),
                       "is a backup \"monday\" already"));
  EXPECT_TRUE(Contains(MessageOf(MakeBackup({.address = Addresses()}, "../x").status()),
                       "cannot name a backup"));
  for (const int store : {1, 2, 3}) EXPECT_EQ(End(store, SIGTERM), 0);

  for (const int store : {1, 2, 3}) std::filesystem::rename(DataOf(store), DataOf(store) + "-old");
  const std::string folder = directory_.path() + "/copy";
  std::filesystem::copy(Concat(DataOf(static_cast<int>(backup->store_id())), "-old/backups/monday"),
                        folder, std::filesystem::copy_options::recursive);
  const Flags restore = {
      {"--cluster.new", "true"}, {"--cluster.restore", folder}, {"--cluster.id", "2"}};
  Flags wrong = restore;
  wrong["--cluster.id"] = "1";
  EXPECT_TRUE(Contains(Refusal(1, wrong), "another cluster.id"));
  for (const int store : {1, 2, 3}) Start(store, restore);
  const auto of_copy = *RawClient::Open({.address = Addresses(), .deadline = kTimeout});
  RawScanner scanner(*of_copy, {.start = "key-", .end = "key."});
  int found = 0;
  for (auto page = *scanner.Next(); !page.empty(); page = *scanner.Next()) {
    for (const KeyValue& pair : page) {
      EXPECT_EQ(pair, (KeyValue{Concat("key-", 10'000 + found), Concat(found)}));
      ++found;
    }
  }
  EXPECT_GE(found, kPuts);
  EXPECT_TRUE(PutsAtLeader("k", "after"));
  for (const int store : {1, 2, 3}) EXPECT_EQ(End(store, SIGTERM), 0);
  for (const int store : {1, 2, 3}) Start(store, restore);  // restores nothing, as there is data
  EXPECT_EQ(GetAtLeader("k"), "after");
}

TEST_F(Stage2Server, RefusesWritesAndNotReadsWhileItsDiskIsNearlyFull) {
  Start(1, {{"--cluster.new", "true"},
            {"--cluster.stores", Concat("1=", places_[1].address)},
            {"--raft.disk-reserve", "1048576GiB"}});
  EXPECT_EQ(WaitForLeader(), 1);
  EXPECT_TRUE(Eventually([&] {
    const auto error = RegionErrorOf(ClientOf(1, milliseconds(300))->Put("k", "v"));
    return error && Contains(error->server_is_busy().reason(), "DATA");  // and not the path
  }));
  EXPECT_EQ(WaitForLeader(), 1);
  EXPECT_TRUE(Contains(StatusOf(1)["store"].value("refuses_writes", ""), "in reserve"));
}

// SmallDisk is a real file system of limited size, if this user may mount one.
class SmallDisk {
 public:
  explicit SmallDisk(std::string path) : path_(std::move(path)) {
    std::filesystem::create_directories(path_);
    is_mounted_ = mount("tmpfs", path_.c_str(), "tmpfs", 0, "size=64m,nr_inodes=1000") == 0;
  }
  ~SmallDisk() {
    if (is_mounted_) umount2(path_.c_str(), MNT_DETACH);  // A store may still use the disk.
  }
  SmallDisk(const SmallDisk&) = delete;
  SmallDisk& operator=(const SmallDisk&) = delete;

  bool is_mounted() const { return is_mounted_; }
  // Fills the disk completely, until Release(). Then no file or folder can be created, either.
  void Fill() {
    std::filesystem::create_directories(path_ + "/ballast");
    std::ofstream file(path_ + "/ballast/large", std::ios::binary);
    const std::string block(4096, 'x');
    while (file.write(block.data(), static_cast<std::streamsize>(block.size())).flush()) continue;
    for (int i = 0; std::ofstream(Concat(path_, "/ballast/", i)); ++i) continue;
  }
  void Release() { std::filesystem::remove_all(path_ + "/ballast"); }

 private:
  const std::string path_;
  bool is_mounted_ = false;
};

TEST_F(Stage2Server, OpensAgainWhenItsFullDiskHasSpace) {
  SmallDisk disk(directory_.path() + "/disk");
  if (!disk.is_mounted()) GTEST_SKIP() << "only the administrator may mount a disk";
  const Flags flags = {{"--cluster.new", "true"},
                       {"--cluster.stores", Concat("1=", places_[1].address)},
                       {"--data", directory_.path() + "/disk/store"},
                       {"--raft.disk-reserve", "16MiB"}};
  Start(1, flags);
  ASSERT_EQ(WaitForLeader(), 1);
  const auto client = ClientOf(1, seconds(2));
  int acknowledged = 0;
  const auto put = [&] {
    const bool done = client->Put(Concat("k", acknowledged), std::string(1000, 'v')).ok();
    if (done) ++acknowledged;
    return done;
  };
  for (int i = 0; i < 100; ++i) EXPECT_TRUE(put());
  // The store checks the free space only once a second, so it may accept the large write. This
  // write fits neither on the disk nor into the space that the log has allocated in advance.
  EXPECT_TRUE(Eventually([&] {
    disk.Release();
    disk.Fill();
    client->Put("large", std::string(1 << 20, 'v')).IgnoreError();
    return StatusOf(1)["store"]["waits_for_room"] == true;
  }));
  disk.Release();
  EXPECT_TRUE(Eventually(put));
  EXPECT_EQ(StatusOf(1)["store"]["error"], "");

  // The same happens if the store starts on a full disk.
  EXPECT_EQ(End(1, SIGKILL), -SIGKILL);
  disk.Fill();
  Start(1, flags);
  EXPECT_TRUE(Eventually([&] { return Contains(running_.at(1)->Errors(), "the disk is full"); }));
  disk.Release();
  EXPECT_TRUE(Eventually(put));
  for (int i = 0; i < acknowledged; ++i) {
    EXPECT_EQ(*client->Get(Concat("k", i)), std::string(1000, 'v')) << i;
  }
}

TEST_F(Stage2Server, StartsWhenAFullDiskHasSpaceForItsDirectory) {
  SmallDisk disk(directory_.path() + "/disk");
  if (!disk.is_mounted()) GTEST_SKIP() << "only the administrator may mount a disk";
  disk.Fill();
  Start(1, {{"--cluster.new", "true"},
            {"--cluster.stores", Concat("1=", places_[1].address)},
            {"--data", directory_.path() + "/disk/new/store"},
            {"--raft.disk-reserve", "16MiB"}});
  EXPECT_TRUE(Eventually([&] { return Contains(running_.at(1)->Errors(), "the disk is full"); }));
  disk.Release();
  EXPECT_EQ(WaitForLeader(), 1);
}

TEST_F(Stage2Server, ReportsASnapshotThatDoesNotFit) {
  const Flags flags = {{"--cluster.new", "true"}, {"--raft.log-entries-max", "5"}};
  for (const int store : {1, 2}) Start(store, flags);
  for (int i = 0; i < 30; ++i) EXPECT_TRUE(PutsAtLeader(Concat("k", i), "v"));
  Start(3, {{"--cluster.new", "true"}, {"--raft.disk-reserve", "1048576GiB"}});
  nlohmann::json refused;
  ASSERT_TRUE(Eventually([&] {
    // The late store causes an election. The new leader sends a snapshot once it has cut its log.
    EXPECT_TRUE(PutsAtLeader("k", "v"));
    refused = StatusOf(3)["store"]["refused_snapshot"];
    return refused.is_object();
  }));
  EXPECT_EQ(refused["region"], 1);
  EXPECT_GT(refused["snapshot_bytes"], 0);
  EXPECT_GT(refused["free_bytes"], 0);
  EXPECT_TRUE(std::filesystem::is_empty(DataOf(3) + "/snapshots"));
}

TEST_F(Stage2Server, StartsANewClusterOnlyIfToldTo) {
  EXPECT_TRUE(Contains(Refusal(1), "--cluster.new true"));
  // The refusal has left the data as it was, so the store can still start as a new one.
  Start(1, {{"--cluster.new", "true"}, {"--cluster.stores", Concat("1=", places_[1].address)}});
  EXPECT_EQ(WaitForLeader(), 1);
}

TEST_F(Stage2Server, RefusesForeignOrIncompleteData) {
  const Flags alone = {{"--cluster.stores", Concat("1=", places_[1].address)}};
  Flags begin = alone;
  begin["--cluster.new"] = "true";
  Start(1, begin);
  ASSERT_EQ(WaitForLeader(), 1);
  EXPECT_EQ(End(1, SIGTERM), 0);

  EXPECT_TRUE(Contains(Refusal(1), "has stores 1, 2, 3, and the data in "));
  EXPECT_TRUE(Contains(Refusal(1, {{"--cluster.id", "7"}}),
                       "store 1 of cluster 1, and not of store 1 of cluster 7"));
  EXPECT_TRUE(Contains(Refusal(2, {{"--data", DataOf(1)}}),
                       "store 1 of cluster 1, and not of store 2 of cluster 1"));
  std::filesystem::rename(DataOf(1) + "/raft", directory_.path() + "/raft");
  EXPECT_TRUE(Contains(Refusal(1, alone), "must not vote. Keep the directory"));
  EXPECT_TRUE(Contains(Refusal(1, begin), "must not vote"));
}

TEST_F(Stage2Server, RefusesALogThatIsDamaged) {
  const Flags alone = {{"--cluster.stores", Concat("1=", places_[1].address)}};
  Flags begin = alone;
  begin["--cluster.new"] = "true";
  Start(1, begin);
  ASSERT_EQ(WaitForLeader(), 1);
  const auto client = ClientOf(1, kTimeout);
  for (int i = 0; i < 20; ++i) ASSERT_TRUE(client->Put("k", std::string(100, 'v')).ok());
  EXPECT_EQ(End(1, SIGKILL), -SIGKILL);

  std::string log;
  for (const auto& file : std::filesystem::directory_iterator(DataOf(1) + "/raft")) {
    if (file.path().extension() == ".log") log = file.path();
  }
  ASSERT_NE(log, "");
  const std::string content = *ReadFile(PosixFileSystem(), log);
  const size_t end = content.find_last_not_of('\0');  // the file ends with preallocated zeros
  std::fstream file(log, std::ios::in | std::ios::out | std::ios::binary);
  file.seekp(static_cast<std::streamoff>(end / 2));
  file.put('x').put('y');
  file.close();
  EXPECT_TRUE(Contains(Refusal(1, alone), log));
}

TEST_F(Stage2Server, IsReachableThroughAnyStore) {
  StartNewCluster();
  for (const int store : {1, 2, 3}) {
    const auto client = ClientOf(store, kTimeout);
    const std::string key = std::to_string(store);
    ASSERT_TRUE(client->Put(key, "v").ok());
    EXPECT_EQ(*client->Get(key), "v");
    RawScanner scanner(*client, {});
    const auto pairs = scanner.Next();
    ASSERT_TRUE(pairs.ok()) << pairs.status();
    EXPECT_EQ(pairs->size(), static_cast<size_t>(store));
  }
}

TEST_F(Stage2Server, LosesNoPutWhenTheLeaderIsKilled) {
  StartNewCluster();
  const auto client = *RawClient::Open({.address = Addresses(), .deadline = kTimeout});
  ASSERT_TRUE(client->Put("first", "v").ok());
  const int killed = WaitForLeader();
  constexpr int kPuts = 2000;
  {
    RawLoader loader(*client, {.puts_max = 64});
    for (int i = 0; i < kPuts; ++i) {
      if (i == kPuts / 2) End(killed, SIGKILL);
      const std::string key = Concat("key-", i);
      ASSERT_TRUE(loader.Put(key, key).ok());
    }
    ASSERT_TRUE(loader.Finish().ok());
    EXPECT_EQ(loader.acknowledged(), static_cast<uint64_t>(kPuts));
  }
  std::map<std::string, std::string> found;
  RawScanner scanner(*client, {.start = "key-", .end = "key."});
  for (auto page = *scanner.Next(); !page.empty(); page = *scanner.Next()) {
    for (const KeyValue& pair : page) found[pair.key] = pair.value;
  }
  EXPECT_EQ(found.size(), static_cast<size_t>(kPuts));
  for (const auto& [key, value] : found) EXPECT_EQ(key, value);
}

TEST_F(Stage2Server, ShowsTheLeaderAndMissingStores) {
  StartNewCluster();
  EXPECT_TRUE(PutsAtLeader("k", "v"));
  const auto look = [&](int store) {
    return *ReadClusterStatus({.address = places_.at(store).address, .deadline = seconds(2)});
  };
  EXPECT_TRUE(Eventually([&] { return look(2).IsWhole(); }));
  const ClusterStatus before = look(2);
  ASSERT_EQ(before.stores.size(), 3u);
  for (const int store : {1, 2, 3}) {
    EXPECT_EQ(before.stores[store - 1].address, places_.at(store).address);
    EXPECT_EQ(before.stores[store - 1].status.peers(0).region().peers_size(), 3);
  }
  const int killed = WaitForLeader();
  EXPECT_EQ(End(killed, SIGKILL), -SIGKILL);
  EXPECT_TRUE(Eventually([&] {
    const ClusterStatus after = look(killed % 3 + 1);
    const RegionLeader* leader = after.LeaderOf(1);
    return leader != nullptr && leader->store_id != 0 &&
           leader->store_id != static_cast<uint64_t>(killed) && !after.IsWhole() &&
           absl::IsUnavailable(after.stores[killed - 1].error);
  }));
  Start(killed);
  EXPECT_TRUE(Eventually([&] { return look(killed).IsWhole(); }));
}

}  // namespace
}  // namespace tinykv
