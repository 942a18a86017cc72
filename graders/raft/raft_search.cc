#include "graders/raft/raft_search.h"

#include <algorithm>
#include <deque>
#include <iostream>
#include <memory>
#include <optional>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <vector>

#include "common/base/check.h"
#include "common/base/coding.h"
#include "common/base/strings.h"
#include "graders/raft/message_pattern.h"
#include "graders/raft/offer_trace.h"
#include "graders/raft/promises.h"
#include "graders/raft/script_group.h"
#include "graders/raft/search_way.h"

namespace tinykv::grading {
namespace {

using CrashPoint = RaftGroup::CrashPoint;
using raft::PeerId;

// Before a search that begins with a leader, at most this many messages are delivered.
constexpr int kFirstDeliveriesMax = 1000;

struct Action {
  using Kind = SearchEvent::Kind;
  Kind kind = Kind::kStart;
  CrashPoint crash = CrashPoint::kNever;
  PeerId peer = raft::kNone;  // not used by kDeliver
  PeerId other = raft::kNone;
  uint32_t message = 0;  // the position in flight()
};

struct State {
  RaftGroup group;
  SearchBudget budget;
};

// Step is the event that has led to a state, and the index of the step before it.
struct Step {
  size_t before;
  Action action;
};

PeerId ActorOf(const RaftGroup& group, const Action& action) {
  return action.kind == Action::Kind::kDeliver ? group.flight()[action.message].message->to
                                               : action.peer;
}

void ProposeChange(raft::RaftNode& node, PeerId other) {
  raft::Membership next = node.core().members();
  if (!next.insert(other).second) next.erase(other);
  node.Propose(raft::EntryType::kConfChange, {EncodeMembers(next)}).IgnoreError();
}

// Performs the action, except for the restart after a crash.
void DoTo(RaftGroup& group, const Action& action) {
  switch (action.kind) {
    case Action::Kind::kStart:
      return;
    case Action::Kind::kDeliver:
      group.Deliver(action.message, action.crash);
      return;
    case Action::Kind::kTimeout:
      group.Input(
          action.peer, [](raft::RaftNode& node) { node.StartElection(); }, action.crash);
      return;
    case Action::Kind::kBeat:
      group.Input(
          action.peer, [](raft::RaftNode& node) { node.BroadcastHeartbeat(); }, action.crash);
      return;
    case Action::Kind::kPropose:
      group.Input(action.peer, [](raft::RaftNode& node) {
        // All proposals may have the same data, because their entries have different indexes.
        node.Propose(raft::EntryType::kNormal, {raft::Payload("x")}).IgnoreError();
      });
      return;
    case Action::Kind::kCrash:
      group.Crash(action.peer);
      return;
    case Action::Kind::kTransfer:
      group.Input(action.peer, [&](raft::RaftNode& node) {
        node.StepChecked({action.other, action.peer, 0, raft::TransferLeader{}});
      });
      return;
    case Action::Kind::kChange:
      group.Input(action.peer, [&](raft::RaftNode& node) { ProposeChange(node, action.other); });
      return;
  }
}

void Do(State& state, const Action& action) {
  const PeerId actor = ActorOf(state.group, action);
  DoTo(state.group, action);
  // A crashed member restarts at once. To the others, a longer absence looks like late messages.
  if (actor != raft::kNone && !state.group.IsUp(actor)) state.group.Start(actor);
  state.budget.timeouts -= action.kind == Action::Kind::kTimeout ? 1 : 0;
  state.budget.proposals -= action.kind == Action::Kind::kPropose ? 1 : 0;
  state.budget.beats -= action.kind == Action::Kind::kBeat ? 1 : 0;
  state.budget.transfers -= action.kind == Action::Kind::kTransfer ? 1 : 0;
  state.budget.changes -= action.kind == Action::Kind::kChange ? 1 : 0;
  const bool crashes = action.kind == Action::Kind::kCrash || action.crash != CrashPoint::kNever;
  state.budget.crashes -= crashes ? 1 : 0;
}

std::string ToText(const RaftGroup& group, const Action& action) {
  const auto message = [&] { return Describe(*group.flight()[action.message].message); };
  const char* crash =
      action.crash == CrashPoint::kBeforeWrite
          ? "; the member crashes before the result is on its disk, and starts again"
      : action.crash == CrashPoint::kAfterWrite
          ? "; the member crashes when the result is on its disk, and starts again"
          : "";
  switch (action.kind) {
    case Action::Kind::kStart:
      return "all start";
    case Action::Kind::kDeliver:
      return Concat("arrives: ", message(), crash);
    case Action::Kind::kTimeout:
      return Concat("member ", action.peer, " times out", crash);
    case Action::Kind::kPropose:
      return Concat("member ", action.peer, " is asked to append an entry");
    case Action::Kind::kBeat:
      return Concat("member ", action.peer, " sends heartbeats");
    case Action::Kind::kCrash:
      return Concat("member ", action.peer, " crashes and starts again");
    case Action::Kind::kTransfer:
      return Concat("member ", action.peer, " is asked to make member ", action.other,
                    " the leader");
    case Action::Kind::kChange:
      return Concat(
          "member ", action.peer, " is asked to ",
          group.member(action.peer).core().members().contains(action.other) ? "remove" : "add",
          " member ", action.other);
  }
  return "?";
}

SearchEvent EventOf(const RaftGroup& group, const Action& action) {
  SearchEvent event{.kind = action.kind, .crash = action.crash, .peer = ActorOf(group, action)};
  if (action.kind == Action::Kind::kDeliver) event.message = group.flight()[action.message].print;
  return event;
}

// Choices lists all actions that are possible in a state.
class Choices {
 public:
  explicit Choices(const State& state) : state_(state) {
    AddMessages();
    for (PeerId id = 1; id <= state.group.size(); ++id) AddInputs(id);
  }

  std::vector<Action> Take() { return std::move(actions_); }

 private:
  void Add(Action action) {
    actions_.push_back(action);
    // For these actions, it matters whether a crash comes before or after the write.
    const bool matters =
        action.kind == Action::Kind::kDeliver || action.kind == Action::Kind::kTimeout;
    if (!matters || state_.budget.crashes == 0) return;
    for (const CrashPoint crash : {CrashPoint::kBeforeWrite, CrashPoint::kAfterWrite}) {
      action.crash = crash;
      actions_.push_back(action);
    }
  }

  void AddMessages() {
    const auto& flight = state_.group.flight();
    for (uint32_t i = 0; i < flight.size(); ++i) {
      Add({.kind = Action::Kind::kDeliver, .message = i});
    }
  }

  void AddInputs(PeerId id) {
    const bool leads = state_.group.member(id).core().role() == raft::Role::kLeader;
    if (!leads && state_.budget.timeouts > 0) Add({.kind = Action::Kind::kTimeout, .peer = id});
    if (leads && state_.budget.proposals > 0) Add({.kind = Action::Kind::kPropose, .peer = id});
    if (leads && state_.budget.beats > 0) Add({.kind = Action::Kind::kBeat, .peer = id});
    if (state_.budget.crashes > 0) Add({.kind = Action::Kind::kCrash, .peer = id});
    for (PeerId other = 1; leads && other <= state_.group.size(); ++other) {
      if (other == id) continue;
      if (state_.budget.transfers > 0) {
        Add({.kind = Action::Kind::kTransfer, .peer = id, .other = other});
      }
      if (state_.budget.changes > 0) {
        Add({.kind = Action::Kind::kChange, .peer = id, .other = other});
      }
    }
  }

  const State& state_;
  std::vector<Action> actions_;
};

// Returns whether `message` answers a heartbeat that a case of part 2a has not asked for. A new
// leader may send one, but the book teaches how to handle the answer only after the search.
bool IsUnaskedAnswer(const SearchCase& search, const raft::Message& message) {
  return !search.features && search.budget.beats == 0 && raft::Is<raft::HeartbeatResponse>(message);
}

// Returns whether `message` is lost, such as because of SearchCase::only_votes.
bool IsLost(const SearchCase& search, const raft::Message& message) {
  if (IsUnaskedAnswer(search, message)) return true;
  return search.only_votes && !raft::Is<raft::RequestVote>(message) &&
         !raft::Is<raft::Vote>(message);
}

void DropLost(const SearchCase& search, RaftGroup& group) {
  for (size_t i = group.flight().size(); i > 0; --i) {
    if (IsLost(search, *group.flight()[i - 1].message)) group.Drop(i - 1);
  }
}

State FirstState(const SearchCase& search) {
  State state{.group = RaftGroup(search.options, search.features), .budget = search.budget};
  RaftGroup& group = state.group;
  for (const auto& [id, stored] : search.stored) group.Add(stored);
  for (const auto& [id, stored] : search.stored) group.Start(id);
  if (search.start) group = *search.start;
  if (search.begins_with_leader) {
    DoTo(group, {.kind = Action::Kind::kTimeout, .peer = 1});
    for (int i = 0; i < kFirstDeliveriesMax && !group.flight().empty(); ++i) {
      if (IsUnaskedAnswer(search, *group.flight()[0].message)) {
        group.Drop(0);
      } else {
        group.Deliver(0);
      }
    }
  }
  group.KeepMessages();
  return state;
}

class Searcher {
 public:
  explicit Searcher(const SearchCase& search) : search_(search) {}

  SearchReport Run() {
    steps_.push_back({.before = 0, .action = {}});
    State first = FirstState(search_);
    if (!search_.start && !first.group.flight().empty()) {
      report_.finding =
          Stuck(promise::kMessagesEnd,
                "after the first election, the members answer each other without end, "
                "for example with: ",
                Describe(*first.group.flight()[0].message));
      return std::move(report_);
    }
    Enqueue(std::move(first), 0, 0);
    while (!queue_.empty() && !report_.finding && report_.states < search_.states_max) {
      const Waiting next = std::move(queue_.front());
      queue_.pop_front();
      report_.depth = next.depth;
      for (const Action& action : Choices(next.state).Take()) {
        if (next.depth == 0 && search_.is_symmetric && action.peer > 1) continue;
        Try(next, action);
        if (report_.finding) break;
      }
    }
    report_.is_complete = queue_.empty();
    if (!report_.finding && !has_reached_goal_) {
      report_.finding =
          Stuck(promise::kLiveness, "there is no order of events in which ", search_.goal.text);
      report_.finding->program = Concat("case: ", search_.name, "\n");
    }
    return std::move(report_);
  }

 private:
  struct Waiting {
    State state;
    size_t step;
    uint64_t depth;
  };

  void Enqueue(State state, size_t step, uint64_t depth) {
    std::string left;
    for (const int number : {state.budget.timeouts, state.budget.proposals, state.budget.beats,
                             state.budget.crashes, state.budget.transfers, state.budget.changes}) {
      PutVarint64(&left, static_cast<uint64_t>(number));
    }
    if (!seen_.insert(Combine(state.group.Print(), FingerprintOf(left))).second) return;
    ++report_.states;
    for (PeerId id = 1; id <= state.group.size() && !has_reached_goal_; ++id) {
      has_reached_goal_ = search_.goal.holds(state.group.member(id).core());
    }
    queue_.push_back({.state = std::move(state), .step = step, .depth = depth});
  }

  void Try(const Waiting& from, const Action& action) {
    ++report_.transitions;
    const Fingerprint effect = EffectOf(from.state.group, action);
    if (const auto known = answers_.find(effect); known != answers_.end()) {
      if (AreInFlight(known->second, from.state.group)) return;
    }
    State state = from.state;
    Result thrown = Guarded([&]() -> Result {
      Do(state, action);
      return std::nullopt;
    });
    if (thrown && search_.judge != nullptr) return;
    DropLost(search_, state.group);
    if (!thrown && IsSame(from.state, state)) {
      if (effect != Fingerprint()) answers_[effect] = AnswersTo(action.message, from.state.group);
      return;
    }
    const size_t step = steps_.size();
    steps_.push_back({.before = from.step, .action = action});
    if (thrown) {
      report_.finding = Tell(step, std::move(*thrown));
    } else if (const auto violation = ViolationOf(state.group)) {
      report_.finding = Tell(step, FindingOf(*violation));
    } else {
      Enqueue(std::move(state), step, from.depth + 1);
    }
    // Forget a step that leads to a known state.
    if (!report_.finding && (queue_.empty() || queue_.back().step != step)) steps_.pop_back();
  }

  std::optional<RaftViolation> ViolationOf(const RaftGroup& group) const {
    return search_.judge != nullptr ? search_.judge(group) : group.violation();
  }

  // Returns a fingerprint that determines the effect of a delivery: the member and the message.
  static Fingerprint EffectOf(const RaftGroup& group, const Action& action) {
    if (action.kind != Action::Kind::kDeliver || action.crash != CrashPoint::kNever) return {};
    const auto& flying = group.flight()[action.message];
    return Combine(group.PrintOf(flying.message->to), flying.print);
  }

  // Returns the messages that the delivery of message `i` causes, even if they are in flight.
  std::vector<Fingerprint> AnswersTo(size_t i, RaftGroup group) const {
    for (size_t other = group.flight().size(); other > 0; --other) {
      if (other - 1 != i) group.Drop(other - 1);
    }
    group.Deliver(0);
    DropLost(search_, group);
    std::vector<Fingerprint> answers;
    for (const RaftGroup::Flying& flying : group.flight()) answers.push_back(flying.print);
    return answers;
  }

  static bool AreInFlight(const std::vector<Fingerprint>& messages, const RaftGroup& group) {
    return std::all_of(messages.begin(), messages.end(), [&group](const Fingerprint& print) {
      const auto is_it = [&print](const RaftGroup::Flying& one) { return one.print == print; };
      return std::any_of(group.flight().begin(), group.flight().end(), is_it);
    });
  }

  // Returns whether an action had no effect, like most messages that arrive again.
  static bool IsSame(const State& before, const State& after) {
    return before.budget == after.budget && !after.group.violation() &&
           before.group.Print() == after.group.Print();
  }

  // Adds the events up to `step` to the finding, with a trace.
  Finding Tell(size_t step, Finding finding) const {
    if (finding.verdict == Verdict::kNotStarted) return finding;
    std::vector<Action> way;
    for (; step != 0; step = steps_[step].before) way.push_back(steps_[step].action);
    std::reverse(way.begin(), way.end());

    const auto trace = std::make_shared<sim::Trace>(true);
    OfferTraceOf(trace);
    const uint64_t first_run = run_counters.runs + 1;  // Each step of the example is a run.
    finding.program = Concat("case: ", search_.name, "\n") + Replay(way, *trace);
    finding.point = {.run = first_run, .number = NextRunPoint().number};
    finding.events = trace->LastEvents(30);
    finding.sentence += Concat(" (", Counted(way.size(), "step"), ", the fewest possible)");
    return finding;
  }

  std::string Replay(const std::vector<Action>& way, sim::Trace& trace) const {
    ScriptGroup script(search_.options, trace, search_.features);
    State state = FirstState(search_);
    script.group() = state.group;
    script.Begin("all start");
    script.End();
    std::string program;
    OfferedWay() = SearchWay{.search = search_};
    for (const Action& action : way) {
      OfferedWay()->events.push_back(EventOf(script.group(), action));
      const std::string text = ToText(script.group(), action);
      program += text + '\n';
      script.Begin(text);
      State copy{.group = script.group(), .budget = search_.budget};
      Guarded([&]() -> Result {
        Do(copy, action);
        return std::nullopt;
      });
      DropLost(search_, copy.group);
      script.group() = std::move(copy.group);
      script.End();
    }
    return program;
  }

  const SearchCase& search_;
  SearchReport report_;
  bool has_reached_goal_ = !search_.goal.holds;
  std::deque<Waiting> queue_;
  std::vector<Step> steps_;  // Step 0 is the first state.
  std::unordered_set<Fingerprint, FingerprintHash> seen_;
  // The answers to each delivery that does not change its receiver, by EffectOf().
  std::unordered_map<Fingerprint, std::vector<Fingerprint>, FingerprintHash> answers_;
};

}  // namespace

SearchReport Search(const SearchCase& search) { return Searcher(search).Run(); }

Result SearchAll(const std::string& task, const std::vector<SearchCase>& cases) {
  uint64_t states = 0;
  uint64_t transitions = 0;
  int complete = 0;
  for (const SearchCase& search : cases) {
    SearchReport report = Search(search);
    states += report.states;
    transitions += report.transitions;
    complete += report.is_complete ? 1 : 0;
    std::cerr << Concat(task, ": ", search.name, ": ", report.states, " states, ",
                        report.transitions, " transitions, depth ", report.depth,
                        report.is_complete ? ", complete\n" : ", incomplete\n");
    if (report.finding) return std::move(report.finding);
  }
  CountWork("searched states", states);
  NoteForReport(Concat(states, " states, ", transitions, " transitions; ", complete, " of ",
                       cases.size(), " cases are complete"));
  return std::nullopt;
}

}  // namespace tinykv::grading
