// RaftProcess runs one Raft member as a process in a simulated world. The ticks come from the
// machine's clock, the messages use the simulated network, and writes take time.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "graders/raft/raft_member.h"
#include "graders/raft/step_watch.h"
#include "graders/sim/machine.h"

namespace tinykv::grading {

inline constexpr Duration kRaftTick = std::chrono::milliseconds(100);

class RaftProcess;

// RaftObserver is told of all events at the members.
class RaftObserver {
 public:
  virtual ~RaftObserver() = default;
  virtual void OnStart(RaftProcess& process) = 0;
  virtual void OnEvent(RaftProcess& process) = 0;
  virtual void OnReady(RaftProcess& process) = 0;  // before the Ready is written
  virtual void OnSend(const raft::Message& message, const RaftDisk& disk) = 0;
  virtual void OnProposal(const raft::RaftCore& core, size_t uncommitted, size_t bytes,
                          bool is_accepted) = 0;
  virtual void OnReads(raft::PeerId id, const std::vector<raft::ReadState>& reads) = 0;
  virtual void OnReadRefused(raft::PeerId id, uint64_t request) = 0;
  virtual void OnEnd(raft::PeerId id) = 0;
};

class RaftProcess final : public sim::Process {
 public:
  struct Setup {
    raft::RaftOptions options = {};
    // The longest time between an input and the Ready with its results. Meanwhile, the member
    // handles other inputs.
    Duration ready_delay_max = {};
    // The longest time of a write to the disk, and of the creation of a snapshot.
    Duration write_delay_max = {};
    uint32_t compact_every = 0;  // compact the log after this many entries; 0: never
    FeatureFactory features = {};
    Duration sync_delay = {};  // A write that must be synced takes this much longer.
  };
  // `disk` survives crashes. `disk` and `observer` must outlive the process.
  RaftProcess(sim::Machine& machine, const Setup& setup, RaftDisk& disk, RaftObserver& observer);
  ~RaftProcess() override;

  raft::PeerId id() const { return machine_.id(); }
  const RaftMember& member() const { return member_; }
  // Returns the first promise about a single step that the member has broken.
  const Result& broken_step() const { return watch_.finding(); }

  // Ends all delays.
  void MakeFast() { setup_.ready_delay_max = setup_.write_delay_max = {}; }

  // These methods post a client's request to the member's actor. Only a leader accepts it.
  void Propose(std::vector<std::string> data);
  void Read(uint64_t request);
  // Adds `peer` to the members, or removes it. A leader refuses this while another change is under
  // way, because only one member may change at a time (thesis 4.1). If there are no features, this
  // class takes care of that.
  void ChangeMember(raft::PeerId peer, bool is_member);
  // Asks for a transfer of the leadership to `target`. REQUIRES: there is a feature for transfers.
  void Transfer(raft::PeerId target);

 private:
  // Calls `input` with the node, and processes the results.
  void Input(absl::FunctionRef<void(raft::RaftNode&)> input);
  void OnMessage(const std::string& bytes);
  void ScheduleTick();
  // Returns a random duration that is shorter than `max`, or zero if `max` is zero.
  Duration Draw(Duration max);
  // Begins to process the next Ready soon, unless the member still processes one.
  void ScheduleWrite();
  void StartWrite();
  void FinishWrite();
  void ScheduleSnapshot();
  void Send(const std::vector<raft::Message>& messages);
  void MaybeCompact();

  sim::Machine& machine_;
  Setup setup_;
  RaftDisk& disk_;
  RaftObserver& observer_;
  Executor& executor_;
  RaftMember member_;
  StepWatch watch_;
  bool write_is_scheduled_ = false;
  bool snapshot_is_scheduled_ = false;
};

std::string EncodeOnWire(const raft::Message& message);
raft::Message DecodeFromWire(std::string_view bytes);

}  // namespace tinykv::grading
