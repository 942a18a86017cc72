// grade-3c runs the tasks of part 3c.
#include "graders/stage3/scheduler_tasks.h"

int main(int argc, char** argv) {
  namespace grading = tinykv::grading;
  return grading::GraderMain(
      {grading::SchedulerReport(), grading::SchedulerStep(), grading::SchedulerRepair(),
       grading::SchedulerBalance(), grading::SchedulerMoves(), grading::SchedulerRecovery(),
       grading::SchedulerTimestamps(), grading::SchedulerGroup(), grading::SchedulerCost()},
      argc, argv);
}
