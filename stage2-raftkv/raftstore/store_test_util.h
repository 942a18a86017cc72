// This file runs a whole store in a simulation, with one thread and a clock that the test advances.
#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/base/status.h"
#include "stage2-raftkv/raft/wire.h"
#include "stage2-raftkv/raftstore/compact_log.h"
#include "stage2-raftkv/raftstore/raftstore_test_util.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage2-raftkv/raftstore/store.h"
#include "stage2-raftkv/raftstore/write_command.h"

namespace tinykv::raftstore {

// Members simulates the network of store 1 and the other members of its region. These members grant
// every vote and accept all entries. Only the member on the store `lagging` refuses all entries.
class Members final : public Transport {
 public:
  explicit Members(StoreId lagging = 0) : lagging_(lagging) {}

  absl::Status Send(StoreId to, std::string bytes) override {
    raft_serverpb::RaftMessage message;
    EXPECT_TRUE(message.ParseFromString(bytes));
    const raft::Message asked = raft::FromWire(message.message());
    raft::Message answer{.from = to, .to = 1, .term = asked.term};
    if (raft::Is<raft::RequestVote>(asked)) {
      answer.body = raft::Vote{.is_granted = true};
    } else if (const auto* append = std::get_if<raft::Append>(&asked.body)) {
      const raft::Index previous = append->previous.index;
      answer.body = raft::AppendAck{.match = previous + append->entries.size()};
      if (to == lagging_) answer.body = raft::AppendRefusal{.rejected = previous};
    } else if (raft::Is<raft::Heartbeat>(asked)) {
      answer.body = raft::HeartbeatResponse{};
    } else {
      return absl::OkStatus();
    }
    *message.mutable_message() = raft::ToWire(answer);
    message.mutable_from_peer()->Swap(message.mutable_to_peer());
    Deliver(to, message);
    return absl::OkStatus();
  }
  void Transfer(StoreId, std::unique_ptr<ChunkSource>, TransferDone done) override {
    ++transfers_;
    under_way_.push_back(std::move(done));
  }
  void SetReceiver(Receiver receiver) override { receiver_ = std::move(receiver); }
  void SetAcceptor(Acceptor acceptor) override { acceptor_ = std::move(acceptor); }

  // Delivers messages of the store `from` to store 1.
  void Deliver(StoreId from, const raft_serverpb::RaftMessage& message) {
    DeliverBatch(from, {message.SerializeAsString()});
  }
  void DeliverBatch(StoreId from, std::vector<std::string> messages) {
    receiver_(from, std::move(messages));
  }
  absl::StatusOr<std::unique_ptr<ChunkSink>> Accept(StoreId from) { return acceptor_(from); }
  absl::Status DeliverSnapshot(StoreId from,
                               const std::vector<raft_serverpb::SnapshotChunk>& chunks) {
    TKV_ASSIGN_OR_RETURN(const auto sink, acceptor_(from));
    for (const auto& chunk : chunks) TKV_RETURN_IF_ERROR(sink->Take(chunk.SerializeAsString()));
    return sink->Finish();
  }

  int transfers() const { return transfers_; }
  void BreakTransfers() { EndTransfers(Unavailable("the test breaks it off")); }
  void EndTransfers(const absl::Status& status) {
    for (auto& done : std::exchange(under_way_, {})) done(status);
  }

 private:
  const StoreId lagging_;
  Receiver receiver_;
  Acceptor acceptor_;
  int transfers_ = 0;
  std::vector<TransferDone> under_way_;
};

// Each test has store 1 of cluster 9 with its engines and actors, and provides the network.
class WholeStoreTest : public testing::Test {
 protected:
  // Starts a store whose region has a peer on each of `members`. `network` must outlive the test.
  void Start(const std::vector<uint64_t>& members, Transport& network, AdminHandlers handlers) {
    ASSERT_TRUE(machine_.Open().ok());
    ASSERT_TRUE(InitializeStore(machine_.engines(), IdentOf(9, 1), FirstRegion(members)).ok());
    OpenStore(network, std::move(handlers));
  }
  // Stops the store, and starts it again on the same disk.
  void Restart(Transport& network, AdminHandlers handlers) {
    store_->Close();
    store_ = nullptr;
    ASSERT_TRUE(machine_.Open().ok());
    OpenStore(network, std::move(handlers));
  }
  void TearDown() override {
    if (store_ != nullptr) store_->Close();
  }

  void Put(const std::string& key) {
    WriteSet writes;
    writes.Put(ColumnFamily::kDefault, key, "value");
    raft_cmdpb::RaftCmdRequest command;
    command.mutable_header()->set_region_id(1);
    AddRequests(writes, command);
    store_->Propose(std::move(command),
                    [](const absl::Status& status) { EXPECT_TRUE(status.ok()) << status; });
  }

  // Returns the message that peer `from` sends to peer 1.
  raft_serverpb::RaftMessage From(raft::PeerId from, raft::Term term, raft::MessageBody body) {
    const metapb::Region& region = store_->peer(1)->region();
    raft_serverpb::RaftMessage message;
    message.set_region_id(1);
    *message.mutable_from_peer() = *FindPeer(region, from);
    *message.mutable_to_peer() = *FindPeer(region, 1);
    *message.mutable_region_epoch() = region.region_epoch();
    *message.mutable_message() =
        raft::ToWire({.from = from, .to = 1, .term = term, .body = std::move(body)});
    return message;
  }

  const raft::RaftCore& core() const { return store_->peer(1)->core(); }

  TestEngines machine_;
  RateLimit rate_{0, machine_.clock()};
  std::optional<Snapshots> snapshots_;
  sim::SimExecutor actor_{machine_.clock()};
  // A test can hold the applier if it sets apply_ to &own_apply_ before Start().
  sim::SimExecutor own_apply_{machine_.clock()};
  Executor* apply_ = &actor_;
  uint64_t free_bytes_ = 1000;
  std::unique_ptr<Store> store_;

 private:
  void OpenStore(Transport& network, AdminHandlers handlers) {
    snapshots_.emplace(machine_.kv(), machine_.KvOptions(), "snap", rate_);
    ASSERT_TRUE(snapshots_->Open().ok());
    StoreOptions options{.cluster_id = 9, .store_id = 1};
    options.raft.pre_vote = options.raft.check_quorum = false;
    options.log.entries_max = 10;
    const StoreEnvironment environment{
        .engines = machine_.engines(),
        .clock = machine_.clock(),
        .transport = network,
        .snapshots = *snapshots_,
        .raft = actor_,
        .apply = *apply_,
        .snapshot = actor_,
        .disk_space = {
            .directory = "data", .reserve_bytes = 1000, .free_bytes = [&] { return free_bytes_; }}};
    auto store = Store::Open(options, environment, {.handlers = std::move(handlers)});
    ASSERT_TRUE(store.ok()) << store.status();
    store_ = *std::move(store);
  }
};

}  // namespace tinykv::raftstore
