// StepWatch checks that each single input to a core has exactly the effect that the contracts in
// raft_core.h and ready.h promise. RaftInvariants would notice a mistake only once it does harm.
//
// After every input, the watch compares the term, the vote, the role, the leader and the indexes of
// the log. It counts the ticks of the election timer, and compares whole Readys, with their
// messages. Where the contracts leave a choice, it accepts all. For example, a Ready may join
// answers to the same peer, and may leave out those of an earlier term.
//
// The owner of a node must pass all inputs through the watch, or report them to it.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "graders/raft/leader_watch.h"
#include "graders/task/finding.h"
#include "stage2-raftkv/raft/raft_node.h"

namespace tinykv::grading {

// Returns whether `core` is a member, and has applied all committed changes of the membership.
bool IsEligible(const raft::RaftCore& core);

class StepWatch {
 public:
  // `core` has just started. If its node has features, they may start elections.
  StepWatch(const raft::RaftCore& core, bool has_features);

  // These methods call the method of `node` with the same name.
  void Step(raft::RaftNode& node, const raft::Message& message);
  void Tick(raft::RaftNode& node);
  absl::Status Propose(raft::RaftNode& node, raft::EntryType type,
                       const std::vector<raft::Payload>& data);
  void StartElection(raft::RaftNode& node, bool by_leader);
  void SwitchMembership(raft::RaftNode& node, const raft::Membership& next);

  // Checks the core after an input that changes none of the compared state, such as a read.
  void OnOtherInput(const raft::RaftCore& core, const char* name);
  // Checks a Ready. The messages in `early` belong to it, too.
  void OnReady(const raft::RaftCore& core, const raft::Ready& ready,
               const std::vector<raft::Message>& early = {});
  // Checks the core after Advance(). `has_switched` says that the owner has called
  // SwitchMembership() just before, without the watch.
  void OnAdvance(const raft::RaftCore& core, bool has_switched);

  // Returns the first broken promise.
  const Result& finding() const { return finding_; }

 private:
  using Cause = absl::FunctionRef<std::string()>;

  struct State {
    raft::HardState hard = {};
    raft::Role role = raft::Role::kFollower;
    raft::PeerId leader = raft::kNone;
    raft::EntryId last = {};
    raft::Index stable = 0;
    raft::Index applied = 0;

    bool operator==(const State&) const = default;
  };
  // Effects says what an input does, apart from the changes in `want_`.
  struct Effects {
    bool is_open = false;  // A feature decides about the role and the term.
    bool may_step_down = false;
    bool may_elect = false;
    bool must_elect = false;
    bool by_leader = false;
    bool counts_votes = false;
    LeaderWatch::Input at_leader = {};
  };

  // Due is a message that the next Ready must have.
  struct Due {
    Promise promise = {};
    raft::Message message = {};
  };

  static State StateOf(const raft::RaftCore& core);
  static std::string Differences(const State& now, const State& want);
  // Returns the promise behind the first of the Differences().
  Promise PromiseOf(const State& now) const;
  // Returns whether the message needs further handling.
  bool ExpectTerm(const raft::RaftCore& core, const raft::Message& message);
  Effects ExpectHandling(const raft::RaftCore& core, const raft::Message& message);
  void ExpectAppend(const raft::RaftCore& core, const raft::Message& message);
  void ExpectMessage(const Promise& promise, const raft::RaftCore& core, raft::PeerId to,
                     raft::MessageBody body);
  void RestartTimer() {
    ticks_at_least_ = ticks_at_most_ = 0;
    yields_ = false;
  }
  Result CheckElection(const raft::RaftCore& core, const Effects& effects);
  Result CheckVictory(const raft::RaftCore& core, bool counts_votes);
  Result CheckState(const raft::RaftCore& core, const Effects& effects);
  Result CheckRound(const raft::Message& sent) const;
  Result CheckMessages(const raft::RaftCore& core, const std::vector<const raft::Message*>& sent);
  void Check(const raft::RaftCore& core, const Effects& effects, Cause cause);
  void Note(const raft::RaftCore& core, Result finding, Cause cause);

  bool has_features_;
  State want_;
  Promise role_promise_;  // It says what the present input does to the term and the role.
  // The election timer has counted between these numbers of ticks.
  uint64_t ticks_at_least_ = 0;
  uint64_t ticks_at_most_ = 0;
  // Given code waits longer if a candidate should go first; see IsUnknownRival().
  bool yields_ = false;
  // These are the answers in the present election. A peer's first answer is sure to count.
  raft::Membership granted_;
  raft::Membership granted_first_;
  raft::Membership refused_;
  std::vector<Due> due_;
  std::set<raft::PeerId> may_refuse_;  // The next Ready may have a refusal for each of these.
  raft::HardState stored_;
  // These describe the Ready that is out.
  std::optional<raft::HardState> writing_state_;
  std::vector<raft::EntryId> writing_;
  raft::Index applying_ = 0;
  LeaderWatch leader_;
  Result finding_;
};

}  // namespace tinykv::grading
