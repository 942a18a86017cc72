// TransferWatch checks the transfers of the leadership in a simulated group (thesis 3.10):
//
//   NoProposalsInTransfers  During a transfer, the leader accepts no proposals.
//   TransfersEnd            If the leader still leads after two election timeouts, it accepts
//                           proposals again.
//   TargetsHaveTheLog       Only a member with all entries of the leader is told to campaign. The
//                           entries count that the leader had when it queued the message.
//
// Each member has a feature that tells the watch what happens there. The watch follows the contract
// of LeaderTransfer, and makes no assumption about how a student has solved the task.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <map>
#include <memory>

#include "graders/raft/raft_invariants.h"
#include "stage2-raftkv/raft/raft_node.h"

namespace tinykv::grading {

class TransferWatch {
 public:
  using Result = RaftInvariants::Result;

  // Returns a feature for a member. It must be the member's first one, and the watch must outlive
  // it.
  std::unique_ptr<raft::Feature> NewFeature();

  // Checks whether `leader` was right to accept or to refuse a proposal. `otherwise` is the result
  // if no transfer is under way.
  Result OnProposal(const raft::RaftCore& leader, bool is_accepted, Result otherwise) const;
  // Notes that a member has taken a Ready, which has all messages that it has queued so far.
  void OnReady(raft::PeerId id);
  // Checks a message that leaves its sender.
  Result OnSend(const raft::Message& message, const RaftGroupView& group) const;

  // Forgets the transfers of a member that has crashed, or whose role or term has changed.
  void OnEnd(raft::PeerId id);

  // Returns whether a leader may refuse proposals because of a transfer.
  bool IsUnderWay() const;

 private:
  class Reporter;
  struct Transfer {
    raft::PeerId target = raft::kNone;
    uint32_t ticks = 0;          // since it began
    uint32_t ticks_max = 0;      // the election timeout, after which it ends
    raft::EntryId log_end = {};  // of the leader's log, which does not grow during the transfer
  };
  // A TimeoutNow may leave after its transfer was cancelled and the log has grown. So these maps
  // have, by target, the `log_end` of the oldest transfer that may have queued one.
  struct Orders {
    std::map<raft::PeerId, raft::EntryId> queued = {};    // for the next Ready
    std::map<raft::PeerId, raft::EntryId> in_ready = {};  // for the Ready that was taken
  };

  std::map<raft::PeerId, Transfer> transfers_;  // the last transfer of each leader in its term
  std::map<raft::PeerId, Orders> orders_;       // of each leader in its term
};

}  // namespace tinykv::grading
