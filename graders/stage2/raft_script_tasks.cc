// These tasks run scripts. Each script is one scenario (graders/raft/scripts).
#include "graders/raft/script_task.h"
#include "graders/stage2/tasks.h"
#include "stage2-raftkv/raft/skipped_holes.h"

namespace tinykv::grading {

Task RaftStart() { return ScriptTask("2a-start", "start"); }

Task RaftLeader() {
  Task task = ScriptTask("2a-leader", "leader");
  task.run = [run = task.run](uint64_t seed) {
    const raft::SkippedHoles replication;
    return run(seed);
  };
  return task;
}

Task RaftElection() { return ScriptTask("2a-election", "election"); }
Task RaftReplication() { return ScriptTask("2a-replication", "replication"); }

}  // namespace tinykv::grading
