"""Lists the tasks that ./tinykv play can open. ./tinykv grade names them in its advice."""

# The scripts of these tasks are in these folders. Those of stage 3 need features of the members.
SCRIPT_TASKS = {
    "2a-start": "graders/raft/scripts/start",
    "2a-leader": "graders/raft/scripts/leader",
    "2a-election": "graders/raft/scripts/election",
    "2a-replication": "graders/raft/scripts/replication",
}
SEARCH_TASK = "2a-search"
# These tasks have scenes (graders/raft/scene.h), which the page shows step by step.
SCENE_TASKS = ("2a-log", "2a-ready", "2a-vote", "2a-follower", "2a-timeout", "2a-budget")
# The runs of these tasks have clocks and slow disks. No script has these, so the page shows traces.
TRACE_TASKS = ("2a-network", "2a-crash")
SEED_TASKS = (*SCENE_TASKS, *TRACE_TASKS)
TASKS = (*SCRIPT_TASKS, SEARCH_TASK, *SEED_TASKS)
