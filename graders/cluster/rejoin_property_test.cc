// This test runs random histories of a group in which peer 1 loses its disk, often several times
// (raftstore/extras/rejoin.h). Everything that was committed must stay committed.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <optional>
#include <ostream>
#include <utility>
#include <vector>

#include "common/base/log.h"
#include "common/base/strings.h"
#include "graders/raft/raft_member.h"
#include "graders/task/fields.h"
#include "graders/task/finding.h"
#include "graders/task/property.h"
#include "stage2-raftkv/raftstore/extras/rejoin.h"

namespace tinykv::grading {
namespace {

using raft::PeerId;

constexpr PeerId kMembers = 3;

// A step is one input to a member, after which some messages are delivered.
struct Step {
  enum class Kind { kElect, kPropose, kBeat, kLoseDisk };
  Kind kind = Kind::kElect;
  PeerId peer = 1;
  PeerId away = 0;      // this member exchanges no messages in this step; 0: none
  int messages = 0;     // how many messages arrive, oldest first
  bool forgets = true;  // the other messages are lost; if false, they may arrive later
};

std::ostream& operator<<(std::ostream& out, const Step& step) {
  constexpr const char* kTexts[] = {
      " starts an election", ", or else the leader, proposes an entry",
      ", or else the leader, sends heartbeats", " stands by while peer 1 loses its disk"};
  return out << "peer " << step.peer << kTexts[static_cast<int>(step.kind)] << "; peer "
             << step.away << " is away; " << step.messages << " messages arrive"
             << (step.forgets ? "\n" : ", and others later\n");
}

rc::Gen<Step> AnyStep() {
  return Build<Step>(
      Set(&Step::kind, rc::gen::weightedElement<Step::Kind>({{4, Step::Kind::kElect},
                                                             {4, Step::Kind::kPropose},
                                                             {4, Step::Kind::kBeat},
                                                             {2, Step::Kind::kLoseDisk}})),
      Set(&Step::peer, InRange<PeerId>(1, kMembers + 1)),
      Set(&Step::away, InRange<PeerId>(0, kMembers + 1)),
      Set(&Step::messages, rc::gen::element(0, 2, 4, 8, 50, 50, 50)),
      Set(&Step::forgets, rc::gen::weightedElement<bool>({{3, true}, {1, false}})));
}

struct History {
  std::vector<Step> steps = {};
};

std::ostream& operator<<(std::ostream& out, const History& history) {
  for (const Step& step : history.steps) out << step;
  return out;
}

rc::Gen<History> AnyHistory() {
  return Build<History>(
      Set(&History::steps, rc::gen::resize(50, rc::gen::container<std::vector<Step>>(AnyStep()))));
}

class Group {
 public:
  Group() {
    for (PeerId id = 1; id <= kMembers; ++id) Start(id, false);
  }

  void Run(const Step& step) {
    const bool needs_leader = step.kind == Step::Kind::kPropose || step.kind == Step::Kind::kBeat;
    const PeerId actor = needs_leader ? LeaderOr(step.peer) : step.peer;
    raft::RaftNode& node = nodes_.at(actor).member->node();
    if (step.kind == Step::Kind::kLoseDisk) {
      LoseDisk();
    } else if (step.kind == Step::Kind::kElect && !nodes_.at(actor).rejoin) {
      node.StartElection();
    } else if (step.kind == Step::Kind::kPropose) {
      node.Propose(raft::EntryType::kNormal, {raft::Payload(Concat("entry ", ++proposed_))})
          .IgnoreError();
    } else if (step.kind == Step::Kind::kBeat) {
      node.BroadcastHeartbeat();
    }
    Settle(actor);
    for (PeerId id = 1; id <= kMembers; ++id) Ask(id);
    for (int i = 0; i < step.messages && DeliverOne(step.away); ++i) {
    }
    if (step.forgets) flight_.clear();
  }

  // Returns a finding if two members have applied different entries.
  const Result& found() const { return found_; }

 private:
  struct Node {
    RaftDisk disk{raft::Bootstrapped({1, 2, 3})};
    std::optional<RaftMember> member = {};
    std::optional<raftstore::Rejoin> rejoin = {};
  };
  struct Flying {
    raft::Message message;
    int losses;  // how many disks were lost before it was sent
  };

  void Start(PeerId id, bool has_lost_disk) {
    nodes_.erase(id);
    Node& node = nodes_[id];
    // Each entry needs a message of its own, so that a member can get a part of the log.
    node.member.emplace(
        raft::RaftOptions{.id = id, .flow = {.message_bytes_max = 1}, .apply_bytes_max = 1},
        node.disk);
    if (!has_lost_disk) return;
    raft::Membership others = {1, 2, 3};
    others.erase(id);
    node.rejoin.emplace(1, raft_serverpb::RaftRejoinState(), others, 1000 + losses_);
  }

  // Returns `peer` if it is a leader, or if there is no leader. Otherwise, returns the leader of
  // the latest term.
  PeerId LeaderOr(PeerId peer) const {
    PeerId found = peer;
    raft::Term term = 0;
    for (const auto& [id, node] : nodes_) {
      const raft::RaftCore& core = node.member->core();
      if (core.role() != raft::Role::kLeader) continue;
      if (id == peer) return peer;
      if (core.term() > term) found = id;
      term = std::max(term, core.term());
    }
    return found;
  }

  // Makes peer 1 lose its disk, unless it is still rejoining. Messages from before the previous
  // loss are gone by now. Later ones may still arrive.
  void LoseDisk() {
    if (nodes_.at(1).rejoin) return;
    flight_.insert(flight_.begin(), late_.begin(), late_.end());
    late_.clear();
    std::erase_if(flight_, [this](const Flying& flying) { return flying.losses < losses_; });
    ++losses_;
    Start(1, true);
  }

  // Lets a member ask the others for their terms if it is rejoining and still needs answers.
  void Ask(PeerId id) {
    Node& node = nodes_.at(id);
    if (!node.rejoin || !node.rejoin->is_asking()) return;
    std::vector<raft::Message> questions;
    while (questions.empty()) questions = node.rejoin->Tick(node.member->core());
    SendAll(questions);
  }

  // Delivers the oldest message between members that are not `away`. Returns false if there is
  // none.
  bool DeliverOne(PeerId away) {
    const auto next = std::find_if(flight_.begin(), flight_.end(), [&](const Flying& flying) {
      return flying.message.from != away && flying.message.to != away;
    });
    if (next == flight_.end()) return false;
    const raft::Message message = std::move(next->message);
    flight_.erase(next);
    Deliver(message);
    Settle(message.to);
    return true;
  }

  // Does the same as Peer::Step().
  void Deliver(const raft::Message& message) {
    Node& node = nodes_.at(message.to);
    const raft::RaftCore& core = node.member->core();
    if (raft::Is<raft::AskTerm>(message)) {
      if (!node.rejoin) SendAll({raftstore::AnswerTo(message, core)});
    } else if (raft::Is<raft::TellTerm>(message)) {
      if (node.rejoin && node.rejoin->OnAnswer(message, core)) {
        node.member->node().EnterTerm(node.rejoin->above_term() + 1);
      }
    } else if (!node.rejoin || node.rejoin->Admits(message)) {
      node.member->node().StepChecked(message);
    }
  }

  // Processes the Readys of a member, and checks what it has applied.
  void Settle(PeerId id) {
    Node& node = nodes_.at(id);
    while (node.member->core().HasReady()) {
      SendAll(node.member->TakeReady());
      lsm::WriteBatch batch;
      if (node.rejoin && node.rejoin->Save(node.member->ready(), batch)) node.rejoin.reset();
      node.member->Write(node.disk);
      SendAll(node.member->FinishReady());
      const AppliedState& applied = node.member->applied();
      const auto [chosen, is_new] = chains_.try_emplace(applied.index, applied.chain);
      if (chosen->second == applied.chain) continue;
      found_ = Wrong(Concat("peer ", id, " has applied another entry ", applied.index,
                            " than a peer before it"));
    }
  }

  void SendAll(const std::vector<raft::Message>& messages) {
    for (const raft::Message& message : messages) {
      flight_.push_back({message, losses_});
      if (raft::Is<raft::TellTerm>(message)) late_.push_back({message, losses_});
    }
  }

  std::map<PeerId, Node> nodes_;
  std::vector<Flying> flight_;
  std::vector<Flying> late_;  // second copies of the answers to a member that rejoins
  int losses_ = 0;
  int proposed_ = 0;
  std::map<raft::Index, uint64_t> chains_;  // by index: a hash of all applied entries up to it
  Result found_;
};

Result RunHistory(const History& history) {
  Group group;
  for (const Step& step : history.steps) group.Run(step);
  return group.found();
}

// Only few of these short histories could reveal an error, so the test runs many of them.
TEST(RejoinProperty, NothingCommittedIsLostWithADisk) {
  const GraderChecks checks;
  log::SetLevel(log::Level::kOff);
  for (uint64_t seed = 1; seed <= 10'000; ++seed) {
    const Result found = CheckProgram<History>(seed, AnyHistory(), RunHistory);
    ASSERT_FALSE(found.has_value()) << "seed " << seed << ": " << found->sentence << '\n'
                                    << found->program;
  }
  log::SetLevel(log::Level::kInfo);
}

}  // namespace
}  // namespace tinykv::grading
