#include "graders/stage3/member_checks.h"

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "common/base/strings.h"
#include "graders/raft/lone_member.h"
#include "graders/raft/message_pattern.h"
#include "graders/raft/promises.h"
#include "graders/raft/step_watch.h"
#include "stage3-multiraft/raft/leader_transfer.h"
#include "stage3-multiraft/raft/membership_change.h"

namespace tinykv::grading {
namespace member_checks {

using raft::kNone;
using raft::Message;
using raft::PeerId;
using raft::RaftCore;
using raft::Role;

constexpr uint64_t kPrograms = 1500;

// Checks the result of a proposal to a leader. `objection` says why it must be refused, or is "".
Result CheckProposal(const Promise& promise, const absl::Status& status,
                     const std::string& objection) {
  if (objection.empty()) {
    if (status.ok()) return std::nullopt;
    return Wrong(promise, "the leader must accept this proposal, but returns ", status.ToString());
  }
  CountWork("refused proposals");
  if (absl::IsUnavailable(status)) return std::nullopt;
  return Wrong(promise, "the proposal returns ", status.ToString(),
               "; it must be refused with kUnavailable, because ", objection);
}

Promise PromiseOf(const Message& message) {
  return raft::Is<raft::TimeoutNow>(message) ? promise::kTimeoutNow : promise::kForward;
}

class TransferCheck final : public FeatureCheck {
 public:
  std::unique_ptr<raft::Feature> NewFeature() override {
    auto feature = std::make_unique<raft::LeaderTransfer>();
    feature_ = feature.get();
    return feature;
  }

  bool Handles(const Message& message) const override {
    return raft::Is<raft::TransferLeader>(message) || raft::Is<raft::TimeoutNow>(message);
  }

  Result OnInput(const RaftCore& core, const Input& input) override {
    const Transfer before = transfer_;
    Result finding;
    if (input.is_tick && is_leader_) finding = OnTick(core);
    if (input.message != nullptr) finding = OnMessage(core, *input.message);
    if (input.proposal != nullptr && is_leader_) {
      finding =
          CheckProposal(transfer_.target == kNone ? promise::kTransferEnds : promise::kNoProposals,
                        *input.proposal, transfer_.target == kNone ? "" : "of a transfer");
    }
    if (finding) return finding;
    is_leader_ = core.role() == Role::kLeader;
    if (core.term() != std::exchange(term_, core.term()) || !is_leader_) {
      transfer_ = {};
      has_told_ = false;
    }
    if (input.message != nullptr) NoteDueOrder(core);
    // A transfer may end before the next tick if its target has left.
    if (feature_->target() == kNone && !core.members().contains(transfer_.target)) transfer_ = {};
    if (feature_->target() != transfer_.target) {
      return Wrong(promise::kTransferEnds, "target() is ", feature_->target(), ", but must be ",
                   transfer_.target, "; the last transfer began ", Counted(before.ticks, "tick"),
                   " before the last input, and election_ticks is ", core.options().election_ticks);
    }
    return CheckEncoding(input.is_tick && transfer_.target == before.target &&
                         before.target != kNone);
  }

  Result OnMessages(const std::vector<Message>& messages) override {
    for (const Message& message : messages) {
      if (!Handles(message)) continue;
      const auto due = std::find(due_.begin(), due_.end(), message);
      if (due == due_.end()) {
        return Wrong(PromiseOf(message), "the member sends ", Describe(message),
                     raft::Is<raft::TimeoutNow>(message)
                         ? ", but a target gets this only once, when it has all entries"
                         : ", but only a follower passes a request on, once and unchanged");
      }
      due_.erase(due);
      CountWork("messages for transfers");
    }
    const auto is_current = [this](const Message& due) {
      return due.term == 0 || due.term >= term_;
    };
    const auto missing = std::find_if(due_.begin(), due_.end(), is_current);
    if (missing != due_.end())
      return Wrong(PromiseOf(*missing), "the member does not send " + Describe(*missing));
    due_.clear();
    return std::nullopt;
  }

 private:
  struct Transfer {
    PeerId target = kNone;
    bool is_told = false;
    uint32_t ticks = 0;
  };

  Result OnMessage(const RaftCore& core, const Message& message) {
    if (!Handles(message) || (message.term != 0 && message.term < term_)) return std::nullopt;
    if (raft::Is<raft::TimeoutNow>(message)) {
      if (!IsEligible(core) || core.term() == message.term + 1) return std::nullopt;
      return Wrong(promise::kTimeoutNow, "after ", Describe(message),
                   ", the member must start an election");
    }
    if (!is_leader_ || message.term > term_) {
      if (core.term() > std::max(term_, message.term))
        return Wrong(promise::kForward, "a request starts an election");
      if (core.leader() == kNone) return std::nullopt;
      due_.push_back({message.from, core.leader(), message.term, message.body});
      return std::nullopt;
    }
    if (message.from == transfer_.target || !core.members().contains(message.from)) {
      return CheckEnd(core, false, false);
    }
    transfer_ = {.target = message.from == core.id() ? kNone : message.from};
    return CheckEnd(core, has_told_, false);
  }

  Result OnTick(const RaftCore& core) {
    const bool ends =
        transfer_.target != kNone && (++transfer_.ticks >= core.options().election_ticks ||
                                      !core.members().contains(transfer_.target));
    const bool was_told = transfer_.is_told;
    if (ends) transfer_ = {};
    // The core itself steps down if it does not hear from a majority.
    if (core.options().check_quorum && core.role() != Role::kLeader && core.term() == term_) {
      return std::nullopt;
    }
    const bool may_have_stepped_down = core.options().check_quorum && transfer_.is_told;
    return CheckEnd(core, (ends && has_told_) || may_have_stepped_down, ends && was_told);
  }

  // Checks whether the leader was right to stay in its term, or to start an election.
  Result CheckEnd(const RaftCore& core, bool may_elect, bool must_elect) const {
    if (core.term() == term_) {
      if (!must_elect) return std::nullopt;
      return Wrong(
          promise::kElectsAgain,
          "a tick ends a transfer that has sent TimeoutNow, but the leader keeps its term");
    }
    if (!may_elect) {
      return Wrong(promise::kKeepsTerm,
                   "the leader leaves its term, although no transfer has ended after a TimeoutNow");
    }
    if (core.role() != Role::kFollower || !IsEligible(core)) return std::nullopt;
    return Wrong(promise::kElectsAgain,
                 "the leader gives up a transfer and its term, but starts no election");
  }

  void NoteDueOrder(const RaftCore& core) {
    const auto target = core.progress().find(transfer_.target);
    if (transfer_.is_told || target == core.progress().end()) return;
    if (target->second.match() != core.log().last_index()) return;
    due_.push_back({core.id(), transfer_.target, term_, raft::TimeoutNow{}});
    transfer_.is_told = has_told_ = true;
  }

  // The search skips states that it takes for known ones.
  Result CheckEncoding(bool is_only_older) {
    const std::string bytes = feature_->EncodeState();
    if (std::exchange(encoding_, bytes) != bytes && is_only_older) {
      return Wrong(promise::kTransferEncoding,
                   "a tick changes EncodeState(), which must leave out timers");
    }
    const Transfer& known = encodings_.try_emplace(bytes, transfer_).first->second;
    if (known.target == transfer_.target && known.is_told == transfer_.is_told) return std::nullopt;
    return Remark(promise::kTransferEncoding,
                  "EncodeState() must show the target, and whether it has got TimeoutNow");
  }

  const raft::LeaderTransfer* feature_ = nullptr;
  // These two are from before the present input.
  raft::Term term_ = 0;
  bool is_leader_ = false;
  Transfer transfer_;
  bool has_told_ = false;  // The leader has sent a TimeoutNow in this term.
  std::vector<Message> due_;
  std::string encoding_;
  std::map<std::string, Transfer> encodings_;
};

class ChangeCheck final : public FeatureCheck {
 public:
  std::unique_ptr<raft::Feature> NewFeature() override {
    return std::make_unique<raft::MembershipChange>();
  }

  Result OnInput(const RaftCore& core, const Input& input) override {
    const raft::RaftLog& log = core.log();
    const raft::Index earlier = change_;
    change_ = 0;
    for (raft::Index index = log.applied() + 1; index <= log.last_index(); ++index) {
      if (log.At(index).type == raft::EntryType::kConfChange) change_ = index;
    }
    if (core.HasChangeInProgress() != (change_ != 0 || input.are_elections_held)) {
      return Wrong(promise::kChangeInProgress, "HasChangeInProgress() must be ",
                   change_ != 0 ? Concat("true, because entry ", change_, " is not applied")
                   : input.are_elections_held ? "true, because elections are held"
                                              : "false, because all changes are applied");
    }
    if (core.role() != Role::kLeader) return std::nullopt;
    if (input.is_switch && !input.is_ready_out) return CheckCounted(core);
    if (input.proposal == nullptr) return std::nullopt;
    std::string objection;
    if (!core.has_committed_in_term()) objection = "the leader has committed no entry of its term";
    if (input.are_elections_held) objection = "the owner has not applied the last change";
    if (earlier != 0) objection = Concat("the change in entry ", earlier, " is not applied");
    if (input.type != raft::EntryType::kConfChange)
      return CheckProposal(promise::kOthersPass, *input.proposal, "");
    if (input.proposal->ok()) CountWork("accepted changes");
    const bool is_second = earlier != 0 || input.are_elections_held;
    return CheckProposal(objection.empty() ? promise::kOthersPass
                         : is_second       ? promise::kOneChange
                                           : promise::kOwnEntryFirst,
                         *input.proposal, objection);
  }

 private:
  // An answer to no heartbeat makes given code count the answers again. That must change nothing.
  static Result CheckCounted(const RaftCore& core) {
    const PeerId other =
        *core.members().begin() == core.id() ? *core.members().rbegin() : *core.members().begin();
    if (other == core.id()) return std::nullopt;
    RaftCore plain = core;
    RaftCore counted = core;
    counted.Step({other, core.id(), core.term(), raft::HeartbeatResponse{}});
    if (plain.LeaseEnd() != counted.LeaseEnd()) {
      return Wrong(promise::kSwitch,
                   "after SwitchMembership(), the lease must follow from the new members' answers");
    }
    if (plain.TakeReady().reads.size() == counted.TakeReady().reads.size()) return std::nullopt;
    return Wrong(promise::kSwitch,
                 "after SwitchMembership(), a read waits that the new members have confirmed");
  }

  raft::Index change_ = 0;  // the last change in the log that is not applied; 0 if there is none
};

// Returns steps that let the member lead most of the time, followed by `more`.
std::vector<LoneStep> StepsWith(std::vector<LoneStep> more) {
  using enum LoneStep;
  more.insert(more.end(), {kAppend, kHeartbeat, kElect, kElect, kElect, kElect, kVotes, kTicks,
                           kRound, kPropose, kPropose, kPropose, kAnswers, kAnswers, kAnswers,
                           kAnswers, kAnswers, kSwitch});
  return more;
}

}  // namespace member_checks

Result CheckTransfers(uint64_t seed) {
  using enum LoneStep;
  return CheckLoneMember(
      seed,
      {.steps = member_checks::StepsWith({kTransfer, kTransfer, kTransfer, kTransfer, kTicks}),
       .new_check = [] { return std::make_unique<member_checks::TransferCheck>(); },
       .programs = member_checks::kPrograms});
}

Result CheckChanges(uint64_t seed) {
  using enum LoneStep;
  return CheckLoneMember(
      seed, {.steps = member_checks::StepsWith({kSwitch, kSwitch, kRound, kPropose}),
             .new_check = [] { return std::make_unique<member_checks::ChangeCheck>(); },
             .programs = member_checks::kPrograms});
}

}  // namespace tinykv::grading
