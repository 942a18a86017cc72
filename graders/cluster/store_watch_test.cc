#include "graders/cluster/store_watch.h"

#include <gtest/gtest.h>

#include "common/base/text_test_util.h"
#include "graders/cluster/store_process.h"
#include "graders/sim/sim_clock.h"
#include "graders/sim/sim_executor.h"
#include "graders/sim/world.h"
#include "stage2-raftkv/raft/wire.h"
#include "stage2-raftkv/raftstore/bootstrap.h"

namespace tinykv::grading {
namespace {

using Kind = StoreWatch::Promise;

// Store 1 of three stands still. The tests send its messages and write its states.
class StoreWatchTest : public testing::Test {
 protected:
  void SetUp() override {
    const StoreSetup setup{.options = {.cluster_id = 9}, .stores = {1, 2, 3}};
    world_.AddNode({}, [this, setup](sim::Machine& machine) {
      auto process = std::make_unique<StoreProcess>(machine, setup);
      process_ = process.get();
      return process;
    });
    sim::SimClock clock;
    sim::SimExecutor background(clock);
    ASSERT_TRUE(PrepareStore(world_.machine(1).disk(), background, setup, 1).ok());
    world_.Start(1);
  }

  raftstore::Engines engines() { return {process_->raft_engine(), process_->kv_engine()}; }
  std::string Sentence() const { return watch_.finding() ? watch_.finding()->sentence : ""; }

  std::optional<Kind> Send(raft::Term term, const raft::MessageBody& body, raft::PeerId to = 2) {
    raft_serverpb::RaftMessage sent;
    sent.set_region_id(1);
    *sent.mutable_message() =
        raft::ToWire(raft::Message{.from = 1, .to = to, .term = term, .body = body});
    return watch_.OnSend(sent, engines());
  }

  // Stores a hard state, and a log that is compacted up to its end.
  void Store(raft::Term term, raft::PeerId vote, raft::Index last) {
    raft_serverpb::RaftLocalState state = raftstore::FirstRaftState({.index = last, .term = 5});
    state.mutable_hard_state()->set_term(term);
    state.mutable_hard_state()->set_vote(vote);
    lsm::WriteBatch batch;
    batch.Put(raftstore::kLogFamily, raftstore::RaftStateKey(1), state.SerializeAsString());
    ASSERT_TRUE(engines().raft.Write({}, batch).ok());
    batch.Clear();
    batch.Put(raftstore::kMetaFamily, raftstore::ApplyStateKey(1),
              raftstore::ApplyStateBehind({.index = last, .term = 5}).SerializeAsString());
    ASSERT_TRUE(engines().kv.Write({}, batch).ok());
  }

  // Restarts the store with this state, and returns the sentence of the watch.
  std::string Restart(raft::Term term, raft::PeerId vote, raft::Index last) {
    Store(term, vote, last);
    world_.Crash(1, sim::CrashKind::kProcess);
    world_.Start(1);
    watch_.OnRestart();
    watch_.Check(process_->store(), engines());
    return Sentence();
  }

  StoreWatch watch_;
  StoreProcess* process_ = nullptr;
  sim::World world_{{}};
};

TEST_F(StoreWatchTest, PreVotesAndHeartbeatsPromiseNothing) {
  EXPECT_EQ(Send(9, raft::PreVote{}), std::nullopt);
  EXPECT_EQ(Send(9, raft::Heartbeat{.round = 1}), std::nullopt);
  EXPECT_EQ(Restart(5, raft::kNone, 5), "");
}

TEST_F(StoreWatchTest, APromiseMustBeStoredBeforeItIsSent) {
  Store(7, raft::kNone, 5);
  EXPECT_EQ(Send(7, raft::RequestVote{}), Kind::kVote);
  EXPECT_TRUE(Contains(Sentence(), "its disk has term 7, vote 0"));
}

TEST_F(StoreWatchTest, ATermMustNotBeForgottenUnlessTheDiskIsLost) {
  Store(7, raft::kNone, 5);
  EXPECT_EQ(Send(7, raft::HeartbeatResponse{}), Kind::kTerm);
  EXPECT_EQ(Send(7, raft::HeartbeatResponse{}), std::nullopt);
  watch_.OnDiskLost();
  EXPECT_EQ(Restart(6, raft::kNone, 5), "");
  Send(6, raft::HeartbeatResponse{});
  EXPECT_TRUE(Contains(Restart(5, raft::kNone, 5), "has told others of term 6"));
}

TEST_F(StoreWatchTest, AVoteMustNotBeForgottenInItsTerm) {
  Store(7, 2, 5);
  EXPECT_EQ(Send(7, raft::Vote{.is_granted = false}), Kind::kTerm);
  EXPECT_EQ(Send(7, raft::Vote{.is_granted = true}), Kind::kVote);
  EXPECT_EQ(Restart(7, 2, 5), "");
  EXPECT_EQ(Restart(8, 3, 5), "");
  EXPECT_TRUE(Contains(Restart(7, 3, 5), "has forgotten this vote"));
}

TEST_F(StoreWatchTest, APeerVotesOnceInATerm) {
  Store(7, 2, 5);
  Send(7, raft::Vote{.is_granted = true});
  Store(7, 3, 5);
  Send(7, raft::Vote{.is_granted = true}, 3);
  EXPECT_TRUE(Contains(Sentence(), "votes for peers 2 and 3"));
}

TEST_F(StoreWatchTest, AcknowledgedEntriesMustNotBeForgottenInTheirTerm) {
  Store(7, raft::kNone, 8);
  EXPECT_EQ(Send(7, raft::AppendAck{.match = 8}), Kind::kAck);
  EXPECT_EQ(Send(7, raft::AppendAck{.match = 7}), std::nullopt);
  // The leader of a later term may have replaced the acknowledged entries.
  EXPECT_EQ(Restart(8, raft::kNone, 7), "");
  EXPECT_TRUE(Contains(Restart(7, raft::kNone, 7), "has acknowledged entry 8"));
}

TEST_F(StoreWatchTest, TheBeginningOfTheLogMustNotGoBack) {
  EXPECT_EQ(Restart(7, raft::kNone, 8), "");
  EXPECT_TRUE(Contains(Restart(7, raft::kNone, 7), "had deleted its log up to entry 8"));
}

TEST_F(StoreWatchTest, TheKvEngineMustHaveWhatThePeerHasApplied) {
  Store(5, raft::kNone, 4);
  watch_.Check(process_->store(), engines());
  EXPECT_TRUE(Contains(Sentence(), "but its apply state says 4"));
}

}  // namespace
}  // namespace tinykv::grading
