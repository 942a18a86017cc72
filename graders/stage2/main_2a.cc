// grade-2a runs the tasks of part 2a.
#include "graders/stage2/tasks.h"

int main(int argc, char** argv) {
  namespace grading = tinykv::grading;
  return grading::GraderMain(
      {grading::RaftLogTask(), grading::RaftStart(), grading::RaftLeader(), grading::RaftVote(),
       grading::RaftTimeout(), grading::RaftElection(), grading::RaftFollower(),
       grading::RaftReplication(), grading::RaftReady(), grading::RaftBudget(),
       grading::RaftSearch(), grading::RaftNetwork(), grading::RaftCrash(), grading::RaftCost()},
      argc, argv);
}
