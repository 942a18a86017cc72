// grade-4a runs the tasks of part 4a.
#include "graders/stage4/tasks.h"

int main(int argc, char** argv) {
  namespace grading = tinykv::grading;
  return grading::GraderMain(
      {grading::VersionValue(), grading::VersionHistory(), grading::RecordLock(),
       grading::RecordCommit(), grading::RecordRollback(), grading::VersionScan()},
      argc, argv);
}
