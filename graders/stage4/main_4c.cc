// grade-4c runs the tasks of part 4c.
#include "graders/stage4/tasks.h"

int main(int argc, char** argv) {
  namespace grading = tinykv::grading;
  return grading::GraderMain(
      {grading::ScanKeys(), grading::AllSequences(), grading::AllRequests(), grading::AllPairs()},
      argc, argv);
}
