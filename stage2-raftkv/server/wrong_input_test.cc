// In these tests, a client acts as a store and sends Raft messages to a real store, or a store
// starts with a log entry that it cannot apply.
#include <grpcpp/create_channel.h>
#include <grpcpp/generic/generic_stub.h>
#include <gtest/gtest.h>
#include <sys/resource.h>

#include <future>
#include <memory>
#include <string>

#include "common/base/text_test_util.h"
#include "common/env/executor.h"
#include "common/transport/wire_bytes.h"
#include "proto/tinykvpb.grpc.pb.h"
#include "stage2-raftkv/raftstore/engines.h"
#include "stage2-raftkv/server/stage2_server_test_util.h"

namespace tinykv {
namespace {

// Returns an empty snapshot of region 1 for store 1, as a new leader would send it.
raft_serverpb::RaftMessage EmptySnapshot() {
  raft_serverpb::RaftSnapshotData data;
  metapb::Region& region = *data.mutable_region();
  region.set_id(1);
  region.mutable_region_epoch()->set_version(1);
  region.mutable_region_epoch()->set_conf_ver(1);
  region.add_peers()->set_id(1);
  region.mutable_peers(0)->set_store_id(1);
  for (const char* family : {"default", "lock", "write"}) {
    data.mutable_meta()->add_cf_files()->set_cf(family);
  }

  raft_serverpb::RaftMessage message;
  message.set_region_id(1);
  message.mutable_from_peer()->set_id(2);
  message.mutable_from_peer()->set_store_id(2);
  *message.mutable_to_peer() = region.peers(0);
  eraftpb::Message& raft = *message.mutable_message();
  raft.set_msg_type(eraftpb::MsgSnapshot);
  raft.set_from(2);
  raft.set_to(1);
  raft.set_term(1000);
  raft.mutable_snapshot()->set_data(data.SerializeAsString());
  eraftpb::SnapshotMetadata& metadata = *raft.mutable_snapshot()->mutable_metadata();
  metadata.set_index(1000);
  metadata.set_term(1000);
  metadata.mutable_conf_state()->add_nodes(1);
  return message;
}

TEST_F(Stage2Server, RefusesRaftMessagesAndSnapshotsOfClients) {
  Start(1, {{"--cluster.new", "true"}, {"--cluster.stores", Concat("1=", places_[1].address)}});
  EXPECT_TRUE(PutsAtLeader("k", "v"));
  const auto stub = tinykvpb::TinyKv::NewStub(
      grpc::CreateChannel(places_[1].address, grpc::InsecureChannelCredentials()));
  raft_serverpb::Done done;

  grpc::ClientContext raft_context;
  const auto raft = stub->Raft(&raft_context, &done);
  raft->Write(EmptySnapshot());
  raft->WritesDone();
  EXPECT_EQ(raft->Finish().error_code(), grpc::StatusCode::FAILED_PRECONDITION);

  grpc::ClientContext snapshot_context;
  const auto snapshot = stub->Snapshot(&snapshot_context, &done);
  raft_serverpb::SnapshotChunk chunk;
  *chunk.mutable_message() = EmptySnapshot();
  snapshot->Write(chunk);
  snapshot->WritesDone();
  EXPECT_EQ(snapshot->Finish().error_code(), grpc::StatusCode::FAILED_PRECONDITION);
  EXPECT_EQ(GetAtLeader("k"), "v");
}

// Adds a committed entry that is not a command to the log of a stopped store.
void AddUnreadableEntry(const std::string& data) {
  const auto background = MakeThreadExecutor({.threads = 1});
  const auto raft = *lsm::DB::Open({.file_system = &PosixFileSystem(),
                                    .background = background.get(),
                                    .column_families = raftstore::RaftColumnFamilies()},
                                   JoinPath(data, "raft"));
  const std::string state_key = raftstore::RaftStateKey(raftstore::kFirstRegion);
  raft_serverpb::RaftLocalState state;
  ASSERT_TRUE(state.ParseFromString(**raft->Get({}, raftstore::kLogFamily, state_key)));
  eraftpb::Entry entry;
  entry.set_index(state.last_index() + 1);
  entry.set_term(state.last_term());
  entry.set_data("\xff");
  state.set_last_index(entry.index());
  state.mutable_hard_state()->set_commit(entry.index());
  lsm::WriteBatch batch;
  batch.Put(raftstore::kLogFamily, raftstore::LogKey(raftstore::kFirstRegion, entry.index()),
            entry.SerializeAsString());
  batch.Put(raftstore::kLogFamily, state_key, state.SerializeAsString());
  ASSERT_TRUE(raft->Write({.sync = true}, batch).ok());
  ASSERT_TRUE(raft->Close().ok());
}

// Returns the answer to a health check as bytes, because Debian has no generated code for it.
std::string HealthOf(const std::string& address) {
  grpc::GenericStub stub(grpc::CreateChannel(address, grpc::InsecureChannelCredentials()));
  grpc::ClientContext context;
  const grpc::ByteBuffer request = ToByteBuffer("");
  grpc::ByteBuffer answer;
  std::promise<void> done;
  stub.UnaryCall(&context, "/grpc.health.v1.Health/Check", grpc::StubOptions(), &request, &answer,
                 [&](const grpc::Status&) { done.set_value(); });
  done.get_future().wait();
  return ToString(answer);
}

TEST_F(Stage2Server, ServesAgainAfterItsEngineHadNoFileDescriptor) {
  Start(1, {{"--cluster.new", "true"},
            {"--cluster.stores", Concat("1=", places_[1].address)},
            {"--engine.memtable-bytes", "1MiB"}});
  ASSERT_TRUE(PutsAtLeader("before", "1"));
  const auto client = ClientOf(1, std::chrono::seconds(1));
  ASSERT_TRUE(Eventually([&] { return client->Get("before").ok(); }));  // This opens a connection.
  const pid_t pid = StatusOf(1)["pid"];
  rlimit usual = {};
  ASSERT_EQ(prlimit(pid, RLIMIT_NOFILE, nullptr, &usual), 0);
  const rlimit none = {.rlim_cur = 3, .rlim_max = usual.rlim_max};
  ASSERT_EQ(prlimit(pid, RLIMIT_NOFILE, &none, nullptr), 0);
  EXPECT_TRUE(Eventually([&] {
    client->Put("large", std::string(256 << 10, 'x')).IgnoreError();
    return Contains(running_.at(1)->Errors(), "the store has stopped");
  }));
  ASSERT_EQ(prlimit(pid, RLIMIT_NOFILE, &usual, nullptr), 0);
  EXPECT_TRUE(PutsAtLeader("after", "2"));
  EXPECT_EQ(GetAtLeader("before"), "1");
}

TEST_F(Stage2Server, SaysThatItsLogHasAnEntryThatItCannotApply) {
  const Flags alone = {{"--cluster.new", "true"},
                       {"--cluster.stores", Concat("1=", places_[1].address)}};
  Start(1, alone);
  ASSERT_EQ(WaitForLeader(), 1);
  EXPECT_EQ(HealthOf(places_[1].address), "\x08\x01");  // status: SERVING
  EXPECT_EQ(End(1, SIGTERM), 0);
  AddUnreadableEntry(DataOf(1));

  Start(1, alone);
  EXPECT_TRUE(Eventually([&] {
    const nlohmann::json status = StatusOf(1);
    return status.contains("store") &&
           Contains(std::string(status["store"]["error"]), "cannot be applied");
  }));
  EXPECT_TRUE(Eventually([&] { return HealthOf(places_[1].address) == "\x08\x02"; }));
  EXPECT_TRUE(Contains(std::string(StatusOf(1)["error"]), "cannot be applied"));
  EXPECT_TRUE(StatusOf(1)["regions"].empty()) << "a stopped store must not claim to lead";
  EXPECT_EQ(End(1, SIGTERM), 0);
}

}  // namespace
}  // namespace tinykv
