// grade-4e runs the tasks of part 4e.
#include "graders/sql/tasks/tasks.h"

int main(int argc, char** argv) {
  using namespace tinykv::grading;
  return GraderMain({SqlFilter(), SqlAggregate(), SqlTopN(), SqlMemory()}, argc, argv);
}
