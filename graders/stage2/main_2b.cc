// grade-2b runs the tasks of part 2b.
#include "graders/stage2/kv_tasks.h"

int main(int argc, char** argv) {
  namespace grading = tinykv::grading;
  return grading::GraderMain(
      {grading::KvSave(), grading::KvApply(), grading::KvAnswers(), grading::KvCalm(),
       grading::KvNetwork(), grading::KvCrash(), grading::KvDisk(), grading::KvCost()},
      argc, argv);
}
