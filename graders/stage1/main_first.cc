// grade-1-first runs the tasks of part 1 that need no server, so it is built much sooner.
#include "graders/stage1/tasks.h"

int main(int argc, char** argv) {
  namespace grading = tinykv::grading;
  return grading::GraderMain(
      {grading::StorageWrite(), grading::StorageCrash(), grading::StorageGet(),
       grading::StorageIterate(), grading::StorageSnapshot(), grading::StorageLinearizable(),
       grading::RawGet(), grading::RawPut(), grading::RawDelete(), grading::RawScan(),
       grading::RawClients()},
      argc, argv);
}
