#include "stage3-multiraft/raft/leader_transfer.h"

#include "common/base/status.h"
#include "common/base/your_code_here.h"

namespace tinykv::raft {

// Refuses every proposal during a transfer, so that the target can catch up.
// Errors: kUnavailable, because the next leader will accept it.
absl::Status LeaderTransfer::BeforePropose(RaftCore& /*core*/, EntryType /*type*/,
                                           const std::vector<Payload>& /*data*/) {
  // >>> SOLUTION 3A-transfer-refuse: the log must not grow meanwhile
  if (target_ == kNone) return absl::OkStatus();
  return Unavailable("the leadership is being transferred to peer ", target_);
  // <<< SOLUTION
}

// Handles the messages TransferLeader and TimeoutNow, and returns false for all others.
//   TransferLeader   message.from is the target, which shall become the leader. A leader begins the
//                    transfer. Another member passes the message on to the leader, if it knows one
//                    (RaftCore::Forward()).
//   TimeoutNow       The leader wants this member to take over, so it starts an election at once.
bool LeaderTransfer::OnUnhandledMessage(RaftCore& core, const Message& message) {
  // >>> SOLUTION 3A-transfer-message: the request goes to the leader, and the order to the target
  if (Is<TimeoutNow>(message)) {
    core.StartElection(/*by_leader=*/true);
    return true;
  }
  if (!Is<TransferLeader>(message)) return false;
  if (core.role() == Role::kLeader) {
    Begin(core, message.from);
  } else if (core.leader() != kNone) {
    core.Forward(core.leader(), message);
  }
  return true;
  // <<< SOLUTION
}

// Handles a request for a transfer to `target`. There are four cases:
//   - The target is not a member. The request is ignored.
//   - The target is that of the current transfer. Nothing changes, not even the time limit.
//   - The target is this leader itself. The current transfer ends, and no new one begins.
//   - The target is another member. A transfer to it begins, and replaces the current one.
// In the last two cases, you may end the current transfer with GiveUp(). If that starts an
// election, no new transfer begins (promise 5 in the header).
void LeaderTransfer::Begin(RaftCore& core, PeerId target) {
  // >>> SOLUTION 3A-transfer-begin: who may take over, and what a second request does
  if (target == target_ || !core.members().contains(target)) return;
  if (target_ != kNone) GiveUp(core);
  if (target == core.id() || core.role() != Role::kLeader) return;
  target_ = target;
  is_asked_ = false;
  ticks_ = 0;
  MaybeAsk(core);
  // <<< SOLUTION
}

// Sends TimeoutNow to the target once, as soon as it has all entries of the leader. Until then, the
// core sends it the missing ones.
void LeaderTransfer::MaybeAsk(RaftCore& core) {
  // >>> SOLUTION 3A-transfer-ask: TimeoutNow, but only to a member that can win
  if (target_ == kNone || is_asked_) return;
  const auto target = core.progress().find(target_);
  if (target == core.progress().end()) return;
  if (target->second.match() < core.log().last_index()) return;
  core.Send(target_, TimeoutNow{});
  is_asked_ = true;
  // <<< SOLUTION
}

// Counts the ticks of a transfer. Gives up after options().election_ticks, or if the target is no
// longer a member.
void LeaderTransfer::AfterTick(RaftCore& core) {
  // >>> SOLUTION 3A-transfer-tick: a transfer must end, even if its target is down
  if (target_ == kNone) return;
  ++ticks_;
  if (ticks_ >= core.options().election_ticks || !core.members().contains(target_)) GiveUp(core);
  // <<< SOLUTION
}

// Ends the transfer, and accepts proposals again. If TimeoutNow was already sent, the target may
// still start an election at any time, and the other members may vote for it although this leader
// is healthy. So the leader has no lease for the rest of this term (RaftCore::LeaseEnd()). In that
// case, it enters a newer term, where it can have a lease again, and calls StartElection(true).
void LeaderTransfer::GiveUp(RaftCore& core) {
  // >>> SOLUTION 3A-transfer-end: a new term brings the lease back
  target_ = kNone;
  if (!is_asked_) return;
  is_asked_ = false;
  core.EnterTerm(core.term() + 1);
  core.StartElection(/*by_leader=*/true);
  // <<< SOLUTION
}

}  // namespace tinykv::raft
