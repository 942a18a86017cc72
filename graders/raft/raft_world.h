// RaftWorld runs a plan: a Raft group in a simulated world, with clients and faults. In the safety
// phase, faults are active, and the invariants must hold after every event. Then all faults are
// repaired, and the group must make progress within a limited time (liveness phase).
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "graders/raft/raft_invariants.h"
#include "graders/raft/raft_plan.h"
#include "graders/raft/raft_process.h"
#include "graders/raft/transfer_watch.h"
#include "graders/sim/world.h"
#include "graders/task/finding.h"

namespace tinykv::grading {

class RaftWorld final : private RaftObserver {
 public:
  RaftWorld(const RaftPlan& plan, bool keep_trace, FeatureFactory features = {});
  ~RaftWorld() override;

  // Runs the plan. Returns the finding if the group has failed. May be called only once.
  Result Run();

  const sim::Trace& trace() { return world_.trace(); }

 private:
  // These methods implement RaftObserver.
  void OnStart(RaftProcess& process) override;
  void OnEvent(RaftProcess& process) override;
  void OnReady(RaftProcess& process) override;
  void OnSend(const raft::Message& message, const RaftDisk& disk) override;
  void OnProposal(const raft::RaftCore& core, size_t uncommitted, size_t bytes,
                  bool is_accepted) override;
  void OnReads(raft::PeerId id, const std::vector<raft::ReadState>& reads) override;
  void OnReadRefused(raft::PeerId id, uint64_t request) override;
  void OnEnd(raft::PeerId id) override;

  void AddMembers();
  RaftProcess::Setup SetupOf(raft::PeerId id);

  void RepairAll();

  // Let clients send regular requests: proposals to a member that considers itself the leader, and
  // reads to every member.
  void ScheduleProposals();
  void ScheduleReads();
  // Lets a random member leave or join again. After all faults are repaired, all members join.
  void ScheduleChanges();
  void ChangeMember(RaftProcess& leader);
  // Regularly asks a random member to make a random member the leader.
  void ScheduleTransfers();
  RaftProcess* SomeLeader();
  // Returns the leader of the latest term that has one, or kNone.
  raft::PeerId LatestLeader() const;
  void Propose(RaftProcess& leader);

  // Returns whether all members are running, have the same leader and have applied all entries.
  bool IsQuiet() const;
  Result CheckLiveness();
  std::string DescribeState() const;

  void Note(raft::PeerId id, RaftInvariants::Result result);
  void NoteBrokenStep(const RaftProcess& process);
  void NoteView(raft::PeerId id);
  // Returns whether the run has failed: by a violation, or by too many events.
  bool IsOver() const;
  Result OverFinding();

  const RaftPlan plan_;
  sim::World world_;
  std::map<raft::PeerId, RaftDisk> disks_;
  std::map<raft::PeerId, RaftProcess*> processes_;  // null while down
  RaftGroupView group_;
  RaftInvariants invariants_;
  const FeatureFactory features_;
  TransferWatch transfers_;
  std::optional<RaftViolation> violation_;
  WorldFaults faults_;
  std::map<raft::PeerId, raft::Role> noted_roles_;
  bool is_repaired_ = false;
  uint64_t proposals_ = 0;
  uint64_t reads_ = 0;
};

// Runs `plan`, with `features` at each member. Runs it again with a trace if it fails, if the
// student wants a trace, or if `run_twice` is set. Both runs must be equal.
Result RunRaftPlan(const RaftPlan& plan, bool run_twice, const FeatureFactory& features = {});

}  // namespace tinykv::grading
