// Task 3a-search tries everything that can happen in small groups while the leadership is
// transferred and while a member joins or leaves.
#include <vector>

#include "graders/raft/raft_search.h"
#include "graders/stage3/member_features.h"
#include "graders/stage3/member_tasks.h"
#include "stage2-raftkv/raft/bootstrap.h"

namespace tinykv::grading {
namespace member_search {

// Returns the disks of a group in which peers 1 to `members` are members, and the others are not.
std::map<raft::PeerId, raft::StoredState> DisksOf(raft::PeerId members, raft::PeerId peers) {
  raft::Membership group;
  for (raft::PeerId id = 1; id <= members; ++id) group.insert(id);
  std::map<raft::PeerId, raft::StoredState> disks;
  for (raft::PeerId id = 1; id <= peers; ++id) {
    disks[id] = id <= members ? raft::StoredState{.members = group} : raft::Uninitialized();
  }
  return disks;
}

std::vector<SearchCase> Cases() {
  const SearchGoal transfer = {"the target becomes the leader", [](const raft::RaftCore& core) {
                                 return core.id() != 1 && core.role() == raft::Role::kLeader;
                               }};
  const SearchGoal change = {"the members change", [](const raft::RaftCore& core) {
                               return core.id() == 1 && core.members().size() != 3;
                             }};
  return {
      {.name = "a leader, a transfer, a proposal",
       .features = OnlyTransfers(),
       .stored = DisksOf(3, 3),
       .budget = {.proposals = 1, .transfers = 1},
       .goal = transfer,
       .begins_with_leader = true},
      {.name = "a leader, a transfer, a timeout of another member",
       .features = OnlyTransfers(),
       .stored = DisksOf(3, 3),
       .budget = {.timeouts = 1, .transfers = 1},
       .begins_with_leader = true,
       .states_max = 250'000},
      {.name = "a leader, a member that joins or leaves, a timeout of another member",
       .features = OnlyChanges(),
       .stored = DisksOf(3, 4),
       .budget = {.timeouts = 1, .changes = 1},
       .goal = change,
       .begins_with_leader = true},
  };
}

Result RunSeed(uint64_t) { return SearchAll("3a-search", Cases()); }

}  // namespace member_search

Task MemberSearch() { return {.id = "3a-search", .run = member_search::RunSeed}; }

}  // namespace tinykv::grading
