// grade-2c runs the tasks of part 2c.
#include "graders/stage2/kv_tasks.h"

int main(int argc, char** argv) {
  namespace grading = tinykv::grading;
  return grading::GraderMain({grading::KvLog(), grading::KvSnapshot(), grading::KvSnapshotNetwork(),
                              grading::KvSnapshotInterrupt(), grading::KvSnapshotCrash(),
                              grading::KvSnapshotDisk(), grading::KvRejoin()},
                             argc, argv);
}
