// Each invariant gets states that it must reject, and states that it must accept.
#include "graders/raft/raft_invariants.h"

#include <gtest/gtest.h>

#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace tinykv::grading {
namespace {

using raft::Entry;
using raft::Index;
using raft::PeerId;
using raft::Term;

const raft::Membership kMembers = {1, 2, 3};

raft::StoredState Stored(const std::vector<Term>& terms, Term term, Index commit = 0) {
  raft::StoredState stored{.hard_state = {.term = term, .commit = commit}, .members = kMembers};
  for (const Term of_entry : terms) {
    stored.entries.push_back({.term = of_entry, .index = stored.entries.size() + 1});
  }
  return stored;
}

// Invariants has three members that a test can change in any way, even to an inconsistent state.
class Invariants : public testing::Test {
 protected:
  Invariants() {
    for (PeerId id = 1; id <= 3; ++id) Become(id, Stored({}, 0));
  }

  // Replaces `id` by a member with the state `stored`.
  void Become(PeerId id, const raft::StoredState& stored) {
    disks_.emplace_back(stored);
    members_.emplace_back(raft::RaftOptions{.id = id}, disks_.back());
    view_.resize(3);
    view_[id - 1] = {.id = id, .member = &members_.back(), .disk = &disks_.back()};
  }

  RaftMember& member(PeerId id) {
    for (RaftMember& member : members_) {
      if (&member == view_[id - 1].member) return member;
    }
    return members_.front();
  }
  RaftDisk& disk(PeerId id) {
    for (RaftDisk& disk : disks_) {
      if (&disk == view_[id - 1].disk) return disk;
    }
    return disks_.front();
  }

  void Deliver(PeerId to, PeerId from, Term term, const raft::MessageBody& body) {
    member(to).node().StepChecked({.from = from, .to = to, .term = term, .body = body});
  }

  // Makes `id` the leader with a faked vote of another member.
  void Lead(PeerId id) {
    raft::RaftNode& node = member(id).node();
    node.StartElection();
    Deliver(id, id % 3 + 1, node.core().term(), raft::Vote{.is_granted = true});
    while (node.HasReady()) {
      member(id).TakeReady();
      member(id).Write(disk(id));
      member(id).FinishReady();
    }
  }

  // Returns the name of the violated invariant, or "".
  std::string EventAt(PeerId id) { return NameOf(invariants_.OnEvent(view_, id)); }
  std::string StartOf(PeerId id) { return NameOf(invariants_.OnStart(view_, id)); }
  static std::string NameOf(const RaftInvariants::Result& result) {
    return result ? result->invariant : "";
  }

  RaftInvariants invariants_;
  RaftGroupView view_;

 private:
  std::deque<RaftDisk> disks_;
  std::deque<RaftMember> members_;
};

TEST_F(Invariants, AcceptAnElection) {
  Lead(1);
  EXPECT_EQ(EventAt(1), "");
  EXPECT_EQ(EventAt(2), "");
}

TEST_F(Invariants, RejectTwoLeadersInATerm) {
  Lead(1);
  Lead(2);
  EXPECT_EQ(EventAt(1), "");
  EXPECT_EQ(EventAt(2), "ElectionSafety");
}

TEST_F(Invariants, AcceptLeadersOfSeveralTerms) {
  Lead(1);
  EXPECT_EQ(EventAt(1), "");
  Become(2, Stored({}, 1));
  Lead(2);
  EXPECT_EQ(EventAt(2), "");
}

TEST_F(Invariants, RejectALeaderThatRemovesAnEntry) {
  Lead(1);
  ASSERT_TRUE(member(1).node().Propose(raft::EntryType::kNormal, {raft::Payload("x")}).ok());
  EXPECT_EQ(EventAt(1), "");
  Become(1, Stored({}, 0));
  Lead(1);
  EXPECT_EQ(EventAt(1), "LeaderAppendOnly");
}

TEST_F(Invariants, RejectDifferentDataInOneEntry) {
  raft::StoredState stored = Stored({1}, 1);
  stored.entries[0].data = "a";
  Become(1, stored);
  stored.entries[0].data = "b";
  Become(2, stored);
  EXPECT_EQ(StartOf(1), "");
  EXPECT_EQ(StartOf(2), "LogMatching");
}

TEST_F(Invariants, RejectDifferentEntriesBeforeEqualOnes) {
  Become(1, Stored({1, 2}, 2));
  Become(2, Stored({2, 2}, 2));
  EXPECT_EQ(StartOf(1), "");
  EXPECT_EQ(StartOf(2), "LogMatching");
}

TEST_F(Invariants, AcceptLogsThatDivergeAndStay) {
  Become(1, Stored({1, 2, 2}, 3));
  Become(2, Stored({1, 3}, 3));
  EXPECT_EQ(StartOf(1), "");
  EXPECT_EQ(StartOf(2), "");
}

TEST_F(Invariants, RejectALeaderWithoutACommittedEntry) {
  Become(1, Stored({1}, 1, 1));
  EXPECT_EQ(StartOf(1), "");
  Become(2, Stored({}, 1));
  Lead(2);
  EXPECT_EQ(EventAt(2), "LeaderCompleteness");
}

// Votes may arrive late. The leader of the older term cannot commit anything, so it is harmless.
TEST_F(Invariants, AcceptALateLeaderOfAnOlderTerm) {
  Become(1, Stored({2}, 2, 1));
  EXPECT_EQ(StartOf(1), "");
  Lead(2);
  EXPECT_EQ(member(2).core().term(), 1);
  EXPECT_EQ(EventAt(2), "");
}

TEST_F(Invariants, RejectDifferentCommittedEntries) {
  Become(1, Stored({1}, 2, 1));
  Become(2, Stored({2}, 2, 1));
  EXPECT_EQ(StartOf(1), "");
  EXPECT_EQ(StartOf(2), "StateMachineSafety");
}

TEST_F(Invariants, RejectAnEntryThatIsCommittedOnOneDiskOfThree) {
  Lead(1);
  EXPECT_EQ(EventAt(1), "");
  Deliver(1, 2, 1, raft::AppendAck{.match = 1});
  ASSERT_EQ(member(1).core().log().committed(), 1);
  EXPECT_EQ(EventAt(1), "CommittedIsStored");
}

TEST_F(Invariants, AcceptAnEntryThatIsCommittedOnTwoDisksOfThree) {
  Lead(1);
  EXPECT_EQ(EventAt(1), "");
  disk(2).entries = disk(1).entries;
  Deliver(1, 2, 1, raft::AppendAck{.match = 1});
  EXPECT_EQ(EventAt(1), "");
}

TEST_F(Invariants, RejectAReadyWithACommittedEntryThatIsNotOnDisk) {
  raft::Ready ready{.committed = {{.term = 1, .index = 1}}};
  EXPECT_EQ(NameOf(RaftInvariants::OnReady(1, ready, disk(1))), "AppliedIsStored");
  disk(1).entries = ready.committed;
  EXPECT_EQ(NameOf(RaftInvariants::OnReady(1, ready, disk(1))), "");
}

TEST_F(Invariants, RejectReadysWithoutEnd) {
  EXPECT_EQ(NameOf(RaftInvariants::NoEnd(1, 100)), "ReadysEnd");
}

TEST_F(Invariants, RejectPromisesThatAreNotOnDisk) {
  const raft::Message vote{.from = 1, .to = 2, .term = 1, .body = raft::Vote{.is_granted = true}};
  const raft::Message has_two{.from = 1, .to = 2, .term = 1, .body = raft::AppendAck{.match = 2}};
  EXPECT_EQ(NameOf(invariants_.OnSend(vote, disk(1))), "PromisesAreStored");  // the term
  disk(1).hard_state = {.term = 1};
  EXPECT_EQ(NameOf(invariants_.OnSend(vote, disk(1))), "PromisesAreStored");  // the vote
  EXPECT_EQ(NameOf(invariants_.OnSend(has_two, disk(1))), "PromisesAreStored");
  disk(1).hard_state.vote = 2;
  disk(1).entries = {{.term = 1, .index = 1}, {.term = 1, .index = 2}};
  EXPECT_EQ(NameOf(invariants_.OnSend(vote, disk(1))), "");
  EXPECT_EQ(NameOf(invariants_.OnSend(has_two, disk(1))), "");
}

TEST_F(Invariants, RejectTwoVotesInATermAcrossACrash) {
  raft::Message vote{.from = 1, .to = 2, .term = 1, .body = raft::Vote{.is_granted = true}};
  disk(1).hard_state = {.term = 1, .vote = 2};
  EXPECT_EQ(NameOf(invariants_.OnSend(vote, disk(1))), "");
  disk(1).hard_state = {.term = 1, .vote = 3};
  vote.to = 3;
  EXPECT_EQ(NameOf(invariants_.OnSend(vote, disk(1))), "OneVoteATerm");
}

// A vote that no other member knows may be lost.
TEST_F(Invariants, AcceptThatACrashLosesAVoteThatWasNotSent) {
  member(1).node().StartElection();
  EXPECT_EQ(EventAt(1), "");
  Become(1, Stored({}, 0));
  EXPECT_EQ(StartOf(1), "");
  Deliver(1, 3, 1, raft::RequestVote{});
  EXPECT_EQ(EventAt(1), "");
}

TEST_F(Invariants, RejectAVoteThatChanges) {
  Deliver(1, 3, 1, raft::RequestVote{});
  EXPECT_EQ(EventAt(1), "");
  Become(1, Stored({}, 0));
  Deliver(1, 2, 1, raft::RequestVote{});
  EXPECT_EQ(EventAt(1), "OneVoteATerm");
}

TEST_F(Invariants, RejectATermOrACommitIndexThatDecreases) {
  Become(1, Stored({1, 1}, 3, 2));
  EXPECT_EQ(StartOf(1), "");
  EXPECT_EQ(EventAt(1), "");
  Become(1, Stored({1, 1}, 2, 2));
  EXPECT_EQ(EventAt(1), "Monotony");  // the term
  Become(1, Stored({1, 1}, 3, 1));
  EXPECT_EQ(EventAt(1), "Monotony");  // the commit index
  // A new process may know a smaller commit index than the one before it.
  EXPECT_EQ(StartOf(1), "");
}

TEST_F(Invariants, RejectATermThatIsForgottenInACrash) {
  disk(1).hard_state = {.term = 4};
  EXPECT_EQ(NameOf(invariants_.OnSend(
                {.from = 1, .to = 2, .term = 4, .body = raft::HeartbeatResponse{}}, disk(1))),
            "");
  Become(1, Stored({}, 3));
  EXPECT_EQ(StartOf(1), "Monotony");
}

TEST_F(Invariants, RejectAReadThatMissesACommittedEntry) {
  Become(1, Stored({1, 1}, 1, 2));
  EXPECT_EQ(StartOf(1), "");
  invariants_.OnReadAsked(1, 7);
  invariants_.OnReadAsked(2, 8);
  EXPECT_EQ(NameOf(invariants_.OnReadAnswered(1, {.request = 7, .index = 2})), "");
  EXPECT_EQ(NameOf(invariants_.OnReadAnswered(2, {.request = 8, .index = 1})), "ReadsAreCurrent");
  EXPECT_EQ(NameOf(invariants_.OnReadAnswered(2, {.request = 9, .index = 2})), "ReadsAreCurrent");
}

TEST_F(Invariants, RejectAReadThatNeverEnds) {
  EXPECT_EQ(StartOf(1), "");
  invariants_.OnReadAsked(1, 7);
  EXPECT_EQ(NameOf(invariants_.CheckReadsEnd()), "ReadsEnd");
  EXPECT_EQ(NameOf(invariants_.OnReadRefused(1, 7)), "");
  EXPECT_EQ(NameOf(invariants_.CheckReadsEnd()), "");
  EXPECT_EQ(NameOf(invariants_.OnReadRefused(1, 7)), "ReadsEnd");
  // When a process ends, its reads end, too.
  invariants_.OnReadAsked(1, 8);
  EXPECT_EQ(StartOf(1), "");
  EXPECT_EQ(NameOf(invariants_.CheckReadsEnd()), "");
}

TEST_F(Invariants, RejectAReadyThatAPowerLossWouldUndo) {
  const auto check = [this](const raft::Ready& ready) {
    return NameOf(RaftInvariants::OnReady(1, ready, disk(1)));
  };
  EXPECT_EQ(check({.hard_state = raft::HardState{.term = 1}}), "PromisesAreStored");
  EXPECT_EQ(check({.hard_state = raft::HardState{.vote = 1}}), "PromisesAreStored");
  EXPECT_EQ(check({.snapshot = raft::Snapshot()}), "PromisesAreStored");
  EXPECT_EQ(check({.entries = {{.term = 1, .index = 1}}}), "PromisesAreStored");
  EXPECT_EQ(check({.entries = {{.term = 1, .index = 1}}, .must_sync = true}), "");
  EXPECT_EQ(check({.hard_state = raft::HardState{.commit = 1}}), "");
}

TEST_F(Invariants, RejectAProposalThatExceedsTheLimit) {
  const raft::RaftCore core({.id = 1, .uncommitted_bytes_max = 100}, Stored({}, 0));
  const auto check = [&core](size_t uncommitted, size_t bytes, bool is_accepted) {
    return NameOf(RaftInvariants::OnProposal(core, uncommitted, bytes, is_accepted));
  };
  EXPECT_EQ(check(60, 40, true), "");
  EXPECT_EQ(check(60, 41, false), "");
  EXPECT_EQ(check(0, 101, true), "");
  EXPECT_EQ(check(60, 41, true), "ProposalsAreLimited");
  EXPECT_EQ(check(60, 40, false), "ProposalsAreLimited");
}

TEST_F(Invariants, NameThePeersInTheSentence) {
  Lead(1);
  Lead(2);
  EXPECT_EQ(EventAt(1), "");
  EXPECT_EQ(invariants_.OnEvent(view_, 2)->sentence,
            "members 1 and 2 have both become leader of term 1");
}

}  // namespace
}  // namespace tinykv::grading
