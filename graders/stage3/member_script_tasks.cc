// Tasks 3a-transfer and 3a-change run scripts. Each script is one scenario (graders/raft/scripts).
#include <vector>

#include "common/base/strings.h"
#include "graders/raft/script_task.h"
#include "graders/stage3/member_features.h"
#include "graders/stage3/member_tasks.h"
#include "graders/task/property.h"
#include "stage3-multiraft/raft/leader_transfer.h"

namespace tinykv::grading {
namespace {

// A store has further features, which get only the messages that LeaderTransfer leaves to them.
Result CheckOwnMessages() {
  for (const raft::MessageBody& body :
       std::vector<raft::MessageBody>{raft::TransferLeader{}, raft::TimeoutNow{}, raft::Sleep{}}) {
    raft::RaftCore core({.id = 1}, {.hard_state = {.term = 1}, .members = {1, 2, 3}});
    const raft::Message message{.from = 2, .to = 1, .term = 1, .body = body};
    const bool is_own = !raft::Is<raft::Sleep>(message);
    if (raft::LeaderTransfer().OnUnhandledMessage(core, message) == is_own) continue;
    return Wrong(Concat("OnUnhandledMessage() must return ", is_own ? "true" : "false", " for ",
                        raft::NameOf(message), "; raft_node.h says why"));
  }
  return std::nullopt;
}

}  // namespace

Task MemberTransfer() {
  Task task = ScriptTask("3a-transfer", "transfer", OnlyTransfers());
  task.run = [scripts = task.run](uint64_t seed) {
    Result finding = scripts(seed);
    return finding ? finding : Guarded(CheckOwnMessages);
  };
  return task;
}

Task MemberChange() { return ScriptTask("3a-change", "membership", OnlyChanges()); }

}  // namespace tinykv::grading
