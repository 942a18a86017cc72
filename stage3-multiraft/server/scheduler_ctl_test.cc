// These tests run the commands of tinykv-ctl that ask the scheduler. The scheduler is a real
// process, and its stores exist only in its records.
#include <memory>
#include <string>
#include <vector>

#include "common/base/text_test_util.h"
#include "common/client/grpc_scheduler_client.h"
#include "common/env/wait_for.h"
#include "graders/process/tinykv_ctl_test_util.h"
#include "stage2-raftkv/server/stage2_server_test_util.h"

namespace tinykv::ctl {
namespace {

class SchedulerCtl : public TinyKvCtl {
 protected:
  SchedulerCtl() {
    for (uint64_t id = 1; id <= 4; ++id) {
      metapb::Store store;
      store.set_id(id);
      store.set_address(Concat("10.0.0.", id, ":20160"));
      EXPECT_EQ(*Wait(client_->Bootstrap(store)), id == 1);
      EXPECT_TRUE(Wait(client_->PutStore(store)).ok());
    }
    for (uint64_t id = 1; id <= 3; ++id) ReportStore(id);
  }

  void ReportStore(uint64_t id) {
    schedulerpb::StoreStats stats;
    stats.set_store_id(id);
    stats.set_region_count(id == 1 ? 1 : 0);
    stats.set_capacity(90'000'000'000);
    stats.set_available(70'000'000'000);
    stats.set_used_size(1'000'000);
    EXPECT_TRUE(Wait(client_->ReportStore(stats)).ok());
  }

  // Reports region 8 with peers on the stores 1 to `peers`. The report arrives a little later.
  void ReportRegion(uint64_t peers) {
    ReportStore(4);  // The scheduler changes nothing before all stores have reported.
    schedulerpb::RegionHeartbeatRequest report;
    report.mutable_region()->set_id(8);
    for (uint64_t store = 1; store <= peers; ++store) {
      metapb::Peer& peer = *report.mutable_region()->add_peers();
      peer.set_id(8 + store);
      peer.set_store_id(store);
    }
    *report.mutable_leader() = report.region().peers(0);
    client_->SetReceiver([](const SchedulerClient::Order&) {});
    EXPECT_TRUE(Wait(client_->ReportRegion(report)).ok());
  }

  // Runs a command like "store list".
  Result Command(const std::string& command) {
    std::istringstream words(command);
    std::vector<std::string> arguments = {"--address", address_};
    arguments.insert(arguments.end(), std::istream_iterator<std::string>(words), {});
    return Run(std::move(arguments));
  }
  // Repeats a command until it prints `text`. Like a store, it repeats the report of the region,
  // too, because a new scheduler cannot add a peer before it has reserved ids.
  void Await(uint64_t peers, const std::string& command, const std::string& text) {
    const Duration end = SystemClock().Now() + kTimeout;
    std::string out;
    while (!Contains(out, text) && SystemClock().Now() < end) {
      ReportRegion(peers);
      out = Command(command).out;
    }
    EXPECT_TRUE(Contains(out, text)) << out;
  }
  Json Object(const std::string& command) {
    const Result r = Command("--json " + command);
    EXPECT_EQ(r.exit, 0) << r.out;
    return ParseJsonLines(r.out).at(0);
  }

  template <typename T>
  T Wait(asio::awaitable<T> call) {
    return WaitFor(AsioExecutor(*executor_), std::move(call));
  }

  const std::string address_ = Local(FreePort());
  StoreProcess scheduler_{
      {"--data", Path("scheduler"), "--listen", address_, "--status-listen", Local(FreePort()),
       "--cluster.stores", "1=" + address_, "--cluster.new", "true", "--cluster.id", "1"},
      Path("scheduler-errors")};
  const std::unique_ptr<Executor> executor_ = MakeThreadExecutor({});
  const std::unique_ptr<GrpcSchedulerClient> client_ =
      *GrpcSchedulerClient::Open({.address = address_, .deadline = kTimeout});
};

TEST_F(SchedulerCtl, ShowsStores) {
  const Result r = Command("store list");
  EXPECT_EQ(r.exit, 0) << r.err;
  EXPECT_TRUE(Contains(r.out,
                       "store  address         state  regions  leaders  data    free     silent\n"
                       "1      10.0.0.1:20160  up     1        0        1.0 MB  70.0 GB  "))
      << r.out;
  EXPECT_TRUE(Contains(r.out, "4      10.0.0.4:20160  up     has not reported yet\n")) << r.out;
  EXPECT_EQ(ParseJsonLines(Command("--json store list").out).size(), 4u);

  EXPECT_TRUE(Contains(Command("store show 1").out, "free       70.0 GB of 90.0 GB\n"));
  EXPECT_EQ(Object("store show 4")["reported"], false);
  const Result missing = Command("store show 9");
  EXPECT_EQ(missing.exit, 2);
  EXPECT_TRUE(Contains(missing.err, "there is no store 9; the command store list shows all"));
}

TEST_F(SchedulerCtl, ChangesTheStateOfAStore) {
  Command("scheduler config replicas 4");
  EXPECT_TRUE(Contains(Command("store offline 1").err, "only 3 stores would be left"));
  Command("scheduler config replicas 3");
  EXPECT_EQ(Command("store offline 4").out, "ok\n");
  EXPECT_EQ(Object("store show 4")["state"], "offline");
  EXPECT_EQ(Object("store online 4").dump(), R"({"store":4,"ok":true})");
  EXPECT_EQ(Object("store show 4")["state"], "up");
  const Result r = Command("store remove 4");
  EXPECT_EQ(r.exit, 2);
  EXPECT_TRUE(Contains(r.err, "take it offline first")) << r.err;
  EXPECT_TRUE(Contains(Command("store").err, "list, show, offline, online or remove"));
}

TEST_F(SchedulerCtl, ShowsTheOperatorOfARegion) {
  Await(1, "operator list", "region  goal\n8       add a peer on store ");  // It needs three.
  EXPECT_EQ(Object("operator list")["region"], 8);
}

TEST_F(SchedulerCtl, MovesARegion) {
  Await(3, "region move 8 2 4", "the scheduler will move the region");
  EXPECT_EQ(Object("region move 8 2 4").dump(), R"({"region":8,"ok":true})");
  const Result r = Command("region move 8 4 2");
  EXPECT_EQ(r.exit, 2);
  EXPECT_TRUE(Contains(r.err, "region 8 has no peer on store 4")) << r.err;
  Await(3, "operator list", "add a peer on store 4, remove the peer on store 2");
}

TEST_F(SchedulerCtl, ShowsMembersAndSettings) {
  const Json member = Object("scheduler members");
  EXPECT_EQ(member["address"], address_);
  EXPECT_EQ(member["role"], "leader");
  EXPECT_TRUE(Contains(Command("scheduler members").out, Concat("1       ", address_, "  leader")));

  EXPECT_EQ(Object("scheduler config").dump(), R"({"cluster":1,"replicas":3})");
  EXPECT_EQ(Command("scheduler config replicas 5").out, "cluster   1\nreplicas  5\n");
  EXPECT_EQ(Object("scheduler config")["replicas"], 5);
  EXPECT_TRUE(Contains(Command("scheduler config replicas 0").err, "it must be from 1 to 9"));
  for (const char* wrong : {"scheduler config replicas", "scheduler config size 3"}) {
    EXPECT_EQ(Command(wrong).exit, 2) << wrong;
  }
}

TEST_F(SchedulerCtl, ExplainsTimestamps) {
  const std::string first = Object("tso")["timestamp"];
  const std::string second = Object("tso")["timestamp"];
  EXPECT_GT(std::stoull(second), std::stoull(first));
  EXPECT_EQ(Command("tso 471347755777523713").out,
            "timestamp  471347755777523713\n"
            "time       2026-12-23 18:03:15.123 UTC\n"
            "counter    1\n");
  EXPECT_EQ(Object("tso " + first)["timestamp"], first);
}

TEST_F(SchedulerCtl, SaysThatTheSchedulerDoesNotAnswer) {
  scheduler_.End(SIGKILL);
  for (const char* command : {"store list", "scheduler members", "tso"}) {
    const Result r = Command(Concat("--deadline 100ms ", command));
    EXPECT_EQ(r.exit, 2) << command;
    EXPECT_TRUE(Contains(r.err, address_)) << r.err;
  }
}

}  // namespace
}  // namespace tinykv::ctl
