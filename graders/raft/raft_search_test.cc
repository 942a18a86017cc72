// The exhaustive search finds a violation in the fewest steps, and knows when it has visited every
// state.
#include "graders/raft/raft_search.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <utility>

namespace tinykv::grading {
namespace {

const raft::Membership kSearched = {1, 2, 3};

std::map<raft::PeerId, raft::StoredState> Alike() {
  std::map<raft::PeerId, raft::StoredState> stored;
  for (const raft::PeerId id : kSearched) stored[id] = {.members = kSearched};
  return stored;
}

TEST(RaftSearch, VisitsEveryState) {
  const SearchReport report = Search(
      {.name = "one timeout", .stored = Alike(), .budget = {.timeouts = 1}, .is_symmetric = true});
  EXPECT_TRUE(report.is_complete);
  EXPECT_FALSE(report.finding);
  EXPECT_GT(report.states, 100);
  EXPECT_GE(report.transitions, report.states - 1);
}

using SeenStates = std::set<std::pair<uint64_t, bool>>;

// Visits all states after deliveries and one proposal, and skips no delivery.
void VisitAll(const RaftGroup& group, bool may_propose, SeenStates& seen) {
  if (!seen.emplace(group.Print().low, may_propose).second) return;
  for (size_t i = 0; i < group.flight().size(); ++i) {
    RaftGroup next = group;
    next.Deliver(i);
    VisitAll(next, may_propose, seen);
  }
  if (!may_propose || group.member(1).core().role() != raft::Role::kLeader) return;
  RaftGroup next = group;
  next.Input(1, [](raft::RaftNode& node) {
    node.Propose(raft::EntryType::kNormal, {raft::Payload("x")}).IgnoreError();
  });
  VisitAll(next, false, seen);
}

// A message that changes nothing in one state may cause an answer that another state lacks.
TEST(RaftSearch, SkipsNoStateThatAPlainSearchFinds) {
  RaftGroup group(raft::RaftOptions{});
  for (const auto& [id, stored] : Alike()) group.Add(stored);
  for (const raft::PeerId id : kSearched) group.Start(id);
  group.Input(1, [](raft::RaftNode& node) { node.StartElection(); });
  group.KeepMessages();
  SeenStates seen;
  VisitAll(group, true, seen);
  EXPECT_EQ(Search({.budget = {.proposals = 1}, .start = group}).states, seen.size());
}

TEST(RaftSearch, ReportsAGoalThatNoStateReaches) {
  const SearchGoal goal = {"a member leads", [](const raft::RaftCore& core) {
                             return core.role() == raft::Role::kLeader;
                           }};
  EXPECT_FALSE(Search({.stored = Alike(), .budget = {.timeouts = 1}, .goal = goal}).finding);
  const Result finding = Search({.stored = Alike(), .goal = goal}).finding;
  ASSERT_TRUE(finding);
  EXPECT_EQ(finding->sentence, "there is no order of events in which a member leads");
}

TEST(RaftSearch, ReportsThatItHasNotVisitedEveryState) {
  const SearchReport report = Search({.name = "cut short",
                                      .stored = Alike(),
                                      .budget = {.timeouts = 2, .proposals = 1},
                                      .is_symmetric = true,
                                      .states_max = 50});
  EXPECT_FALSE(report.is_complete);
  EXPECT_GE(report.states, 50);
}

// Symmetry removes states that differ only in the names of the members.
TEST(RaftSearch, FindsFewerStatesIfMembersAreAlike) {
  SearchCase search{.name = "one timeout", .stored = Alike(), .budget = {.timeouts = 1}};
  const uint64_t all = Search(search).states;
  search.is_symmetric = true;
  const uint64_t alike = Search(search).states;
  EXPECT_LT(alike, all);
  EXPECT_GE(3 * alike, all);
}

// The disk of a member has lost a committed entry. That is not a bug of the core, but it has the
// same effect. The violation needs four steps: a member without the entry must win an election in
// term 2, which takes two timeouts, a request and a vote. The program in the finding has one line
// for the search case, and one for each of these steps.
TEST(RaftSearch, FindsTheFewestSteps) {
  std::map<raft::PeerId, raft::StoredState> stored = Alike();
  stored[1].hard_state = {.term = 1, .commit = 1};
  stored[1].entries = {{.term = 1, .index = 1}};
  const SearchReport report =
      Search({.name = "a lost entry", .stored = stored, .budget = {.timeouts = 2}});
  ASSERT_TRUE(report.finding);
  EXPECT_NE(report.finding->sentence.find("LeaderCompleteness"), std::string::npos);
  EXPECT_NE(report.finding->sentence.find("the fewest possible"), std::string::npos);
  const std::string& program = report.finding->program;
  EXPECT_EQ(std::count(program.begin(), program.end(), '\n'), 5) << program;
  EXPECT_FALSE(report.finding->events.empty());
}

TEST(RaftSearch, IsDeterministic) {
  const SearchCase search{
      .name = "twice", .stored = Alike(), .budget = {.timeouts = 1, .crashes = 1}};
  const SearchReport first = Search(search);
  const SearchReport second = Search(search);
  EXPECT_EQ(first.states, second.states);
  EXPECT_EQ(first.transitions, second.transitions);
}

}  // namespace
}  // namespace tinykv::grading
