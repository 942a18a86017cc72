// grade-4e runs the tasks of part 4e.
#include "graders/stage4/sql/tasks.h"

int main(int argc, char** argv) {
  namespace grading = tinykv::grading;
  return grading::GraderMain(
      {grading::SqlFilter(), grading::SqlAggregate(), grading::SqlTopN(), grading::SqlMemory()},
      argc, argv);
}
