// LeaderTransfer moves the leadership of a group to another member, without waiting for an election
// timeout (Raft thesis 3.10).
//
// The message TransferLeader requests a transfer. Its field `from` is the target: the member that
// should become the leader. These promises hold:
//   1. Any member may get the request. It reaches the leader if this member knows one. The leader
//      ignores a target that is not a member.
//   2. During a transfer, the leader refuses all proposals with kUnavailable.
//   3. The target gets TimeoutNow once, as soon as it has all entries. It then starts an election
//      at once.
//   4. A transfer ends with its term, after options().election_ticks, or at the first tick at which
//      the target is no longer a member. A repeated request does not extend it. A request for
//      another member replaces it, and a request for the leader itself cancels it.
//   5. A TimeoutNow may arrive at any later time, so a leader that has sent one has no lease for
//      the rest of its term (RaftCore::LeaseEnd()). It gets a lease again by being elected in a
//      newer term. Whether it starts this election depends on how the transfer ends:
//        - If a tick ends a transfer that has sent TimeoutNow, the leader must start it at once.
//        - If a request cancels or replaces such a transfer, the leader may start it, or may stay
//          in its term. If it starts the election, it need not begin the new transfer.
//        - If the leader has sent no TimeoutNow in its term, it stays in this term.
//
// Both elections, the target's and the old leader's, begin with RaftCore::StartElection(true).
// Without `true`, members that have just heard from the leader may ignore the candidate.
//
// Thread-safety: none. It belongs to a RaftNode.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "common/base/strings.h"
#include "stage2-raftkv/raft/raft_node.h"

namespace tinykv::raft {

class LeaderTransfer final : public Feature {
 public:
  // Returns the member that should become the leader, or kNone if no transfer is in progress.
  PeerId target() const { return target_; }

  // These are the hooks of a Feature (raft_node.h).
  absl::Status BeforePropose(RaftCore& core, EntryType type,
                             const std::vector<Payload>& data) override;
  bool OnUnhandledMessage(RaftCore& core, const Message& message) override;
  void AfterStep(RaftCore& core, const Message& /*message*/) override { MaybeAsk(core); }
  void AfterTick(RaftCore& core) override;
  void OnRoleChange(RaftCore& /*core*/) override { target_ = kNone; }
  std::unique_ptr<Feature> Clone() const override {
    return std::make_unique<LeaderTransfer>(*this);
  }
  std::string EncodeState() const override { return Concat(target_, is_asked_ ? " asked" : ""); }

 private:
  void Begin(RaftCore& core, PeerId target);
  void MaybeAsk(RaftCore& core);
  void GiveUp(RaftCore& core);

  PeerId target_ = kNone;
  bool is_asked_ = false;  // whether the target was told to start an election
  uint32_t ticks_ = 0;     // since the transfer began
};

}  // namespace tinykv::raft
