// grade-3b runs the tasks of part 3b.
#include "graders/stage3/region_tasks.h"

int main(int argc, char** argv) {
  namespace grading = tinykv::grading;
  return grading::GraderMain(
      {grading::RegionSplit(), grading::RegionChange(), grading::RegionBegin(),
       grading::RegionCalm(), grading::RegionNetwork(), grading::RegionCrash(),
       grading::RegionSnapshot()},
      argc, argv);
}
