// These tests run the commands for regions with toy stores.
#include <array>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_split.h"
#include "common/base/key_codec.h"
#include "common/base/text_test_util.h"
#include "graders/process/tinykv_ctl_test_util.h"

namespace tinykv::ctl {
namespace {

// RegionCtl has a cluster of three stores. Region 1 is on store 1, and the region of the keys from
// "m" on is on store 2. Both are copied to all stores.
class RegionCtl : public TinyKvCtl {
 protected:
  RegionCtl() {
    for (uint64_t id = 1; id <= 3; ++id) Store(id).Join(regions_, id);
    right_ = regions_.Split("m");
    regions_.Transfer(right_, 2);
  }

  ToyStore& Store(uint64_t id) { return id == 1 ? store_ : *others_[id - 2]; }

  // Runs a command like "region split 1 m".
  Result Command(const std::string& command) { return Run(absl::StrSplit(command, ' ')); }

  // Runs a command that must fail. Returns its error.
  std::string Refusal(const std::string& command) {
    const Result r = Command(command);
    EXPECT_EQ(r.exit, 2) << command;
    EXPECT_EQ(r.out, "") << command;
    return r.err;
  }

  ToyRegions regions_;
  std::array<std::unique_ptr<ToyStore>, 2> others_ = {std::make_unique<ToyStore>(),
                                                      std::make_unique<ToyStore>()};
  uint64_t right_ = 0;
};

TEST_F(RegionCtl, DrawsTheKeySpace) {
  regions_.RemovePeer(right_, 3);
  Result r = Command("region list");
  EXPECT_EQ(r.exit, 0) << r.err;
  EXPECT_EQ(r.out, Concat("region  keys          peers  leader  s1  s2  s3\n"
                          "1       start .. \"m\"  3      1       L   o   o\n",
                          right_,
                          "       \"m\" .. end    2      2       o   L   .\n"
                          "L leads, o follows, ~ lags, x is missing, . is not a member\n"));

  const auto objects = ParseJsonLines(Command("--json region list").out);
  ASSERT_EQ(objects.size(), 2u);
  EXPECT_EQ(objects[0]["region"], 1);
  EXPECT_EQ(objects[0]["end"], "m");
  EXPECT_EQ(objects[1]["leader"], 2);
  EXPECT_EQ(objects[1]["peers"].dump(),
            R"([{"store":1,"missing":false,"lag":0},{"store":2,"missing":false,"lag":0}])");
}

TEST_F(RegionCtl, ReportsAChangeAsDoneAlthoughItsAnswerIsLost) {
  for (const char* command : {"split 1 c", "remove-peer 1 3", "add-peer 1 3"}) {
    Store(1).Follow({.failing = 1, .failure = ToyStore::Failure::kUnavailable});
    const Result r = Command(Concat("region ", command));
    EXPECT_EQ(r.exit, 0) << command << ": " << r.err;
  }
}

TEST_F(RegionCtl, MarksWhatIsWrongWithARegion) {
  kvrpcpb::StoreStatusResponse status = regions_.StatusOf(2);
  for (kvrpcpb::PeerStatus& peer : *status.mutable_peers()) peer.set_committed(5000);
  Store(2).Report(status);
  Result r = Command("region list");
  EXPECT_EQ(r.exit, 0);
  EXPECT_TRUE(Contains(r.out, "\"m\" .. end    3      2       ~   L   ~\n"));

  // The peers of store 3 have not received their data yet.
  status = regions_.StatusOf(3);
  for (kvrpcpb::PeerStatus& peer : *status.mutable_peers()) peer.mutable_region()->clear_peers();
  Store(3).Report(status);
  r = Command("region list");
  EXPECT_EQ(r.exit, 1);
  EXPECT_TRUE(Contains(r.out, "\"m\" .. end    3      2       ~   L   x\n"));
  Store(3).Report(regions_.StatusOf(3));

  others_[0].reset();
  r = Command("region list");
  EXPECT_EQ(r.exit, 1);
  EXPECT_TRUE(Contains(r.out, "start .. \"m\"  3      1       L   x   o\n"));
  EXPECT_TRUE(Contains(r.out, "\"m\" .. end    3      -       o   x   o\n"));
  EXPECT_TRUE(Contains(r.out, Concat("region ", right_, " has no leader\n")));
  EXPECT_TRUE(Contains(r.out, "a store does not answer: 127.0.0.1:"));

  store_.Report(StatusOf(1, "follower", 1, 10));
  others_[1].reset();
  r = Command("region list");
  EXPECT_TRUE(Contains(r.out, "no store has reported a region for the keys start .. end\n"));
}

TEST_F(RegionCtl, ShowsARegionAndItsPeers) {
  regions_.RemovePeer(right_, 3);
  Result r = Command(Concat("region show ", right_));
  EXPECT_EQ(r.exit, 0) << r.err;
  EXPECT_TRUE(r.out.starts_with(Concat("region  ", right_,
                                       "\n"
                                       "keys    \"m\" .. end\n"
                                       "epoch   2/2\n"
                                       "leader  store 2 in term 1\n\n"
                                       "store  address")))
      << r.out;
  EXPECT_TRUE(Contains(r.out, "  leader    1     0      0     0       0        0\n"));
  EXPECT_FALSE(Contains(r.out, Concat("\n3      ", Store(3).address())));
  EXPECT_EQ(Command("region show --key zebra").out, r.out);
  EXPECT_TRUE(Command("region show --key a").out.starts_with("region  1\n"));

  const Json region = ParseJsonLines(Command("--json region show 1").out).at(0);
  EXPECT_EQ(region["end"], "m");
  EXPECT_EQ(region["leader"], 1);
  ASSERT_EQ(region["peers"].size(), 3u);
  EXPECT_EQ(region["peers"][0]["role"], "leader");
  EXPECT_EQ(region["peers"][2]["address"], Store(3).address());
}

TEST_F(RegionCtl, ShowsWhichPeersOfARegionHaveAProblem) {
  // Store 1 still has the peer that was removed. Store 2 is far ahead, and store 3 is down.
  const kvrpcpb::StoreStatusResponse before = regions_.StatusOf(1);
  regions_.RemovePeer(right_, 1);
  Store(1).Report(before);
  kvrpcpb::StoreStatusResponse status = regions_.StatusOf(2);
  for (kvrpcpb::PeerStatus& peer : *status.mutable_peers()) peer.set_committed(5000);
  Store(2).Report(status);
  others_[1].reset();
  Result r = Command(Concat("region show ", right_));
  EXPECT_EQ(r.exit, 1);
  EXPECT_TRUE(Contains(r.out, "-     was removed from the region, and will be deleted\n"));
  EXPECT_TRUE(Contains(r.out, "  5000 (too many to lead)\n"));
  EXPECT_TRUE(Contains(r.out, "does not answer: "));
  const Json peers = ParseJsonLines(Command(Concat("--json region show ", right_)).out)[0]["peers"];
  EXPECT_EQ(peers[0]["peer"], 0);
  EXPECT_EQ(peers[1]["lag"], 5000);
  EXPECT_FALSE(peers[2].contains("lag"));

  status.mutable_peers(1)->set_role("candidate");
  Store(2).Report(status);
  EXPECT_TRUE(Contains(Command(Concat("region show ", right_)).out, "leader  none\n"));
}

TEST_F(RegionCtl, SaysWhyItCannotShowARegion) {
  EXPECT_TRUE(Contains(Refusal("region show"), "ID"));
  EXPECT_TRUE(Contains(Refusal("region show 1 --key a"), "ID"));
  EXPECT_TRUE(Contains(Refusal("region show 99"), "there is no region 99"));
  EXPECT_TRUE(Contains(Refusal("region show --key \\q"), "\\q"));
}

TEST_F(RegionCtl, ShowsALostStoreWhoseAddressHasANewStore) {
  Store(3).Join(regions_, 4);
  const Result r = Command("region list");
  EXPECT_EQ(r.exit, 1);
  EXPECT_TRUE(Contains(r.out, "region  keys          peers  leader  s1  s2  s3  s4\n")) << r.out;
  EXPECT_TRUE(Contains(r.out, "start .. \"m\"  4      1       L   o   x   o\n")) << r.out;
}

TEST_F(RegionCtl, ChangesRegions) {
  EXPECT_EQ(Command("region split 1 g\\x00").out, "ok\n");
  EXPECT_EQ(Command("--json region transfer 1 3").out, "{\"region\":1,\"ok\":true}\n");
  EXPECT_EQ(Command("region remove-peer 1 2").out, "ok\n");
  EXPECT_TRUE(
      Contains(Command("region list").out, "start .. \"g\\x00\"  2      3       o   .   L"));
  EXPECT_EQ(Command("region add-peer 1 2").out, "ok\n");
  EXPECT_TRUE(
      Contains(Command("region list").out, "start .. \"g\\x00\"  3      3       o   o   L"));
  EXPECT_EQ(Command(Concat("region split ", right_)).out, "ok\n");
  EXPECT_EQ(regions_.StatusOf(1).peers_size(), 4);
}

TEST_F(RegionCtl, SaysWhyARegionCannotBeChanged) {
  regions_.RemovePeer(1, 3);
  EXPECT_TRUE(Contains(Refusal("region"), "region is followed by list, show, split"));
  EXPECT_TRUE(Contains(Refusal("region split"), "ID is required"));
  EXPECT_TRUE(
      Contains(Refusal("region split 99"), "there is no region 99; the command region list"));
  EXPECT_TRUE(Contains(Refusal("region split 1 z"),
                       "key \"z\" does not divide region 1, which has the keys start .. \"m\""));
  EXPECT_TRUE(Contains(Refusal("region transfer 1 3"),
                       "region 1 has no peer on store 3, only on these: 1, 2"));
  EXPECT_TRUE(Contains(Refusal("region add-peer 1 2"), "already has a peer on store 2"));
  EXPECT_TRUE(Contains(Refusal("region add-peer 1 9"), "the cluster has no store 9"));
  EXPECT_TRUE(Contains(Refusal("region remove-peer 1 1"), "the toy does not remove a leader"));
  EXPECT_TRUE(Contains(Refusal("backup monday"), "the cluster has 2 regions"));
}

// The bounds of regions with transactions are encoded keys, but users do not see this.
TEST_F(TinyKvCtl, ShowsAndExpectsTheKeysOfTransactions) {
  ToyRegions regions;
  store_.Join(regions, 1);
  const uint64_t right = regions.Split(EncodeBytes("m"));
  const auto report = [&] {
    kvrpcpb::StoreStatusResponse status = regions.StatusOf(1);
    status.set_has_transactions(true);
    store_.Report(status);
  };
  report();
  EXPECT_TRUE(Contains(Run({"region", "list"}).out, "start .. \"m\""));
  const Result shown = Run({"region", "show", "--key", "zebra"});
  EXPECT_TRUE(shown.out.starts_with(Concat("region  ", right, "\nkeys    \"m\" .. end\n")));
  EXPECT_TRUE(
      Contains(Run({"region", "split", "1", "n"}).err, "key \"n\" does not divide region 1"));
  EXPECT_EQ(Run({"region", "split", "1", "g"}).out, "ok\n");
  report();
  EXPECT_TRUE(Contains(Run({"region", "list"}).out, "\"g\" .. \"m\""));
  EXPECT_TRUE(Contains(Run({"cluster"}).out, "from \"g\" up to \"m\""));

  regions.Split("no encoded key");
  report();
  EXPECT_TRUE(Contains(Run({"region", "list"}).err, "is not the encoded key of a transaction"));
}

TEST_F(TinyKvCtl, SaysThatAClusterHasNoScheduler) {
  for (const char* command : {"tso", "store list", "scheduler members"}) {
    const Result r = Run(absl::StrSplit(command, ' '));
    EXPECT_EQ(r.exit, 2) << command;
    EXPECT_TRUE(Contains(r.err, Concat("the cluster at ", store_.address(), " has no scheduler")))
        << r.err;
  }
}

TEST_F(TinyKvCtl, ListsTheRegionOfAClusterThatCannotChangeIt) {
  EXPECT_TRUE(Contains(Run({"region", "list"}).err, "a store without replication has no regions"));
  kvrpcpb::StoreStatusResponse status = StatusOf(1, "leader", 4, 10);
  AddStore(status, 1, store_.address());
  metapb::Region& region = *status.mutable_peers(0)->mutable_region();
  region.clear_end_key();
  region.add_peers()->set_store_id(1);
  status.mutable_peers(0)->set_leader_store_id(1);
  store_.Report(status);
  Result r = Run({"region", "list"});
  EXPECT_EQ(r.exit, 0) << r.err;
  EXPECT_TRUE(Contains(r.out, "1       start .. end  1      1       L\n"));
  r = Run({"region", "split", "1"});
  EXPECT_EQ(r.exit, 2);
  EXPECT_TRUE(Contains(r.err, "this cluster cannot change its regions, which comes with stage 3"));
}

}  // namespace
}  // namespace tinykv::ctl
