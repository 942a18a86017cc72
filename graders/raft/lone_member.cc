#include "graders/raft/lone_member.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "common/base/strings.h"
#include "graders/raft/drawn_steps.h"
#include "graders/raft/message_pattern.h"
#include "graders/raft/other_members.h"
#include "graders/raft/promises.h"
#include "graders/raft/scene.h"
#include "graders/raft/step_watch.h"
#include "graders/sim/sim_clock.h"
#include "graders/task/step_parts.h"
#include "graders/task/weighted.h"

namespace tinykv::grading {
namespace lone_member {

constexpr uint64_t kStepsMax = 60;
constexpr Duration kTick = std::chrono::milliseconds(100);
// A member hands out at least one entry in each Ready, and no program has nearly so many entries.
constexpr int kLoneReadysMax = 20'000;

// LastFeature notes that neither the core nor another feature has handled a message.
class LastFeature final : public raft::Feature {
 public:
  explicit LastFeature(bool& is_reached) : is_reached_(is_reached) {}

  bool OnUnhandledMessage(raft::RaftCore&, const raft::Message&) override {
    return is_reached_ = true;
  }
  std::unique_ptr<Feature> Clone() const override { return std::make_unique<LastFeature>(*this); }

 private:
  bool& is_reached_;
};

// Returns the ids of the tested member, of the other members, and of two further peers.
std::vector<raft::PeerId> PickIds(Settings& settings) {
  std::vector<raft::PeerId> ids(2 + settings.Pick(3, {1, 70, 5, {32, 64}, 12}));
  const uint64_t origin = settings.PickOrigin();
  const uint64_t shift = settings.Pick(0, {.high = 55, .usual = 1, .limits = {8, 32}, .rare = 2});
  for (size_t i = 0; i < ids.size(); ++i) ids[i] = origin + 1 + (i << shift);
  const uint64_t own = settings.Pick(0, {.high = ids.size() - 1, .usual = ids.size()});
  std::rotate(ids.begin(), ids.begin() + static_cast<ptrdiff_t>(own), ids.end());
  return ids;
}

raft::RaftOptions PickOptions(Settings& settings, raft::PeerId id, bool counts_votes) {
  raft::RaftOptions options{.id = id, .random_seed = settings.Pick(0, {.usual = 1000})};
  const auto pick_flag = [&settings] { return settings.Pick(0, {.high = 1}) == 1; };
  options.election_ticks = static_cast<uint32_t>(settings.Pick(10, {2, 300, 12, {}, 10}));
  options.heartbeat_ticks =
      static_cast<uint32_t>(settings.Pick(1, {1, options.election_ticks - 1, 4}));
  raft::FlowLimits& flow = options.flow;
  flow.in_flight_messages_max = settings.Pick(flow.in_flight_messages_max, {1, 300, 4});
  flow.in_flight_bytes_max = settings.Pick(flow.in_flight_bytes_max, {.low = 1, .usual = 60});
  flow.message_bytes_max = settings.Pick(flow.message_bytes_max, {.usual = 150});
  options.apply_bytes_max = settings.Pick(options.apply_bytes_max, {.usual = 150});
  options.pre_vote = pick_flag() && counts_votes;
  options.check_quorum = pick_flag();
  options.fast_back_off = pick_flag();
  options.commit_rides_along = pick_flag();
  if (!pick_flag() && options.check_quorum) options.lease = {.tick_interval = kTick};
  return options;
}

raft::StoredState PickStored(Settings& settings, const std::vector<raft::PeerId>& ids) {
  raft::StoredState stored{.members = {ids.begin(), ids.end() - 2}};
  const raft::Index first = settings.PickOrigin();
  raft::Term term = settings.PickOrigin();
  if (first > 0) stored.last_included = {first, ++term};
  Random random(settings.Pick(0, {.usual = 1000}));
  const uint64_t count =
      ShrunkCount(random, 0, settings.Pick(0, {.high = 300, .usual = 6, .rare = 16}));
  for (uint64_t i = 1; i <= count; ++i) {
    if (term == 0 || random.OneIn(3)) ++term;
    stored.entries.push_back(DrawEntry(random, {first + i, term}));
  }
  stored.hard_state = {.term = term, .commit = first + random.Between(0, count)};
  stored.applied = random.Between(first, stored.hard_state.commit);
  return stored;
}

// Describes the options that differ from the default.
std::string DescribeOptions(const raft::RaftOptions& options) {
  const raft::RaftOptions usual;
  std::string text;
  const auto add = [&text](const char* name, uint64_t value, uint64_t usual_value) {
    if (value != usual_value) text += Concat(", ", name, ' ', value);
  };
  add("election_ticks", options.election_ticks, usual.election_ticks);
  add("heartbeat_ticks", options.heartbeat_ticks, usual.heartbeat_ticks);
  const raft::FlowLimits& flow = options.flow;
  add("in_flight_messages_max", flow.in_flight_messages_max, usual.flow.in_flight_messages_max);
  add("in_flight_bytes_max", flow.in_flight_bytes_max, usual.flow.in_flight_bytes_max);
  add("message_bytes_max", flow.message_bytes_max, usual.flow.message_bytes_max);
  add("apply_bytes_max", options.apply_bytes_max, usual.apply_bytes_max);
  if (options.pre_vote) text += ", pre_vote";
  if (options.check_quorum) text += ", check_quorum";
  if (options.lease) text += ", lease";
  if (options.fast_back_off) text += ", fast_back_off";
  if (options.commit_rides_along) text += ", commit_rides_along";
  return text;
}

class Session final : public DrawnSession {
 public:
  Session(const LoneSetup& setup, Settings& settings, std::vector<std::string>& done)
      : setup_(setup),
        ids_(PickIds(settings)),
        options_(PickOptions(settings, ids_[0], Has(LoneStep::kVotes))),
        disk_(PickStored(settings, ids_)),
        is_slow_(settings.Pick(0, {.high = 1}) == 1),
        others_({ids_.begin() + 1, ids_.end()}),
        done_(done) {
    Note(Concat("member ", ids_[0], " of ", disk_.members.size(), " starts in term ",
                disk_.hard_state.term, " with ", disk_.entries.size(), " entries after entry ",
                disk_.last_included.index, ", commit ", disk_.hard_state.commit, ", applied ",
                disk_.applied.index, DescribeOptions(options_),
                is_slow_ ? "" : "; it processes each Ready at once"));
    Start();
  }

  Result Do(Random& random) override {
    scene_.EndStep();
    // The common steps often depose a leader.
    if (setup_.steps.empty() || random.OneIn(Has(LoneStep::kAnswers) ? 18 : 4)) {
      DoCommon(random);
    } else if (Has(LoneStep::kAnswers) && core().role() != raft::Role::kLeader && random.OneIn(2)) {
      DoChosen(random, DrawStepToLeadership(random));
    } else {
      DoChosen(random, setup_.steps[random.Uniform(setup_.steps.size())]);
    }
    for (uint64_t i = is_slow_ ? random.Uniform(5) : 0; i > 0 && HasWork(); --i) Work();
    if (Has(LoneStep::kTicks) && !check_ && !finding_) TryTimer();
    return finding_;
  }

  Result Finish() override {
    WorkAll();
    if (!finding_) CountWork("checked inputs", inputs_);
    return finding_;
  }

 private:
  const raft::RaftCore& core() const { return node_->core(); }

  bool Has(LoneStep step) const {
    return std::find(setup_.steps.begin(), setup_.steps.end(), step) != setup_.steps.end();
  }

  void Note(std::string text) {
    scene_.Step(text);
    done_.push_back(std::move(text));
  }

  void Fail(Result finding) {
    if (!finding_) finding_ = std::move(finding);
  }

  void Paint(Picture& picture) const {
    if (node_) picture.Add(core());
    picture.Add(disk_);
    if (ready_) picture.Add(*ready_);
  }

  void Start() {
    ready_.reset();
    node_ = std::make_unique<raft::RaftNode>(options_, disk_.Load(), clock_);
    if (setup_.new_check) {
      check_ = setup_.new_check();
      node_->AddFeature(check_->NewFeature());
    }
    node_->AddFeature(std::make_unique<LastFeature>(is_unhandled_));
    watch_.emplace(core(), check_ != nullptr);
    others_.OnRestart(core());
    After({});
  }

  void DoCommon(Random& random) {
    enum CommonAction { kRequestVote, kOddMessage, kCrash, kCompact };
    const CommonAction action = DrawWeighted<CommonAction>(
        random, {{kRequestVote, 4}, {kOddMessage, 3}, {kCrash, 1}, {kCompact, 2}});
    if (action == kRequestVote) return Give(others_.DrawRequestVote(random, core()));
    if (action == kOddMessage) return Give(others_.DrawOddMessage(random, core()));
    if (action == kCrash) {
      const bool writes = ready_ && random.OneIn(2);
      Note(writes ? "write, and crash before Advance; start again" : "crash; start again");
      if (writes) disk_.Write(*ready_);
      return Start();
    }
    const raft::Index index =
        random.Between(core().log().first_index() - 1, core().log().applied());
    Note(Concat("CompactTo(", index, ")", check_ ? "" : " on a copy, which replaces the member"));
    if (!check_) node_ = std::make_unique<raft::RaftNode>(*node_);
    node_->CompactTo(index);
    watch_->OnOtherInput(core(), "CompactTo()");
    After({});
  }

  LoneStep DrawStepToLeadership(Random& random) const {
    if (Has(LoneStep::kSwitch) && core().role() != raft::Role::kFollower && random.OneIn(2)) {
      return LoneStep::kSwitch;
    }
    const bool elects = core().role() == raft::Role::kFollower || random.OneIn(4);
    return elects ? LoneStep::kElect : LoneStep::kVotes;
  }

  void DoChosen(Random& random, LoneStep step) {
    switch (step) {
      case LoneStep::kAppend:
        return Give(others_.DrawAppendOrSnapshot(random, core()));
      case LoneStep::kHeartbeat:
        return Give(others_.DrawHeartbeat(random, core()));
      case LoneStep::kTicks:
        return Tick(random);
      case LoneStep::kElect:
        return Elect(random);
      case LoneStep::kVotes:
      case LoneStep::kAnswers:
        return Answer(random, step == LoneStep::kAnswers);
      case LoneStep::kPropose:
        return Propose(random);
      case LoneStep::kRound:
        return BeginRound(random);
      case LoneStep::kSwitch:
        return Switch(random);
      case LoneStep::kTransfer:
        return Transfer(random);
    }
  }

  void Give(const raft::Message& message) {
    if (finding_) return;
    Note(Describe(message));
    const bool is_known = raft::IsResponse(message) || raft::Is<raft::RequestVote>(message) ||
                          raft::Is<raft::PreVote>(message) ||
                          (check_ && check_->Handles(message)) || raft::IsFromLeader(message);
    const bool is_old = message.term != 0 && message.term < core().term();
    is_unhandled_ = false;
    watch_->Step(*node_, message);
    Fail(watch_->finding());
    if (is_unhandled_ != (!is_known && !is_old)) {
      Fail(Wrong(check_ ? promise::kFeatureHandles : promise::kUnhandled, Describe(message),
                 is_unhandled_ ? " must not" : " must",
                 " be left to the next feature: a handler returns true exactly for the "
                 "messages that it knows"));
    }
    After({.message = &message});
  }

  void Tick(Random& random) {
    const uint64_t timeout = options_.election_ticks;
    const uint64_t count =
        DrawShrunk(random, {1, 2 * timeout, options_.heartbeat_ticks + 1, {timeout}, 2});
    Tick(count);
  }

  // The next input would hide a wrong election timer. So a copy of the member gets only ticks, and
  // if it fails, the member gets them, too.
  void TryTimer() {
    if (core().role() == raft::Role::kLeader) return;
    raft::RaftNode node = *node_;
    StepWatch watch = *watch_;
    for (uint32_t i = 1; i < 2 * options_.election_ticks && node.core().term() == core().term();
         ++i) {
      watch.Tick(node);
      if (watch.finding()) return Tick(i);
    }
  }

  void Tick(uint64_t count) {
    Note(Counted(count, "tick"));
    for (uint64_t i = 0; i < count && !finding_; ++i) {
      clock_.Advance(kTick);
      watch_->Tick(*node_);
      After({.is_tick = true});
    }
  }

  void Elect(Random& random) {
    if (core().role() == raft::Role::kLeader) return;
    const bool by_leader = random.OneIn(3);
    Note(by_leader ? "StartElection(by_leader)" : "StartElection");
    watch_->StartElection(*node_, by_leader);
    After({});
    if (!Has(LoneStep::kVotes)) return;
    for (uint64_t i = random.Uniform(4); i > 0 && core().leader() == raft::kNone; --i) {
      WorkAll();
      Answer(random, false);
    }
  }

  void Answer(Random& random, bool to_leader) {
    auto answers = others_.DrawAnswers(random, core(), to_leader);
    EraseRemovedParts(random, answers);
    for (const raft::Message& one : answers) Give(one);
  }

  void Propose(Random& random) {
    const bool is_change = random.OneIn(check_ ? 2 : 8);
    const auto type = is_change ? raft::EntryType::kConfChange : raft::EntryType::kNormal;
    std::vector<raft::Payload> data(is_change ? 1 : DrawShrunk(random, {1, 300, 3, {}, 16}));
    size_t bytes = 0;
    for (raft::Payload& payload : data) {
      payload = DrawEntry(random, {}).data;
      bytes += payload.size();
    }
    const bool holds = check_ && random.OneIn(8);
    Note(Concat("Propose ", is_change ? "a change" : Counted(data.size(), "item"), " with ",
                Counted(bytes, "byte"), holds ? ", while elections are held" : ""));
    node_->HoldElections(holds);
    const absl::Status status = watch_->Propose(*node_, type, data);
    Check({.proposal = &status, .type = type, .are_elections_held = holds});
    node_->HoldElections(false);
    After({});
  }

  void BeginRound(Random& random) {
    const bool is_read = random.OneIn(2);
    Note(is_read ? "ReadIndex" : "BroadcastHeartbeat");
    if (is_read) {
      node_->ReadIndex(inputs_).IgnoreError();
    } else {
      node_->BroadcastHeartbeat();
    }
    watch_->OnOtherInput(core(), is_read ? "ReadIndex()" : "BroadcastHeartbeat()");
    After({});
  }

  void Switch(Random& random) {
    raft::Membership next = core().members();
    const bool is_own = random.OneIn(next.contains(ids_[0]) ? 8 : 2);
    const raft::PeerId peer = ids_[is_own ? 0 : random.Between(1, ids_.size() - 1)];
    const bool joins = next.insert(peer).second;
    if (!joins) next.erase(peer);
    if (next.empty()) return;
    Note(Concat("SwitchMembership: member ", peer, joins ? " joins" : " leaves"));
    watch_->SwitchMembership(*node_, next);
    disk_.members = next;
    After({.is_switch = true});
  }

  void Transfer(Random& random) {
    if (core().role() != raft::Role::kLeader && core().term() > 0 && random.OneIn(2)) {
      return Give({others_.DrawPeer(random, core()), ids_[0], core().term(), raft::TimeoutNow{}});
    }
    const raft::PeerId target = random.OneIn(6) ? ids_[0] : others_.DrawPeer(random, core());
    Give({target, ids_[0], random.OneIn(3) ? core().term() : 0, raft::TransferLeader{}});
  }

  void Check(FeatureCheck::Input input) {
    ++inputs_;
    Fail(watch_->finding());
    if (!check_ || finding_) return;
    input.is_ready_out = ready_.has_value();
    Fail(check_->OnInput(core(), input));
    if (!core().HasReady()) Fail(check_->OnMessages({}));
  }

  void After(const FeatureCheck::Input& input) {
    Check(input);
    if (!is_slow_) WorkAll();
  }

  bool HasWork() const { return !finding_ && (ready_ || core().HasReady()); }

  void WorkAll() {
    for (int i = 0; i < 2 * kLoneReadysMax && HasWork(); ++i) Work();
    if (HasWork())
      Fail(Stuck(promise::kReadysEnd, "without further input, the member has Readys without end"));
  }

  // Takes the next Ready, or finishes the one that is out.
  void Work() {
    if (is_slow_) Note(ready_ ? "write, and Advance" : "TakeReady");
    if (!ready_) {
      ready_ = node_->TakeReady();
      watch_->OnReady(core(), *ready_);
      Fail(watch_->finding());
      if (check_) Fail(check_->OnMessages(ready_->messages));
      return;
    }
    const raft::Ready ready = *std::exchange(ready_, std::nullopt);
    disk_.Write(ready);
    others_.Hear(ready.messages);
    node_->Advance(ready);
    watch_->OnAdvance(core(), false);
    if (ready.snapshot_wanted) {
      const raft::Index last = core().log().applied();
      const raft::Term term = core().log().TermAt(last).value_or(0);
      node_->ProvideSnapshot(AppliedState{.index = last}.ToSnapshot(term, core().members()));
      watch_->OnOtherInput(core(), "ProvideSnapshot()");
    }
    Check({});
  }

  const LoneSetup& setup_;
  const std::vector<raft::PeerId> ids_;
  const raft::RaftOptions options_;
  RaftDisk disk_;
  const bool is_slow_;  // Further inputs may come before a Ready is taken or finished.
  OtherMembers others_;
  std::vector<std::string>& done_;
  sim::SimClock clock_;
  std::unique_ptr<FeatureCheck> check_;
  std::unique_ptr<raft::RaftNode> node_;
  std::optional<StepWatch> watch_;
  std::optional<raft::Ready> ready_;
  bool is_unhandled_ = false;
  uint64_t inputs_ = 0;
  Result finding_;
  const Scene scene_{[this](Picture& picture) { Paint(picture); }};
};

}  // namespace lone_member

Result CheckLoneMember(uint64_t seed, const LoneSetup& setup) {
  const SessionFactory factory = [&setup](Settings& settings, std::vector<std::string>& done) {
    return std::make_unique<lone_member::Session>(setup, settings, done);
  };
  for (uint64_t i = 0; i < setup.programs; ++i) {
    Result finding = CheckDrawnSteps(seed * setup.programs + i, lone_member::kStepsMax, factory);
    if (finding) return finding;
  }
  return std::nullopt;
}

}  // namespace tinykv::grading
