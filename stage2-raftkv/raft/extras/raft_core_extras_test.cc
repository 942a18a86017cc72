// These tests check pre-vote, check-quorum, reads and the lease.
#include <gtest/gtest.h>

#include <optional>

#include "common/base/status.h"
#include "stage2-raftkv/raft/raft_test_util.h"

namespace tinykv::raft {
namespace {

using std::chrono::milliseconds;
using std::chrono::nanoseconds;

constexpr Duration kTick = milliseconds(100);
const Membership kThree = {1, 2, 3};
const RaftOptions kPreVote = {.pre_vote = true, .check_quorum = true};
const RaftOptions kLease = {.check_quorum = true, .lease = LeaseOptions{.tick_interval = kTick}};

Message VoteRequest(const RaftCore& from, PeerId to, Term term, bool by_leader = false) {
  return {.from = from.id(),
          .to = to,
          .term = term,
          .body = RequestVote{.last = from.log().last(), .by_leader = by_leader}};
}

// ---- Changes of the membership ----

// Member 2 has not learned that 1 has joined the group, and that 3 has left it. So 2 asks only 3,
// which does not answer, and 1 needs the vote of 2. The clock of 2 is a fifth faster.
TEST(Election, IsWonAgainstAFasterCandidateThatDoesNotKnowTheWinner) {
  for (uint64_t seed = 1; seed <= 2000; ++seed) {
    RaftCore winner({.id = 1, .random_seed = seed}, {.members = {1, 2}});
    RaftCore rival({.id = 2, .random_seed = seed + 2000}, {.members = {2, 3}});
    for (int tick = 1; tick <= 300 && winner.role() != Role::kLeader; ++tick) {
      rival.Tick();
      if (tick % 6 != 0) winner.Tick();
      for (const Message& message : Flush(winner).messages) rival.Step(message);
      for (const Message& message : Flush(rival).messages) {
        if (message.to == 1) winner.Step(message);
      }
    }
    ASSERT_EQ(winner.role(), Role::kLeader) << "seed " << seed;
  }
}

// ---- Messages that only the store handles ----

TEST(Step, LeavesTheMessagesOfTheStoreToItsCallerAfterTheRulesAboutTerms) {
  for (const MessageBody& body : std::vector<MessageBody>{Sleep{}, AskTerm{}, TellTerm{}}) {
    RaftCore core({.id = 1}, {.hard_state = {.term = 5}, .members = kThree});
    EXPECT_TRUE(core.Step({.from = 2, .to = 1, .term = 4, .body = body}));
    EXPECT_EQ(core.term(), 5U);
    EXPECT_FALSE(core.Step({.from = 2, .to = 1, .term = 6, .body = body}));
    EXPECT_EQ(core.term(), 6U);
  }
}

// ---- Pre-vote ----

TEST(PreVote, KeepsTheTermOfAnIsolatedMember) {
  TestGroup group(kThree, kPreVote);
  group.Elect(1);
  group.Cut(3);
  group.Tick(100);
  EXPECT_EQ(group[3].term(), group[1].term());
  EXPECT_EQ(group[3].role(), Role::kPreCandidate);
  group.Reconnect(3);
  group.Tick(100);
  EXPECT_EQ(group[1].role(), Role::kLeader);
  EXPECT_EQ(group[1].term(), 1u);
  EXPECT_EQ(group[3].leader(), 1u);
}

TEST(PreVote, LetsAGroupWithoutALeaderElectOne) {
  TestGroup group(kThree, kPreVote);
  group.Tick(100);
  const PeerId leader = group[2].leader();
  ASSERT_NE(leader, kNone);
  group.Cut(leader);
  group.Tick(100);
  const PeerId survivor = leader == 2 ? 3 : 2;
  EXPECT_NE(group[survivor].leader(), kNone);
  EXPECT_NE(group[survivor].leader(), leader);
}

TEST(PreVote, TellsANewerTermInARefusal) {
  RaftCore ahead({.id = 1, .pre_vote = true}, {.hard_state = {.term = 9}, .members = kThree});
  RaftCore behind({.id = 2, .pre_vote = true}, {.hard_state = {.term = 4}, .members = kThree});
  behind.StartElection();
  for (const Message& message : Flush(behind).messages) {
    if (message.to == 1) ahead.Step(message);
  }
  EXPECT_EQ(ahead.term(), 9u);
  for (const Message& message : Flush(ahead).messages) behind.Step(message);
  EXPECT_EQ(behind.term(), 9u);
  EXPECT_EQ(behind.role(), Role::kFollower);
}

TEST(PreVote, CountsOnlyAnswersOfMembersForTheNextTerm) {
  RaftCore core({.id = 1, .pre_vote = true}, {.hard_state = {.term = 4}, .members = kThree});
  core.StartElection();
  const Message yes{.from = 2, .to = 1, .term = 5, .body = PreVoteResponse{.is_granted = true}};
  Message other = yes;
  other.term = 4;
  core.Step(other);
  other = yes;
  other.from = 9;
  core.Step(other);
  EXPECT_EQ(core.role(), Role::kPreCandidate);
  EXPECT_EQ(core.term(), 4u);
  core.Step(yes);
  EXPECT_EQ(core.role(), Role::kCandidate);
  EXPECT_EQ(core.term(), 5u);
}

TEST(PreVote, IsWonAtOnceInAGroupOfOne) {
  RaftCore core({.id = 1, .pre_vote = true}, {.members = {1}});
  core.StartElection();
  EXPECT_EQ(core.role(), Role::kLeader);
}

TEST(PreVote, IsSkippedIfTheLeaderAskedForTheElection) {
  RaftCore core({.id = 1, .pre_vote = true}, {.members = kThree});
  core.StartElection(true);
  EXPECT_EQ(core.role(), Role::kCandidate);
  const auto requests = Only<RequestVote>(Flush(core).messages);
  ASSERT_EQ(requests.size(), 2u);
  EXPECT_TRUE(requests[0].by_leader);
}

// ---- Check-quorum ----

TEST(CheckQuorum, DeposesALeaderWithoutAnswersAfterElectionTicks) {
  RaftCore leader = LeaderOf(kThree, {.election_ticks = 7, .check_quorum = true});
  for (int i = 0; i < 6; ++i) leader.Tick();
  EXPECT_EQ(leader.role(), Role::kLeader);
  leader.Tick();
  EXPECT_EQ(leader.role(), Role::kFollower);
  EXPECT_EQ(leader.leader(), kNone);
}

TEST(CheckQuorum, NeedsAnswersFromAMajorityOfTheMembers) {
  const Membership five = {1, 2, 3, 4, 5};
  for (const bool has_third : {false, true}) {
    RaftCore leader = LeaderOf(five, {.check_quorum = true});
    for (int i = 0; i < 40; ++i) {
      leader.Tick();
      AnswerHeartbeat(leader, 2, 0);
      AnswerHeartbeat(leader, 77, 0);
      AnswerHeartbeat(leader, 78, 0);
      if (has_third) AnswerHeartbeat(leader, 3, 0);
    }
    EXPECT_EQ(leader.role() == Role::kLeader, has_third);
  }
}

TEST(CheckQuorum, ProtectsALeaderWhileItIsHeard) {
  TestGroup group(kThree, {.election_ticks = 7, .check_quorum = true});
  group.Elect(1);
  group.Tick();
  RaftCore& follower = group[2];
  for (int i = 0; i < 6; ++i) follower.Tick();
  follower.Step(VoteRequest(group[3], 2, 9));
  EXPECT_EQ(follower.term(), 1u);
  EXPECT_TRUE(Flush(follower).messages.empty());
  follower.Tick();
  follower.Step(VoteRequest(group[3], 2, 9));
  EXPECT_EQ(follower.term(), 9u);
  EXPECT_EQ(follower.vote(), 3u);
}

TEST(CheckQuorum, AllowsAnElectionThatTheLeaderAskedFor) {
  TestGroup group(kThree, kPreVote);
  group.Elect(1);
  group.Tick();
  group[3].StartElection(true);
  group.Settle();
  EXPECT_EQ(group[3].role(), Role::kLeader);
  EXPECT_EQ(group[1].role(), Role::kFollower);
}

TEST(CheckQuorum, KeepsARestartedMemberFromVotingWhileALeaseMayExist) {
  for (const bool check_quorum : {false, true}) {
    const RaftCore candidate({.id = 3}, {.members = kThree});
    RaftCore core({.id = 2, .election_ticks = 7, .check_quorum = check_quorum},
                  {.hard_state = {.term = 1}, .members = kThree});
    for (int i = 0; i < 6; ++i) core.Tick();
    core.Step(VoteRequest(candidate, 2, 9));
    EXPECT_EQ(core.vote() == 3, !check_quorum);
  }
}

TEST(CheckQuorum, TellsALeaderThatAMemberIsInANewerTerm) {
  TestGroup group(kThree, {.check_quorum = true});
  group.Elect(1);
  group.Cut(3);
  group.Tick(50);  // Without pre-vote, peer 3 campaigns in vain.
  ASSERT_GT(group[3].term(), group[1].term());
  group.Reconnect(3);
  group.Tick(100);
  EXPECT_EQ(group[1].term(), group[3].term());
  EXPECT_EQ(group[1].leader(), group[3].leader());
  EXPECT_NE(group[3].leader(), kNone);
}

// ---- Members that have lost their disk ----

TEST(LostDisk, StoresTheNewTermWithItsOwnVoteAndSendsNothing) {
  RaftCore core({.id = 1}, Bootstrapped({1, 2, 3}));
  core.EnterTerm(9);
  const Ready ready = core.TakeReady();
  ASSERT_TRUE(ready.hard_state);
  EXPECT_EQ(*ready.hard_state, (HardState{.term = 9, .vote = 1, .commit = 5}));
  EXPECT_TRUE(ready.must_sync);
  EXPECT_TRUE(ready.messages.empty());
  EXPECT_EQ(core.role(), Role::kFollower);
}

// ---- Reads ----

// Returns peer 1 as the leader of three members. Its first entry is committed.
RaftCore LeaderThatHasCommitted(const RaftOptions& options = {}) {
  RaftCore leader = LeaderOf(kThree, options);
  Acknowledge(leader, 2, 1);
  Flush(leader);
  return leader;
}

uint64_t RoundOf(const std::vector<Message>& messages) {
  const auto heartbeats = Only<Heartbeat>(messages);
  return heartbeats.empty() ? 0 : heartbeats.front().round;
}

TEST(ReadIndex, WaitsForAnEntryOfItsOwnTerm) {
  RaftCore leader = LeaderOf(kThree);
  ASSERT_TRUE(leader.ReadIndex(7).ok());
  leader.Tick();
  AnswerHeartbeat(leader, 2, RoundOf(Flush(leader).messages));
  EXPECT_TRUE(Flush(leader).reads.empty());
  Acknowledge(leader, 2, 1);
  // The read needs an answer to a new round, which began after the entry was committed.
  const Ready ready = Flush(leader);
  EXPECT_TRUE(ready.reads.empty());
  AnswerHeartbeat(leader, 2, RoundOf(ready.messages));
  EXPECT_EQ(Flush(leader).reads, std::vector<ReadState>({{7, 1}}));
}

TEST(ReadIndex, WaitsForAMajorityToAnswerALaterRound) {
  RaftCore leader = LeaderThatHasCommitted();
  leader.Tick();
  const uint64_t before = RoundOf(Flush(leader).messages);
  ASSERT_TRUE(leader.ReadIndex(7).ok());
  AnswerHeartbeat(leader, 2, before);
  const Ready ready = Flush(leader);
  EXPECT_TRUE(ready.reads.empty());
  EXPECT_EQ(RoundOf(ready.messages), before + 1);
  AnswerHeartbeat(leader, 2, before);
  AnswerHeartbeat(leader, 9, before + 1);
  EXPECT_TRUE(Flush(leader).reads.empty());
  AnswerHeartbeat(leader, 3, before + 1);
  EXPECT_EQ(Flush(leader).reads, std::vector<ReadState>({{7, 1}}));
}

TEST(ReadIndex, SharesTheNextRoundBetweenReadsThatArriveDuringARound) {
  RaftCore leader = LeaderThatHasCommitted();
  ASSERT_TRUE(leader.ReadIndex(1).ok());
  const uint64_t first = RoundOf(Flush(leader).messages);
  for (uint64_t request = 2; request <= 50; ++request) {
    ASSERT_TRUE(leader.ReadIndex(request).ok());
  }
  EXPECT_TRUE(Flush(leader).messages.empty());
  AnswerHeartbeat(leader, 2, first);
  const Ready ready = Flush(leader);
  EXPECT_EQ(ready.reads.size(), 1u);
  EXPECT_EQ(Only<Heartbeat>(ready.messages, 2).size(), 1u);
  AnswerHeartbeat(leader, 2, RoundOf(ready.messages));
  EXPECT_EQ(Flush(leader).reads.size(), 49u);
}

TEST(ReadIndex, IsAnsweredAtOnceInAGroupOfOne) {
  RaftCore leader = LeaderOf({1});
  ASSERT_TRUE(leader.ReadIndex(7).ok());
  EXPECT_EQ(Flush(leader).reads, std::vector<ReadState>({{7, 1}}));
}

TEST(ReadIndex, IsRefusedWhenTheLeaderStepsDown) {
  RaftCore leader = LeaderThatHasCommitted();
  ASSERT_TRUE(leader.ReadIndex(7).ok());
  ASSERT_TRUE(leader.ReadIndex(8).ok());
  leader.Step({.from = 2, .to = 1, .term = 9, .body = Heartbeat{}});
  const Ready ready = Flush(leader);
  EXPECT_TRUE(ready.reads.empty());
  EXPECT_EQ(ready.refused_reads, std::vector<uint64_t>({7, 8}));
  EXPECT_EQ(leader.ReadIndex(9).code(), absl::StatusCode::kFailedPrecondition);
}

TEST(ReadIndex, LimitsTheWaitingReads) {
  RaftCore leader = LeaderThatHasCommitted({.waiting_reads_max = 2});
  ASSERT_TRUE(leader.ReadIndex(7).ok());
  ASSERT_TRUE(leader.ReadIndex(8).ok());
  EXPECT_EQ(leader.ReadIndex(9).code(), absl::StatusCode::kResourceExhausted);
}

TEST(ReadIndex, IsAnsweredWhenTheOtherMembersAreRemoved) {
  RaftCore leader = LeaderOf({1, 2});
  Acknowledge(leader, 2, 1);
  Flush(leader);
  ASSERT_TRUE(leader.ReadIndex(7).ok());
  EXPECT_TRUE(Flush(leader).reads.empty());
  leader.SwitchMembership({1});
  EXPECT_EQ(Flush(leader).reads, std::vector<ReadState>({{7, 1}}));
}

// ---- Lease ----

constexpr Duration kBegun = milliseconds(5000);

// Returns the leader of three members. Peer `from` has answered the heartbeat sent at time kBegun.
RaftCore LeaderWithLease(std::optional<PeerId> from = 2) {
  RaftCore leader = LeaderThatHasCommitted(kLease);
  leader.SetTime(kBegun);
  leader.Tick();
  const uint64_t round = RoundOf(Flush(leader).messages);
  leader.SetTime(kBegun + milliseconds(50));  // The time of the answer does not matter.
  if (from) AnswerHeartbeat(leader, *from, round);
  Flush(leader);
  return leader;
}

bool ServesAtOnce(RaftCore& leader) {
  EXPECT_TRUE(leader.ReadIndex(7).ok());
  return !Flush(leader).reads.empty();
}

TEST(Lease, HoldsForExactlyItsDuration) {
  const Duration end = kBegun + LeaseDuration(*kLease.lease, kLease.election_ticks);
  for (const bool is_over : {false, true}) {
    RaftCore leader = LeaderWithLease();
    leader.SetTime(is_over ? end : end - nanoseconds(1));
    EXPECT_EQ(ServesAtOnce(leader), !is_over);
  }
}

TEST(Lease, NeedsAMajority) {
  for (const std::optional<PeerId> from : {std::optional<PeerId>(), std::optional<PeerId>(9)}) {
    RaftCore leader = LeaderWithLease(from);
    EXPECT_FALSE(ServesAtOnce(leader));
  }
}

TEST(Lease, NeedsAnEntryOfItsOwnTerm) {
  RaftCore leader = LeaderOf(kThree, kLease);
  leader.Tick();
  AnswerHeartbeat(leader, 2, RoundOf(Flush(leader).messages));
  EXPECT_FALSE(ServesAtOnce(leader));
}

TEST(Lease, EndsWithTheTerm) {
  RaftCore leader = LeaderWithLease();
  leader.Step({.from = 2, .to = 1, .term = 5, .body = Heartbeat{}});
  EXPECT_EQ(leader.ReadIndex(7).code(), absl::StatusCode::kFailedPrecondition);
  leader.StartElection(true);
  Flush(leader);
  Deliver(leader, 3, Vote{.is_granted = true});
  Flush(leader);
  Acknowledge(leader, 3, 2);
  Flush(leader);
  ASSERT_TRUE(leader.has_committed_in_term());
  EXPECT_FALSE(ServesAtOnce(leader));  // The answered heartbeats were of an earlier term.
}

TEST(Lease, EndsWhenTheLeaderAsksAnotherMemberToTakeOver) {
  RaftCore leader = LeaderWithLease();
  leader.Send(3, TimeoutNow{});
  Flush(leader);
  EXPECT_FALSE(ServesAtOnce(leader));
  // Peer 3 may campaign at any time, so there is no lease for the rest of the term.
  leader.Tick();
  AnswerHeartbeat(leader, 2, RoundOf(Flush(leader).messages));
  Flush(leader);  // hands out the first read, which is confirmed now
  EXPECT_FALSE(ServesAtOnce(leader));
}

TEST(Lease, CountsTheCurrentMembers) {
  RaftCore leader = LeaderWithLease();
  leader.SwitchMembership({1, 2, 3, 4});
  EXPECT_FALSE(ServesAtOnce(leader));
}

// ---- Votes of removed members ----

// Returns whether peer 9, which has left the group, votes for a candidate with the log `last`. Peer
// 9 has the entries 1 to 4 of term 1, and knows that the first three are committed.
bool RemovedMemberVotes(const Membership& remaining, const EntryId& last) {
  StoredState stored{.hard_state = {.term = 1, .commit = 3}, .members = remaining, .applied = 3};
  for (Index index = 1; index <= 4; ++index) stored.entries.push_back({.term = 1, .index = index});
  RaftCore core({.id = 9}, stored);
  core.Step({.from = 1, .to = 9, .term = 2, .body = RequestVote{.last = last}});
  return Only<Vote>(Flush(core).messages).at(0).is_granted;
}

TEST(RemovedMember, VotesForAShorterLogIfItsVoteDecidesNothing) {
  EXPECT_TRUE(RemovedMemberVotes({1}, {.index = 3, .term = 1}));
  EXPECT_TRUE(RemovedMemberVotes({1, 2, 3}, {.index = 3, .term = 1}));
}

TEST(RemovedMember, RefusesAShorterLogIfItsVoteMayDecide) {
  EXPECT_FALSE(RemovedMemberVotes({1, 2}, {.index = 3, .term = 1}));
  EXPECT_FALSE(RemovedMemberVotes({1, 9}, {.index = 3, .term = 1}));
}

TEST(RemovedMember, RefusesACandidateThatLacksACommittedEntry) {
  EXPECT_FALSE(RemovedMemberVotes({1}, {.index = 2, .term = 1}));
}

// The last member has lost entry 3 in a crash, and has forgotten that entry 2 is committed. This
// entry has removed peer 2.
TEST(RemovedMember, ElectsTheLastMember) {
  const Entry first{.term = 1, .index = 1};
  const Entry removal{.type = EntryType::kConfChange, .term = 1, .index = 2};
  TestNetwork<RaftCore> group;
  group.Add(1, RaftCore({.id = 1}, {.hard_state = {.term = 1, .commit = 1},
                                    .members = {1, 2},
                                    .entries = {first, removal},
                                    .applied = 1}));
  group.Add(2, RaftCore({.id = 2}, {.hard_state = {.term = 1, .commit = 2},
                                    .members = {1},
                                    .entries = {first, removal, {.term = 1, .index = 3}},
                                    .applied = 2}));
  group.Tick(40);
  EXPECT_EQ(group[1].role(), Role::kLeader);
  EXPECT_EQ(group[1].log().committed(), 3u);
}

}  // namespace
}  // namespace tinykv::raft
