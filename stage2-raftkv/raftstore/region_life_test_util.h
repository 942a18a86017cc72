// RegionLifeTest is a cluster of six stores for tests that create, split and remove regions. The
// handlers and the policy are the simplest ones that work; stage 3 adds the real ones.
#pragma once

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/base/status.h"
#include "common/storage/region_error.h"
#include "stage2-raftkv/raft/wire.h"
#include "stage2-raftkv/raftstore/compact_log.h"
#include "stage2-raftkv/raftstore/raftstore_test_util.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage2-raftkv/raftstore/store.h"
#include "stage2-raftkv/raftstore/write_command.h"

namespace tinykv::raftstore {

using std::chrono::milliseconds;
using std::chrono::seconds;

inline constexpr auto kMayPropose = [](const auto&, const auto&, const auto&) {
  return absl::OkStatus();
};

// kSplits contains all splits of these tests, by the id of the new region: what changes in the old
// region, and the new region. Region 3 has no peer on store 3.
struct Halves {
  const char* changes;
  const char* added;
};
inline const std::map<RegionId, Halves> kSplits = {
    {2, {R"(end_key: "m" region_epoch { version: 2 })", R"(
             id: 2 start_key: "m" region_epoch { conf_ver: 1 version: 2 }
             peers { id: 11 store_id: 1 } peers { id: 12 store_id: 2 }
             peers { id: 13 store_id: 3 })"}},
    {3, {R"(end_key: "m" region_epoch { version: 2 })", R"(
             id: 3 start_key: "m" region_epoch { conf_ver: 1 version: 2 }
             peers { id: 11 store_id: 1 } peers { id: 12 store_id: 2 })"}},
    {4, {R"(end_key: "t" region_epoch { version: 3 })", R"(
             id: 4 start_key: "t" region_epoch { conf_ver: 1 version: 3 }
             peers { id: 21 store_id: 1 } peers { id: 22 store_id: 2 })"}},
};

inline absl::Status ApplySplit(const raft_cmdpb::AdminRequest& request, AppliedRegion& region,
                               Effect& effect) {
  using google::protobuf::TextFormat;
  const Halves& halves = kSplits.at(request.split().new_region_id());
  const bool is_changed = TextFormat::MergeFromString(halves.changes, &region.region);
  const bool is_added = TextFormat::MergeFromString(halves.added, &effect.begun.emplace_back());
  return is_changed && is_added ? absl::OkStatus() : InvalidArgument("kSplits has a wrong region");
}

inline absl::Status ApplyChange(const raft::EntryId&, const raft_cmdpb::AdminRequest& request,
                                AppliedRegion& region, Effect&) {
  const raft_cmdpb::ChangePeerRequest& change = request.change_peer();
  const metapb::Region before = region.region;
  region.region.clear_peers();
  for (const metapb::Peer& peer : before.peers()) {
    if (peer.id() != change.peer().id()) *region.region.add_peers() = peer;
  }
  if (change.change_type() == eraftpb::AddNode) *region.region.add_peers() = change.peer();
  region.region.mutable_region_epoch()->set_conf_ver(before.region_epoch().conf_ver() + 1);
  return absl::OkStatus();
}

inline Reaction Judge(const Stranger& stranger) {
  if (stranger.message.to == stranger.removed) return Reaction::kDrop;
  return stranger.map.FindOverlap(stranger.region) == nullptr ? Reaction::kBegin : Reaction::kKeep;
}

inline Extensions TestExtensions(std::function<void()>& during_split) {
  const auto apply_split = [&during_split](const raft::EntryId&,
                                           const raft_cmdpb::AdminRequest& request,
                                           AppliedRegion& region, Effect& effect) {
    if (const auto callback = std::exchange(during_split, nullptr)) callback();
    return ApplySplit(request, region, effect);
  };
  // This sets the first key to the last one, instead of reading tables.
  const auto ingest = [](const raft::EntryId&, const raft_cmdpb::AdminRequest& request,
                         AppliedRegion&, Effect& effect) {
    effect.write_directly = [pair = request.ingest()](lsm::DB& kv) {
      lsm::Ingestion ingestion;
      ingestion.batch.Put(0, pair.first_key(), pair.last_key());
      return kv.Ingest(std::move(ingestion));
    };
    return absl::OkStatus();
  };
  return {.handlers = {{raft_cmdpb::CompactLog, CompactLogHandler()},
                       {raft_cmdpb::Ingest, {.propose = kMayPropose, .apply = ingest}},
                       {raft_cmdpb::Split,
                        {.moves_boundaries = true, .propose = kMayPropose, .apply = apply_split}},
                       {raft_cmdpb::ChangePeer, {.propose = kMayPropose, .apply = ApplyChange}}},
          .features = {},
          .policy = Judge};
}

class RegionLifeTest : public testing::Test {
 protected:
  // Node is a store on its own disk. All stores share one executor, and so one clock.
  struct Node {
    Node(StoreId id, Executor& executor) : machine(id), apply(executor) {}
    void Close() {
      store->Close();
      store = nullptr;
      wire = nullptr;
      snapshots = nullptr;
    }

    TestEngines machine;
    Gate apply;
    RateLimit rate{0, machine.clock()};
    std::unique_ptr<Snapshots> snapshots;
    std::unique_ptr<Wire> wire;
    std::unique_ptr<Store> store;
    int observed_asleep = 0;  // calls of Extensions::observe with a sleeping peer
  };

  static constexpr StoreId kStores = 6;
  static constexpr StoreId kMembers = 3;  // The other stores have no region at first.

  void SetUp() override {
    for (StoreId id = 1; id <= kStores; ++id) {
      nodes_[id] = std::make_unique<Node>(id, executor_);
      ASSERT_TRUE(nodes_[id]->machine.Open().ok());
      const metapb::Region region = id <= kMembers ? FirstRegion({1, 2, 3}) : metapb::Region();
      ASSERT_TRUE(InitializeStore(nodes_[id]->machine.engines(), IdentOf(9, id), region).ok());
      Open(id);
    }
    RunFor(seconds(3));
    ASSERT_NE(LeaderOf(1), 0u);
  }
  void TearDown() override {
    for (auto& [id, node] : nodes_) node->store->Close();
  }

  void Open(StoreId id) {
    Node& node = *nodes_[id];
    node.wire = std::make_unique<Wire>(wires_, id);
    node.snapshots =
        std::make_unique<Snapshots>(node.machine.kv(), node.machine.KvOptions(), "snap", node.rate);
    ASSERT_TRUE(node.snapshots->Open().ok());
    StoreOptions options = options_;
    options.store_id = id;
    options.random_seed = id;
    if (has_lease_) options.raft.lease = {.tick_interval = options.tick_interval};
    Extensions extensions = TestExtensions(during_split_);
    extensions.observe = [&node](const Peer& peer) { node.observed_asleep += peer.IsAsleep(); };
    auto store = Store::Open(options,
                             {.engines = node.machine.engines(),
                              .clock = clock_,
                              .transport = *node.wire,
                              .snapshots = *node.snapshots,
                              .raft = executor_,
                              .apply = node.apply,
                              .snapshot = executor_},
                             std::move(extensions));
    ASSERT_TRUE(store.ok()) << store.status();
    node.store = *std::move(store);
  }
  void LosePower(StoreId id) {
    Node& node = *nodes_[id];
    node.Close();
    node.machine.LosePower();
    ASSERT_TRUE(node.machine.Open().ok());
    Open(id);
  }
  void RunFor(Duration time) { executor_.RunFor(time); }

  const Peer* PeerOf(StoreId store, RegionId region) { return nodes_[store]->store->peer(region); }
  // Returns the store that leads a region, or 0.
  StoreId LeaderOf(RegionId region) {
    StoreId leader = 0;
    for (const auto& [id, node] : nodes_) {
      const Peer* peer = node->store->peer(region);
      if (peer == nullptr || peer->core().role() != raft::Role::kLeader) continue;
      // A leader that is cut off still leads in an older term.
      if (leader == 0 || peer->core().term() > PeerOf(leader, region)->core().term()) leader = id;
    }
    return leader;
  }
  // Returns a member of region 1 that does not lead it.
  StoreId FollowerOf(StoreId leader) { return leader == 1 ? 2 : 1; }

  absl::Status Propose(RegionId region, raft_cmdpb::RaftCmdRequest command, bool waits = true) {
    const StoreId leader = LeaderOf(region);
    if (leader == 0) return Unavailable("no leader");
    command.mutable_header()->set_region_id(region);
    *command.mutable_header()->mutable_region_epoch() =
        PeerOf(leader, region)->region().region_epoch();
    // The answer may come after this function has returned.
    const auto result = std::make_shared<std::optional<absl::Status>>();
    nodes_[leader]->store->Propose(std::move(command),
                                   [result](absl::Status status) { *result = std::move(status); });
    for (int i = 0; waits && i < 100 && !*result; ++i) RunFor(milliseconds(10));
    return result->value_or(Unavailable("no answer"));
  }
  absl::Status Put(RegionId region, const std::string& key, bool waits = true) {
    WriteSet writes;
    writes.Put(ColumnFamily::kDefault, key, "v");
    raft_cmdpb::RaftCmdRequest command;
    AddRequests(writes, command);
    return Propose(region, std::move(command), waits);
  }
  // Splits a region. The new region must be in kSplits.
  absl::Status Split(RegionId region = 1, RegionId added = 2) {
    raft_cmdpb::RaftCmdRequest command;
    command.mutable_admin_request()->set_cmd_type(raft_cmdpb::Split);
    command.mutable_admin_request()->mutable_split()->set_new_region_id(added);
    return Propose(region, std::move(command));
  }
  absl::Status Change(RegionId region, eraftpb::ConfChangeType type, raft::PeerId peer,
                      StoreId store) {
    raft_cmdpb::RaftCmdRequest command;
    command.mutable_admin_request()->set_cmd_type(raft_cmdpb::ChangePeer);
    raft_cmdpb::ChangePeerRequest& change = *command.mutable_admin_request()->mutable_change_peer();
    change.set_change_type(type);
    change.mutable_peer()->set_id(peer);
    change.mutable_peer()->set_store_id(store);
    return Propose(region, std::move(command));
  }
  // Sends a message of a peer on store 6, which knows a later epoch than all others.
  void Send(RegionId region, const raft::Message& content, StoreId to) {
    raft_serverpb::RaftMessage message;
    message.set_region_id(region);
    message.mutable_region_epoch()->set_conf_ver(99);
    message.mutable_from_peer()->set_id(content.from);
    message.mutable_from_peer()->set_store_id(6);
    message.mutable_to_peer()->set_id(content.to);
    message.mutable_to_peer()->set_store_id(to);
    *message.mutable_message() = raft::ToWire(content);
    ASSERT_TRUE(nodes_[6]->wire->Send(to, message.SerializeAsString()).ok());
  }
  std::string KeysOn(StoreId store) {
    std::string keys;
    const auto iterator = nodes_[store]->machine.kv().NewIterator({}, 0);
    for (iterator->SeekToFirst(); iterator->Valid(); iterator->Next()) keys += iterator->key();
    return keys;
  }

  StoreOptions options_ = {.cluster_id = 9};
  bool has_lease_ = true;               // whether leaders have leases
  std::function<void()> during_split_;  // called once, by the first store that applies a split
  sim::SimClock clock_;
  sim::SimExecutor executor_{clock_};
  std::map<StoreId, Wire*> wires_;
  std::map<StoreId, std::unique_ptr<Node>> nodes_;
};

}  // namespace tinykv::raftstore
