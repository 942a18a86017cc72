// Task 2a-search tries everything that can happen in a group of three members with a few timeouts,
// proposals and crashes. It takes a few seconds.
#include <vector>

#include "graders/raft/raft_search.h"
#include "graders/stage2/tasks.h"

namespace tinykv::grading {
namespace raft_search {

const raft::Membership kMembers = {1, 2, 3};

std::map<raft::PeerId, raft::StoredState> Alike() {
  std::map<raft::PeerId, raft::StoredState> stored;
  for (const raft::PeerId id : kMembers) stored[id] = {.members = kMembers};
  return stored;
}

// Returns the state of a member in term 3 that has voted for peer 3. `terms` are those of its
// entries.
raft::StoredState With(const std::vector<raft::Term>& terms) {
  raft::StoredState stored{.hard_state = {.term = 3, .vote = 3}, .members = kMembers};
  for (const raft::Term of_entry : terms) {
    stored.entries.push_back({.term = of_entry, .index = stored.entries.size() + 1});
  }
  return stored;
}

// Returns options that limit each append to one entry. An entry of an old term can then come alone.
raft::RaftOptions OneEntryAMessage() {
  raft::RaftOptions options;
  options.flow.message_bytes_max = 1;
  return options;
}

std::vector<SearchCase> Cases() {
  const SearchGoal leader = {"a member becomes the leader", [](const raft::RaftCore& core) {
                               return core.role() == raft::Role::kLeader;
                             }};
  const SearchGoal commit = {"the proposal is committed", [](const raft::RaftCore& core) {
                               const raft::Index last = core.log().committed();
                               return last > 0 && !core.log().At(last).data.empty();
                             }};
  return {
      {.name = "elections: three timeouts",
       .stored = Alike(),
       .budget = {.timeouts = 3},
       .goal = leader,
       .is_symmetric = true,
       .only_votes = true},
      {.name = "elections: two timeouts, two crashes",
       .stored = Alike(),
       .budget = {.timeouts = 2, .crashes = 2},
       .is_symmetric = true,
       .only_votes = true},
      {.name = "an election, a proposal, a crash",
       .stored = Alike(),
       .budget = {.timeouts = 1, .proposals = 1, .crashes = 1},
       .is_symmetric = true},
      {.name = "a leader, a proposal, a timeout of another member",
       .stored = Alike(),
       .budget = {.timeouts = 1, .proposals = 1},
       .goal = commit,
       .begins_with_leader = true},
      {.name = "entries of older terms on single members (figure 8), two timeouts",
       .options = OneEntryAMessage(),
       .stored = {{1, With({1, 2})}, {2, With({1})}, {3, With({1, 3})}},
       .budget = {.timeouts = 2},
       .states_max = 50'000},
  };
}

Result RunSeed(uint64_t) { return SearchAll("2a-search", Cases()); }

}  // namespace raft_search

Task RaftSearch() { return {.id = "2a-search", .run = raft_search::RunSeed}; }

}  // namespace tinykv::grading
