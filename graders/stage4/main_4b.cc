// grade-4b runs the tasks of part 4b.
#include "graders/stage4/tasks.h"

int main(int argc, char** argv) {
  namespace grading = tinykv::grading;
  return grading::GraderMain({grading::ReadKey(), grading::WriteSequences(),
                              grading::WriteRequests(), grading::WritePairs()},
                             argc, argv);
}
