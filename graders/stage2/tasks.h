// These functions return the tasks of part 2a. Each comment names the file of the tasks below it.
// graders/stage2/points.toml contains their points.
#pragma once

#include "graders/task/task.h"

namespace tinykv::grading {

// Defined in raft_log_task.cc:
Task RaftLogTask();
// Defined in raft_follower_task.cc:
Task RaftVote();
Task RaftFollower();
// Defined in raft_timeout_task.cc:
Task RaftTimeout();
// Defined in raft_ready_task.cc:
Task RaftReady();
// Defined in raft_budget_task.cc:
Task RaftBudget();
// Defined in raft_flow_task.cc, the random part of task 2a-budget:
Result CheckFlow(uint64_t seed);
// Defined in raft_progress_task.cc, another part of it:
Result CheckProgress(uint64_t seed);
// Defined in raft_script_tasks.cc:
Task RaftStart();
Task RaftLeader();
Task RaftElection();
Task RaftReplication();
// Defined in raft_search_task.cc:
Task RaftSearch();
// Defined in raft_sim_tasks.cc:
Task RaftNetwork();
Task RaftCrash();
// Defined in raft_cost_task.cc, for ./tinykv cost:
Task RaftCost();

}  // namespace tinykv::grading
