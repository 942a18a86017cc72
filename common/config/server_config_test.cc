#include "common/config/server_config.h"

#include <gtest/gtest.h>

#include <map>
#include <string>

#include "common/base/status.h"
#include "common/base/text_test_util.h"
#include "common/config/config_file.h"
#include "common/env/file_system.h"
#include "graders/process/source_path_test_util.h"

namespace tinykv {
namespace {

TEST(ExampleConfig, HasEveryKeyWithItsDefault) {
  ServerConfig server;
  Config config;
  AddServerKeys(config, &server);
  const std::string path = SourcePath("docs/example-config.toml");
  const absl::Status status = LoadConfigFile(PosixFileSystem(), path, config);
  ASSERT_TRUE(status.ok()) << status;
  EXPECT_EQ(server, ServerConfig());

  const std::string text = *ReadFile(PosixFileSystem(), path);
  for (const Config::Key& key : config.keys()) {
    const std::string name = key.name.substr(key.name.rfind('.') + 1);
    EXPECT_TRUE(Contains(text, Concat("\n", name, " = "))) << "no line for " << key.name;
  }
}

TEST(ServerConfig, ChecksAddressesAndPaths) {
  ServerConfig server;
  Config config;
  AddServerKeys(config, &server);
  EXPECT_FALSE(config.Find("listen")->set("nowhere").ok());
  EXPECT_FALSE(config.Find("status_listen")->set("nowhere").ok());
  EXPECT_FALSE(config.Find("data")->set("").ok());
  EXPECT_FALSE(config.Find("log_level")->set("loud").ok());
  for (const char* text : {"nowhere", "127.0.0.1:0", "127.0.0.1:1,,127.0.0.1:2"}) {
    EXPECT_FALSE(config.Find("cluster.scheduler")->set(text).ok()) << text;
  }
  EXPECT_TRUE(config.Find("cluster.scheduler")->set("127.0.0.1:1,[::1]:2").ok());
}

TEST(ServerConfig, RefusesAUrlInPlaceOfAPath) {
  ServerConfig server;
  for (const char* path : {"data", "/mnt/a://b", "./s3://bucket", "c:/data"}) {
    server.data = path;
    EXPECT_EQ(CheckServerConfig(server), absl::OkStatus());
  }
  server.data = "s3://bucket/data";
  EXPECT_TRUE(absl::IsInvalidArgument(CheckServerConfig(server)));
}

TEST(ServerConfig, TakesOtherSpellingsButChangesNoValidText) {
  ServerConfig server;
  Config config;
  AddServerKeys(config, &server);
  const std::map<std::string, std::string> settings = {{"log_level", "WARN"},
                                                       {"listen", " Db1:1 "},
                                                       {"cluster.scheduler", "Db1:1, Db2:2"},
                                                       {"cluster.stores", "1 = a:1 ,\n2=b:2"},
                                                       {"engine.check_interval", "0"},
                                                       {"data", " My, Data "}};
  for (const auto& [key, text] : settings) EXPECT_EQ(config.Find(key)->set(text), absl::OkStatus());
  EXPECT_EQ(server.log_level, "warning");
  EXPECT_EQ(server.listen, "Db1:1");
  EXPECT_EQ(server.cluster.scheduler, "Db1:1,Db2:2");
  EXPECT_EQ(server.cluster.stores, "1=a:1,2=b:2");
  EXPECT_EQ(server.engine.check_interval, Duration::zero());
  EXPECT_EQ(server.data, " My, Data ");
  EXPECT_FALSE(config.Find("cluster.scheduler")->set(" ").ok());
  EXPECT_FALSE(config.Find("cluster.scheduler")->set("a:1 b:2").ok());
}

TEST(ServerConfig, NeedsMessagesThatHoldAKeyAndAValue) {
  ServerConfig server;
  EXPECT_TRUE(CheckServerConfig(server).ok());
  server.limits.message_bytes = server.limits.value_bytes;
  const absl::Status status = CheckServerConfig(server);
  EXPECT_EQ(status.code(), absl::StatusCode::kInvalidArgument);
  EXPECT_EQ(MessageOf(status),
            "limits.message_bytes is 8MiB, too little for limits.key_bytes (4KiB) and "
            "limits.value_bytes (8MiB) together; it must be at least 8197KiB");
}

TEST(AddressOf, AMemberThatListensEverywhereIsItsEntry) {
  ServerConfig server;
  server.listen = "0.0.0.0:2379";
  server.cluster.store_id = 2;
  server.cluster.stores = "1=a:2379,2=b:2379";
  EXPECT_EQ(AddressOf(server), "b:2379");
}

TEST(MemoryBytes, GivesTheSizesThatAreNotSet) {
  ServerConfig server;
  Config config;
  AddServerKeys(config, &server);
  ShareMemory(config, server);
  EXPECT_EQ(server, ServerConfig());

  ASSERT_TRUE(config.Find("memory_bytes")->set("400MiB").ok());
  ASSERT_TRUE(config.Find("limits.buffer_bytes")->set("256MiB").ok());  // the default
  ShareMemory(config, server);
  EXPECT_EQ(server.limits.buffer_bytes, 256u << 20);
  EXPECT_EQ(server.engine.memtable_bytes, 25u << 20);
  EXPECT_EQ(server.engine.block_cache_bytes, 80u << 20);
  EXPECT_TRUE(server.engine.cache_includes_indexes);
  EXPECT_GE(server.shares.queue_bytes, server.limits.message_bytes);
}

TEST(MemoryBytes, FollowsTheLimitOfAContainerUnlessItIsSet) {
  const auto fitted = [](uint64_t mebibytes, const char* own = nullptr) {
    ServerConfig server;
    Config config;
    AddServerKeys(config, &server);
    EXPECT_TRUE(own == nullptr || config.Find("memory_bytes")->set(own).ok());
    FitMemoryInto(mebibytes << 20, config, server);
    return server;
  };
  EXPECT_EQ(fitted(300).memory_bytes, 256u << 20);
  EXPECT_EQ(fitted(512).engine.memtable_bytes, 24u << 20);
  EXPECT_EQ(fitted(4096).engine, ServerConfig().engine);  // The cache does not grow.
  EXPECT_EQ(fitted(8192), ServerConfig());
  EXPECT_EQ(fitted(0), ServerConfig());
  EXPECT_EQ(fitted(300, "0"), ServerConfig());
}

TEST(MemoryBytes, HasAMinimum) {
  ServerConfig server;
  server.memory_bytes = 400;
  EXPECT_EQ(MessageOf(CheckServerConfig(server)),
            "memory_bytes is 400; it must be 0, for no limit, or at least 256MiB");
}

TEST(ServerConfig, NeedsTwoPorts) {
  ServerConfig server;
  server.status_listen = server.listen;
  EXPECT_EQ(MessageOf(CheckServerConfig(server)),
            "listen and status_listen are both 127.0.0.1:20160; they need a port each");
  server.listen = server.status_listen = "127.0.0.1:0";
  EXPECT_TRUE(CheckServerConfig(server).ok());
}

TEST(ServerConfig, NeedsElectionsRarerThanHeartbeats) {
  ServerConfig server;
  server.raft.election_ticks = server.raft.heartbeat_ticks = 5;
  EXPECT_EQ(MessageOf(CheckServerConfig(server)),
            "raft.election_ticks is 5; it must be more than raft.heartbeat_ticks, which is 5");
}

TEST(ServerConfig, SendsSnapshotsFastEnoughToBeHeardOf) {
  ServerConfig server;
  server.raft.snapshot_bytes_per_second = 1000;
  EXPECT_TRUE(Contains(MessageOf(CheckServerConfig(server)),
                       "it must be 0, for no limit, or at least 1MiB"));
  for (const uint64_t rate : {0, 1 << 20}) {
    server.raft.snapshot_bytes_per_second = rate;
    EXPECT_TRUE(CheckServerConfig(server).ok());
  }
}

TEST(StageConfig, OfOneThatIsAloneHasNoCluster) {
  ServerConfig server;
  EXPECT_TRUE(CheckStageConfig(server, 1).ok());
  server.cluster.store_id = 1;
  EXPECT_EQ(MessageOf(CheckStageConfig(server, 1)),
            "there are settings of [cluster], but a server of stage 1 has no cluster; remove them, "
            "or use a server of stage 2");
  server.cluster = {};
  server.raft.lease = true;
  EXPECT_TRUE(Contains(MessageOf(CheckStageConfig(server, 1)), "settings of [raft]"));
}

TEST(StageConfig, OfAMemberSaysWhichStoreOfWhich) {
  ServerConfig server;
  EXPECT_TRUE(Contains(MessageOf(CheckStageConfig(server, 2)), "cluster.store_id is 0"));
  server.cluster.store_id = 3;
  EXPECT_TRUE(Contains(MessageOf(CheckStageConfig(server, 2)), "cluster.stores is empty"));
  server.cluster.stores = "1=127.0.0.1:20161";
  EXPECT_EQ(MessageOf(CheckStageConfig(server, 2)),
            "cluster.store_id is 3, which is not among cluster.stores, \"1=127.0.0.1:20161\"");
  server.cluster.store_id = 1;
  EXPECT_TRUE(CheckStageConfig(server, 2).ok());
}

TEST(StageConfig, WithASchedulerNamesNoStores) {
  ServerConfig server;
  server.cluster.scheduler = "127.0.0.1:2379,127.0.0.1:2380";
  server.cluster.location = "zone/rack";
  server.cluster.region_bytes = 1 << 20;
  server.cluster.region_requests = 0;
  EXPECT_TRUE(CheckStageConfig(server, 3).ok());
  EXPECT_TRUE(Contains(MessageOf(CheckStageConfig(server, 2)), "use a server of stage 3"));
  server.cluster.store_id = 1;
  EXPECT_TRUE(Contains(MessageOf(CheckStageConfig(server, 3)), "remove cluster.id, store_id"));
  server.cluster.scheduler = "";
  server.cluster.stores = "1=127.0.0.1:20161";
  EXPECT_TRUE(Contains(MessageOf(CheckStageConfig(server, 3)), "set cluster.scheduler"));
}

TEST(StageConfig, WithASchedulerTheStoreCanBeReached) {
  ServerConfig server;
  server.cluster.scheduler = "127.0.0.1:2379";
  for (const char* listen : {"0.0.0.0:20160", "[::]:20160", "10.0.0.1:0"}) {
    server.listen = listen;
    server.cluster.address = "";
    EXPECT_TRUE(Contains(MessageOf(CheckStageConfig(server, 3)), "set cluster.address"));
    server.cluster.address = "10.0.0.1:20160";
    EXPECT_TRUE(CheckStageConfig(server, 3).ok());
    EXPECT_EQ(AddressOf(server), "10.0.0.1:20160");
  }
}

TEST(StageConfig, OfAMemberSyncsItsWrites) {
  ServerConfig server;
  server.cluster.store_id = 1;
  server.cluster.stores = "1=127.0.0.1:20161";
  server.sync_writes = false;
  EXPECT_TRUE(Contains(MessageOf(CheckStageConfig(server, 2)), "sync_writes is false"));
}

TEST(StageConfig, AMemberBeginsInOneWay) {
  ServerConfig server;
  server.cluster.store_id = 1;
  server.cluster.stores = "1=127.0.0.1:20161";
  server.cluster.rejoin = true;
  EXPECT_TRUE(CheckStageConfig(server, 2).ok());
  server.cluster.is_new = true;
  EXPECT_TRUE(Contains(MessageOf(CheckStageConfig(server, 2)),
                       "cluster.new and cluster.rejoin are both true"));
}

TEST(StageConfig, JoinDoesNotSilentlyOverrideBootstrap) {
  ServerConfig server;
  server.cluster.store_id = 1;
  server.cluster.stores = "1=127.0.0.1:20161";
  server.cluster.join = true;
  EXPECT_TRUE(CheckStageConfig(server, 3).ok());
  server.cluster.bootstrap = true;
  EXPECT_TRUE(Contains(MessageOf(CheckStageConfig(server, 3)),
                       "cluster.bootstrap and cluster.join are both true"));
}

TEST(StageConfig, ABackupIsRestoredAsANewClusterOnly) {
  ServerConfig server;
  server.cluster.store_id = 1;
  server.cluster.stores = "1=127.0.0.1:20161";
  server.cluster.restore = "/backups/monday";
  EXPECT_TRUE(Contains(MessageOf(CheckStageConfig(server, 2)),
                       "cluster.restore is \"/backups/monday\", and a backup is restored as a new "
                       "cluster only"));
  server.cluster.is_new = true;
  EXPECT_TRUE(CheckStageConfig(server, 2).ok());
}

TEST(StageConfig, OfAMemberHasMessagesForWhatStoresSend) {
  ServerConfig server;
  server.cluster.store_id = 1;
  server.cluster.stores = "1=127.0.0.1:20161";
  server.limits.message_bytes = 1 << 20;
  EXPECT_TRUE(Contains(MessageOf(CheckStageConfig(server, 2)), "it must be at least 4MiB"));
}

TEST(Stores, AreNumbersWithAddresses) {
  const auto stores = ParseStores("1=127.0.0.1:20161,12=[::1]:20162");
  ASSERT_TRUE(stores.ok()) << stores.status();
  EXPECT_EQ(*stores, (std::map<StoreId, std::string>{{1, "127.0.0.1:20161"}, {12, "[::1]:20162"}}));
}

TEST(Stores, ThatAreNotSoAreNamed) {
  for (const char* text : {"127.0.0.1:20161", "=127.0.0.1:20161", "0=127.0.0.1:1", "1", "1=",
                           "x=127.0.0.1:1", "1=nowhere", "1=a:1,,2=b:2", "1 =a:1", "-1=a:1"}) {
    EXPECT_FALSE(ParseStores(text).ok()) << text;
  }
  EXPECT_FALSE(ParseStores("1=a:0").ok());
  EXPECT_EQ(MessageOf(ParseStores("1=a:1,1=b:1").status()), "\"1=a:1,1=b:1\" has store 1 twice");
  ServerConfig server;
  Config config;
  AddServerKeys(config, &server);
  EXPECT_FALSE(config.Find("cluster.stores")->set("127.0.0.1:20161").ok());
}

TEST(ServerConfig, NeedsProtectionBeyondLoopback) {
  ServerConfig server;
  for (const char* local : {"localhost:1", "127.8.0.1:1", "[::1]:1"}) {
    server.listen = local;
    EXPECT_TRUE(CheckServerConfig(server).ok()) << local;
  }
  for (const char* open : {"0.0.0.0:1", "[::]:1", "10.0.0.1:1", "127.example.com:1"}) {
    server.listen = open;
    EXPECT_TRUE(Contains(MessageOf(CheckServerConfig(server)), "--insecure")) << open;
  }
  const auto is_refused = [&] { return !CheckServerConfig(server).ok(); };
  server.security.secret_file = "secret";  // It identifies only stores.
  EXPECT_TRUE(is_refused());
  server.security.ca = server.security.certificate = server.security.key = "file";
  EXPECT_FALSE(is_refused());
  server.security.require_client_certificate = false;
  EXPECT_TRUE(is_refused());
  server.security.users_file = "users";
  EXPECT_FALSE(is_refused());
  EXPECT_TRUE(Contains(MessageOf(CheckStageConfig(server, 1)), "has no cluster"));
}

TEST(ServerConfig, RefusesHalfOfTheSecuritySettings) {
  ServerConfig server;
  server.cluster.scheduler = "127.0.0.1:2379";
  server.security.client_names = "ann";
  EXPECT_TRUE(Contains(MessageOf(CheckServerConfig(server)), "names in certificates"));
  server.security.ca = "ca.crt";
  server.security.key = "store.key";
  EXPECT_TRUE(Contains(MessageOf(CheckServerConfig(server)), "set all three"));
  server.security.certificate = "store.crt";
  EXPECT_TRUE(CheckServerConfig(server).ok());
  EXPECT_TRUE(Contains(MessageOf(CheckStageConfig(server, 3)), "cannot tell stores from clients"));
  server.security.store_names = "store";
  EXPECT_TRUE(CheckStageConfig(server, 3).ok());
}

}  // namespace
}  // namespace tinykv
