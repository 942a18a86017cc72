#include "stage3-multiraft/raft/leader_transfer.h"

#include "common/base/status.h"

namespace tinykv::raft {

// Refuses every proposal during a transfer, so that the target can catch up.
// Errors: kUnavailable, because the next leader will accept it.
absl::Status LeaderTransfer::BeforePropose(RaftCore& /*core*/, EntryType /*type*/,
                                           const std::vector<Payload>& /*data*/) {
  if (!handover_) return absl::OkStatus();
  return Unavailable("the leadership is moving to peer ", handover_->target);
}

// Handles the messages TransferLeader and TimeoutNow, and returns false for all others.
//   TransferLeader   message.from is the target, which shall become the leader. A leader begins the
//                    transfer. Another member passes the message on to the leader, if it knows one
//                    (RaftCore::Forward()).
//   TimeoutNow       The leader wants this member to take over, so it starts an election at once.
bool LeaderTransfer::OnUnhandledMessage(RaftCore& core, const Message& message) {
  if (Is<TimeoutNow>(message)) {
    core.StartElection(/*by_leader=*/true);
    return true;
  }
  if (!Is<TransferLeader>(message)) return false;
  if (core.role() == Role::kLeader) {
    OnRequest(core, message.from);
  } else if (core.leader() != kNone) {
    core.Forward(core.leader(), message);
  }
  return true;
}

// Counts the ticks of a transfer. Gives up after options().election_ticks, or if the target is no
// longer a member.
void LeaderTransfer::AfterTick(RaftCore& core) {
  DropIfDeposed(core);
  if (!handover_) return;
  if (--handover_->ticks_left == 0 || !core.members().contains(handover_->target)) Abandon(core);
}

std::string LeaderTransfer::EncodeState() const {
  if (!handover_) return "-";
  return Concat(handover_->target, handover_->is_called ? "!" : "?");
}

void LeaderTransfer::OnRequest(RaftCore& core, PeerId wanted) {
  if (!core.members().contains(wanted) || wanted == target()) return;
  if (!Abandon(core) || wanted == core.id()) return;
  handover_ = {.target = wanted, .term = core.term(), .ticks_left = core.options().election_ticks};
}

void LeaderTransfer::DropIfDeposed(const RaftCore& core) {
  if (!handover_) return;
  if (core.role() != Role::kLeader || core.term() != handover_->term) handover_.reset();
}

void LeaderTransfer::Pursue(RaftCore& core) {
  DropIfDeposed(core);
  if (!handover_ || handover_->is_called) return;
  const auto found = core.progress().find(handover_->target);
  if (found == core.progress().end() || found->second.match() < core.log().last_index()) return;
  core.Send(handover_->target, TimeoutNow{});
  handover_->is_called = true;
}

bool LeaderTransfer::Abandon(RaftCore& core) {
  const bool has_lost_lease = handover_ && handover_->is_called;
  handover_.reset();
  if (!has_lost_lease) return true;
  // Only a new term makes the TimeoutNow harmless.
  core.EnterTerm(core.term() + 1);
  core.StartElection(/*by_leader=*/true);
  return false;
}

}  // namespace tinykv::raft
