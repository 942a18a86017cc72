// These tests damage the files of stage2-server processes.
#include <gtest/gtest.h>

#include <csignal>
#include <filesystem>
#include <string>

#include "common/base/text_test_util.h"
#include "stage2-raftkv/server/damaged_data_test_util.h"
#include "stage2-raftkv/server/stage2_server_test_util.h"

namespace tinykv {
namespace {

class DamagedStore : public Stage2Server {
 protected:
  // Starts a cluster whose stores have the key "k" in a table, without compression.
  void StartWithTables(Flags flags) {
    flags.insert({{"--cluster.new", "true"},
                  {"--engine.zstd-level", "0"},
                  {"--engine.block-cache-bytes", "0"}});
    for (const int store : {1, 2, 3}) Start(store, flags);
    ASSERT_TRUE(PutsAtLeader("k", kValue));
    for (const int store : {1, 2, 3}) ASSERT_TRUE(CatchesUp(store));
    for (const int store : {1, 2, 3}) EXPECT_EQ(End(store, SIGTERM), 0);
    for (const int store : {1, 2, 3}) Start(store, flags);  // The start flushes the log.
    for (const int store : {1, 2, 3}) ASSERT_TRUE(CatchesUp(store));
  }

  bool Repairs(int store) const {
    return Eventually([&] { return StatusOf(store)["check"]["repaired_tables"] == 1; });
  }

  // Starts a cluster, writes a key, and kills all stores. Returns the store that was the leader.
  int WriteAndKill() {
    StartNewCluster();
    EXPECT_TRUE(PutsAtLeader("k", kValue));
    const int leader = WaitForLeader();
    for (const int store : {1, 2, 3}) End(store, SIGKILL);
    return leader;
  }

  std::string RaftLogOf(int store) const {
    for (const auto& file : std::filesystem::directory_iterator(DataOf(store) + "/raft")) {
      if (file.path().extension() == ".log") return file.path();
    }
    return "";
  }

  void ExpectRefusal(int store, const std::string& file, std::string_view reason) {
    const std::string refusal = Refusal(store);
    EXPECT_TRUE(Contains(refusal, file)) << refusal;
    EXPECT_TRUE(Contains(refusal, reason)) << refusal;
    EXPECT_TRUE(Contains(refusal, "--cluster.rejoin true")) << refusal;
  }

  static constexpr char kValue[] = "an acknowledged value";
};

TEST_F(DamagedStore, AClientReadsAKeyWhoseBlockIsDamagedOnTheLeader) {
  StartWithTables({});
  const int leader = WaitForLeader();
  const std::string table = Overwrite(DataOf(leader) + "/kv", ".sst", kValue);
  ASSERT_NE(table, "");
  const auto value = ClientOf(leader, kTimeout)->Get("k");
  ASSERT_TRUE(value.ok()) << value.status();
  EXPECT_EQ(*value, kValue);
  EXPECT_TRUE(Repairs(leader));
  EXPECT_TRUE(Contains(running_.at(leader)->Errors(), "gives up the leadership"));
  EXPECT_TRUE(Eventually([&] { return !std::filesystem::exists(table); }));
  EXPECT_NE(Overwrite(DataOf(leader) + "/kv", ".sst", kValue), "") << "it has the value again";
}

TEST_F(DamagedStore, RepairsABlockThatNoClientReads) {
  StartWithTables({{"--engine.check-interval", "100ms"}});
  const int follower = WaitForLeader() % 3 + 1;
  ASSERT_NE(Overwrite(DataOf(follower) + "/kv", ".sst", kValue), "");
  EXPECT_TRUE(Repairs(follower));
  EXPECT_TRUE(StatusOf(follower)["check"]["damaged_tables"].empty());
}

TEST_F(DamagedStore, RefusesToStartIfItsLastWriteIsDamaged) {
  const int leader = WriteAndKill();
  ASSERT_EQ(Overwrite(DataOf(leader) + "/raft", ".log", kValue), RaftLogOf(leader));
  ExpectRefusal(leader, RaftLogOf(leader), "were synced");
}

TEST_F(DamagedStore, RefusesToStartWithoutItsOwnNewestLog) {
  WriteAndKill();
  const std::string log = RaftLogOf(1);
  std::filesystem::copy_file(RaftLogOf(2), log, std::filesystem::copy_options::overwrite_existing);
  ExpectRefusal(1, log, "another database");
  std::filesystem::remove(log);
  ExpectRefusal(1, log, "is missing");
}

}  // namespace
}  // namespace tinykv
