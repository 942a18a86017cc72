// grade-3a runs the tasks of part 3a.
#include "graders/stage3/member_tasks.h"

int main(int argc, char** argv) {
  namespace grading = tinykv::grading;
  return grading::GraderMain({grading::MemberTransfer(), grading::MemberChange(),
                              grading::MemberSearch(), grading::MemberCrash()},
                             argc, argv);
}
