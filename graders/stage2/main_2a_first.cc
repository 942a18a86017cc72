// grade-2a-first runs the task of part 2a that needs only the log, so it is built much sooner.
#include "graders/stage2/tasks.h"

int main(int argc, char** argv) {
  return tinykv::grading::GraderMain({tinykv::grading::RaftLogTask()}, argc, argv);
}
