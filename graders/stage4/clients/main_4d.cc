// grade-4d runs the tasks of part 4d.
#include "graders/stage4/clients/tasks.h"

int main(int argc, char** argv) {
  namespace grading = tinykv::grading;
  return grading::GraderMain({grading::TxnCommit(), grading::TxnLocks(), grading::TxnRun(),
                              grading::TxnClients(), grading::TxnCost()},
                             argc, argv);
}
