// RaftNode is a RaftCore together with features that extend it from outside.
//
// The core implements elections, replication, snapshots and reads. Everything else, such as a
// transfer of the leadership or a change of the membership, is a Feature. A feature owns its state,
// and five hooks tell it what the core does. The owner of a node uses only the node, not the core
// (see ready.h for the contract).
//
// Thread-safety: none. The owner calls it from one actor. A node is a value: a copy continues
// independently, with the same clock.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "common/env/clock.h"
#include "stage2-raftkv/raft/raft_core.h"

namespace tinykv::raft {

// Feature extends a RaftNode. All hooks may call the core. The node calls the features in the order
// in which they were added.
class Feature {
 public:
  virtual ~Feature() = default;

  // Called before a proposal. An error refuses the proposal and becomes the result of Propose().
  virtual absl::Status BeforePropose(RaftCore& /*core*/, EntryType /*type*/,
                                     const std::vector<Payload>& /*data*/) {
    return absl::OkStatus();
  }
  // Called for a message that the core has no handler for. The core has already checked its term.
  // Returns whether this feature has handled the message; if so, no other feature gets it.
  virtual bool OnUnhandledMessage(RaftCore& /*core*/, const Message& /*message*/) { return false; }
  // Called after every message, even if the core has ignored it.
  virtual void AfterStep(RaftCore& /*core*/, const Message& /*message*/) {}
  virtual void AfterTick(RaftCore& /*core*/) {}
  // Called after an input that has changed the role or the term.
  virtual void OnRoleChange(RaftCore& /*core*/) {}

  // Returns an independent copy of this feature.
  virtual std::unique_ptr<Feature> Clone() const = 0;
  // Encodes the state of the feature, except for timers, like RaftCore::EncodeState().
  virtual std::string EncodeState() const { return ""; }
};

class RaftNode {
 public:
  // `clock` must outlive the node. REQUIRES: Validate(options) is OK.
  RaftNode(const RaftOptions& options, StoredState stored, Clock& clock);
  RaftNode(const RaftNode& other);
  RaftNode(RaftNode&&) = default;

  // Adds a feature. REQUIRES: the node has had no input yet.
  void AddFeature(std::unique_ptr<Feature> feature);

  // Handles a message from the network, or ignores it if Check() returns an error. An unknown type
  // of message is not an error, because a newer peer may send it. Errors: those of Check().
  absl::Status Step(const Message& message);
  // Handles a message. REQUIRES: Check(message) has returned OK.
  void StepChecked(const Message& message);
  // Checks a message from the network. Refuses a term that is too new (kTermJumpMax). In this case,
  // a member without a leader also moves its own term ahead by kTermJumpMax. If the others really
  // are in that term, it reaches them after a few messages, instead of refusing them forever.
  // Errors: those of CheckMessage().
  absl::Status Check(const Message& message);
  void Tick();
  // Errors: those of RaftCore::Propose() and of the features.
  absl::Status Propose(EntryType type, std::vector<Payload> data);
  absl::Status ReadIndex(uint64_t request);
  void StartElection(bool by_leader = false);
  void BroadcastHeartbeat();
  void EnterTerm(Term term);
  void SwitchMembership(Membership next);
  void ProvideSnapshot(const Snapshot& snapshot) { core_.ProvideSnapshot(snapshot); }
  void ReportSnapshotFailure(PeerId to) { core_.ReportSnapshotFailure(to); }
  void NoteSnapshotAlive(PeerId to) { core_.NoteSnapshotAlive(to); }
  void NoteSilence(uint32_t ticks) { core_.NoteSilence(ticks); }
  void CompactTo(Index index) { core_.CompactTo(index); }
  void HoldElections(bool are_held) { core_.HoldElections(are_held); }

  bool HasReady() const { return core_.HasReady(); }
  Ready TakeReady() { return core_.TakeReady(); }
  void Advance(const Ready& ready);

  const RaftCore& core() const { return core_; }
  // Encodes the state of the core and of the features (graders/raft/raft_search.h).
  std::string EncodeState() const;

 private:
  // Calls OnRoleChange() if the role or the term has changed.
  void NoteRole();

  Clock& clock_;
  RaftCore core_;
  std::vector<std::unique_ptr<Feature>> features_;
  Role role_;
  Term term_;
};

}  // namespace tinykv::raft
