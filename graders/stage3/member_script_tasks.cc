// Tasks 3a-transfer and 3a-change run scripts, each of which is one scenario
// (graders/raft/scripts). Then they make random calls to one member.
#include <utility>

#include "graders/raft/script_task.h"
#include "graders/stage3/member_checks.h"
#include "graders/stage3/member_features.h"
#include "graders/stage3/member_tasks.h"

namespace tinykv::grading {
namespace {

Task FollowedBy(Task task, Result (*check)(uint64_t seed)) {
  task.run = [scripts = std::move(task.run), check](uint64_t seed) {
    Result finding = scripts(seed);
    return finding ? finding : check(seed);
  };
  return task;
}

}  // namespace

Task MemberTransfer() {
  return FollowedBy(ScriptTask("3a-transfer", "transfer", OnlyTransfers()), CheckTransfers);
}

Task MemberChange() {
  return FollowedBy(ScriptTask("3a-change", "membership", OnlyChanges()), CheckChanges);
}

}  // namespace tinykv::grading
