#include "graders/raft/raft_world.h"

#include <algorithm>
#include <utility>

#include "common/base/check.h"
#include "common/base/strings.h"
#include "graders/raft/offer_trace.h"
#include "graders/raft/promises.h"
#include "graders/raft/script_group.h"
#include "graders/task/trace_request.h"

namespace tinykv::grading {
namespace {

using raft::PeerId;
using raft::Role;
using std::chrono::milliseconds;

// Each step of the liveness phase must end within this time (about forty election timeouts).
constexpr Duration kLivenessLimit = std::chrono::seconds(60);
// A run with more events fails. The runs of the solution have at most a twentieth as many.
constexpr uint64_t kEventsMax = 2'000'000;
constexpr size_t kEventsShown = 40;

}  // namespace

RaftWorld::RaftWorld(const RaftPlan& plan, bool keep_trace, FeatureFactory features)
    : plan_(plan),
      world_({.seed = plan.seed, .keep_trace = keep_trace}),
      features_(std::move(features)),
      faults_(world_, plan.members) {
  world_.network().SetDescriber(
      [](std::string_view bytes) { return raft::ToString(DecodeFromWire(bytes)); });
  faults_.SetLeader([this] { return LatestLeader(); });
  faults_.SetPowerLoss([this](PeerId id) { disks_.at(id).LosePower(); });
  AddMembers();
}

RaftWorld::~RaftWorld() {
  for (const auto& [id, process] : processes_) {
    if (world_.IsUp(id)) world_.Crash(id, sim::CrashKind::kProcess);
  }
}

void RaftWorld::AddMembers() {
  raft::Membership members;
  for (PeerId id = 1; id <= plan_.members; ++id) members.insert(id);
  raft::StoredState stored = raft::Bootstrapped(members);
  stored.applied = stored.hard_state.commit = stored.last_included.index += plan_.index_origin;
  stored.hard_state.term = stored.last_included.term += plan_.term_origin;
  for (const PeerId id : members) {
    const auto drift = static_cast<int64_t>(plan_.drift_percent) * 10'000;
    const auto drawn = drift == 0 ? 0 : world_.random().Uniform(2 * static_cast<uint64_t>(drift));
    const auto rate = static_cast<int32_t>(static_cast<int64_t>(drawn) - drift);
    const RaftDisk& disk = disks_.emplace(id, RaftDisk(stored)).first->second;
    group_.push_back({.id = id, .disk = &disk});
    processes_[id] = nullptr;
    RaftObserver& observer = *this;
    world_.AddNode({.clock_rate_ppm = rate}, [this, &observer](sim::Machine& machine) {
      const PeerId own = machine.id();
      return std::make_unique<RaftProcess>(machine, SetupOf(own), disks_.at(own), observer);
    });
  }
}

RaftProcess::Setup RaftWorld::SetupOf(PeerId id) {
  raft::RaftOptions options{.id = id, .random_seed = plan_.seed * 31 + id};
  options.election_ticks = static_cast<uint32_t>(plan_.election_ticks);
  options.heartbeat_ticks = static_cast<uint32_t>(plan_.heartbeat_ticks);
  options.pre_vote = plan_.pre_vote;
  options.check_quorum = plan_.check_quorum;
  if (plan_.lease && plan_.check_quorum) options.lease = {.tick_interval = kRaftTick};
  options.fast_back_off = plan_.fast_back_off;
  options.commit_rides_along = plan_.commit_rides_along;
  options.flow = plan_.flow;
  options.apply_bytes_max = plan_.apply_bytes_max;
  options.uncommitted_bytes_max = plan_.uncommitted_bytes_max;
  options.waiting_reads_max = plan_.waiting_reads_max;
  options.snapshot_ticks_max = plan_.snapshot_ticks_max;
  FeatureFactory features;
  if (features_) {
    features = [this] {
      auto all = features_();
      all.insert(all.begin(), transfers_.NewFeature());
      return all;
    };
  }
  return {.options = options,
          .ready_delay_max = milliseconds(plan_.ready_ms_max),
          .write_delay_max = milliseconds(plan_.write_ms_max),
          .compact_every = plan_.compact_every,
          .features = std::move(features)};
}

// ---- observations ----

void RaftWorld::OnStart(RaftProcess& process) {
  const PeerId id = process.id();
  processes_[id] = &process;
  group_[id - 1].member = &process.member();
  Note(id, invariants_.OnStart(group_, id));
  NoteView(id);
}

void RaftWorld::OnEvent(RaftProcess& process) {
  const PeerId id = process.id();
  const raft::RaftCore& core = process.member().core();
  world_.trace().Hash(core.term() * 8 + static_cast<uint64_t>(core.role()));
  world_.trace().Hash(core.log().committed() << 32 | core.log().last_index());
  Note(id, invariants_.OnEvent(group_, id));
  NoteBrokenStep(process);
  Role& noted = noted_roles_[id];
  if (noted != core.role()) {
    noted = core.role();
    world_.trace().AddNote(world_.clock().Now(), id,
                           Concat("is ", raft::ToString(core.role()), " in term ", core.term()));
  }
  NoteView(id);
}

void RaftWorld::OnReady(RaftProcess& process) {
  const PeerId id = process.id();
  const raft::Ready& ready = process.member().ready();
  Note(id, RaftInvariants::OnReady(id, ready, disks_.at(id)));
  transfers_.OnReady(id);
  NoteBrokenStep(process);
  for (const uint64_t request : ready.refused_reads) OnReadRefused(id, request);
}

void RaftWorld::OnSend(const raft::Message& message, const RaftDisk& disk) {
  Note(message.from, invariants_.OnSend(message, disk));
  Note(message.from, transfers_.OnSend(message, group_));
  const auto* vote = std::get_if<raft::Vote>(&message.body);
  if (raft::Is<raft::RequestVote>(message) || (vote != nullptr && vote->is_granted)) {
    faults_.SentPromise(message.from, WorldFault::Kind::kAfterVote);
  } else if (raft::Is<raft::AppendAck>(message)) {
    faults_.SentPromise(message.from, WorldFault::Kind::kAfterAck);
  }
}

void RaftWorld::OnProposal(const raft::RaftCore& core, size_t uncommitted, size_t bytes,
                           bool is_accepted) {
  const auto limits = RaftInvariants::OnProposal(core, uncommitted, bytes, is_accepted);
  Note(core.id(), transfers_.OnProposal(core, is_accepted, limits));
}

void RaftWorld::OnReads(PeerId id, const std::vector<raft::ReadState>& reads) {
  for (const raft::ReadState& read : reads) Note(id, invariants_.OnReadAnswered(id, read));
}

void RaftWorld::OnReadRefused(PeerId id, uint64_t request) {
  Note(id, invariants_.OnReadRefused(id, request));
}

void RaftWorld::OnEnd(PeerId id) {
  processes_[id] = nullptr;
  group_[id - 1].member = nullptr;
  transfers_.OnEnd(id);
  noted_roles_.erase(id);
  if (world_.trace().keeps()) world_.trace().SetView(id, {.up = false});
}

void RaftWorld::Note(PeerId id, RaftInvariants::Result result) {
  if (violation_ || !result) return;
  violation_ = std::move(result);
  world_.trace().Add(
      {.time = world_.clock().Now(), .kind = sim::TraceEvent::Kind::kViolation, .node = id},
      [&] { return Concat(violation_->invariant, ": ", violation_->sentence); });
}

void RaftWorld::NoteBrokenStep(const RaftProcess& process) {
  if (const Result& step = process.broken_step()) {
    Note(process.id(), RaftViolation{"StepsFollowTheContract", step->sentence, step->promise});
  }
}

void RaftWorld::NoteView(PeerId id) {
  if (!world_.trace().keeps()) return;
  const RaftMember& member = processes_.at(id)->member();
  world_.trace().SetView(id, ViewOf(member.core(), member.applied().index));
}

void RaftWorld::RepairAll() {
  is_repaired_ = true;
  faults_.RepairAll();
  for (const auto& [id, process] : processes_) process->MakeFast();
}

// ---- clients ----

RaftProcess* RaftWorld::SomeLeader() {
  std::vector<RaftProcess*> leaders;
  for (const auto& [id, process] : processes_) {
    if (process != nullptr && process->member().core().role() == Role::kLeader) {
      leaders.push_back(process);
    }
  }
  if (leaders.empty()) return nullptr;
  return leaders[world_.random().Uniform(leaders.size())];
}

PeerId RaftWorld::LatestLeader() const {
  PeerId leader = raft::kNone;
  raft::Term term = 0;
  for (const auto& [id, process] : processes_) {
    if (process == nullptr) continue;
    const raft::RaftCore& core = process->member().core();
    if (core.role() != Role::kLeader || core.term() < term) continue;
    leader = id;
    term = core.term();
  }
  return leader;
}

void RaftWorld::Propose(RaftProcess& leader) {
  const uint64_t first = proposals_ + 1;
  std::vector<std::string> batch(1 + world_.random().Uniform(plan_.batch_max));
  for (std::string& data : batch) {
    data = Concat('p', ++proposals_);
    if (plan_.entry_bytes_max > 0) {
      data.resize(std::max(data.size(), world_.random().Uniform(plan_.entry_bytes_max)), '.');
    }
  }
  world_.trace().AddNote(
      world_.clock().Now(), leader.id(),
      Concat("is asked to append p", first, batch.size() == 1 ? "" : Concat(" to p", proposals_)));
  leader.Propose(std::move(batch));
}

void RaftWorld::ScheduleProposals() {
  if (plan_.propose_every_ms == 0) return;
  // Large batches come less often, so that the logs do not grow faster.
  world_.After(milliseconds(plan_.propose_every_ms * plan_.batch_max), [this] {
    if (is_repaired_) return;
    if (RaftProcess* leader = SomeLeader()) Propose(*leader);
    ScheduleProposals();
  });
}

void RaftWorld::ScheduleReads() {
  if (plan_.read_every_ms == 0) return;
  world_.After(milliseconds(plan_.read_every_ms), [this] {
    if (is_repaired_) return;
    for (const auto& [id, process] : processes_) {
      if (process == nullptr) continue;
      invariants_.OnReadAsked(id, ++reads_);
      process->Read(reads_);
    }
    ScheduleReads();
  });
}

void RaftWorld::ScheduleChanges() {
  if (plan_.change_every_ms == 0) return;
  world_.After(is_repaired_ ? kRaftTick : milliseconds(plan_.change_every_ms), [this] {
    if (RaftProcess* leader = SomeLeader()) ChangeMember(*leader);
    ScheduleChanges();
  });
}

void RaftWorld::ChangeMember(RaftProcess& leader) {
  if (!is_repaired_) {
    // Two arguments of a call would be drawn in an order that depends on the processor.
    const bool adds = world_.random().OneIn(2);
    return leader.ChangeMember(1 + world_.random().Uniform(plan_.members), adds);
  }
  const raft::Membership& members = leader.member().core().members();
  for (const auto& [id, process] : processes_) {
    if (!members.contains(id)) return leader.ChangeMember(id, true);
  }
}

void RaftWorld::ScheduleTransfers() {
  if (plan_.transfer_every_ms == 0) return;
  world_.After(milliseconds(plan_.transfer_every_ms), [this] {
    if (is_repaired_) return;
    const PeerId asked = 1 + world_.random().Uniform(plan_.members);
    const PeerId target = 1 + world_.random().Uniform(plan_.members);
    if (RaftProcess* process = processes_.at(asked)) {
      world_.trace().AddNote(world_.clock().Now(), asked,
                             Concat("is asked to make member ", target, " the leader"));
      process->Transfer(target);
    }
    ScheduleTransfers();
  });
}

// ---- the run ----

Result RaftWorld::Run() {
  world_.network().SetLinks(LinksOf(plan_));
  for (const auto& [id, disk] : disks_) world_.Start(id);
  faults_.Schedule(plan_.faults, plan_.faulty_ms);
  ScheduleProposals();
  ScheduleReads();
  ScheduleChanges();
  ScheduleTransfers();
  world_.RunUntil([this] { return IsOver(); }, milliseconds(plan_.faulty_ms));
  if (IsOver()) return OverFinding();
  RepairAll();
  return CheckLiveness();
}

Result RaftWorld::CheckLiveness() {
  const auto is_over = [this](bool done) { return done || IsOver(); };
  const bool has_leader = world_.RunUntil(
      [&] { return is_over(SomeLeader() != nullptr && IsQuiet() && !transfers_.IsUnderWay()); },
      kLivenessLimit);
  if (IsOver()) return OverFinding();
  if (!has_leader) return Stuck(promise::kLiveness, DescribeState());
  // The group must commit one more entry.
  Propose(*SomeLeader());
  const raft::Index before = invariants_.committed();
  const bool is_done = world_.RunUntil(
      [&] { return is_over(invariants_.committed() > before && IsQuiet()); }, kLivenessLimit);
  if (IsOver()) return OverFinding();
  if (!is_done) return Stuck(promise::kLiveness, DescribeState());
  world_.RunUntil([&] { return is_over(!invariants_.CheckReadsEnd()); }, kLivenessLimit);
  if (IsOver()) return OverFinding();
  if (const auto waiting = invariants_.CheckReadsEnd())
    return Stuck(waiting->promise, waiting->sentence);
  CountWork("committed entries",
            invariants_.committed() - raft::kBootstrapEntry.index - plan_.index_origin);
  return std::nullopt;
}

bool RaftWorld::IsQuiet() const {
  size_t leaders = 0;
  for (const RaftMemberView& view : group_) {
    if (view.member == nullptr) return false;
    const raft::RaftCore& core = view.member->core();
    leaders += core.role() == Role::kLeader ? 1 : 0;
    if (core.members().size() != plan_.members) return false;
    const raft::Index last = core.log().last_index();
    if (view.member->applied().index != last || core.leader() == raft::kNone) return false;
    const raft::RaftCore& first = group_[0].member->core();
    if (core.term() != first.term() || last != first.log().last_index()) return false;
  }
  return leaders == 1;
}

std::string RaftWorld::DescribeState() const {
  std::string text =
      "60 s after all faults were repaired, the group still has no leader that all members know, "
      "or not all members have applied all entries:";
  for (const RaftMemberView& view : group_) {
    const raft::RaftCore& core = view.member->core();
    text += Concat(" member ", view.id, " is ", raft::ToString(core.role()), " in term ",
                   core.term(), ", last entry ", core.log().last_index(), ", committed ",
                   core.log().committed(), ", applied ", view.member->applied().index, ";");
  }
  text.back() = '.';
  return text;
}

bool RaftWorld::IsOver() const { return violation_ || world_.events() > kEventsMax; }

Result RaftWorld::OverFinding() {
  if (!violation_) {
    const bool has_messages = world_.network().total().sent > kEventsMax / 20;
    return Stuck(has_messages ? promise::kMessagesEnd : promise::kReadysEnd,
                 "the run does not end: it had ", kEventsMax, " events in ",
                 std::chrono::duration_cast<milliseconds>(world_.clock().Now()).count(),
                 has_messages ? " ms; perhaps every answer is answered with a message"
                              : " ms; perhaps Advance() does not end a Ready");
  }
  return FindingOf(*violation_);
}

Result RunRaftPlan(const RaftPlan& plan, bool run_twice, const FeatureFactory& features) {
  RaftWorld fast(plan, false, features);
  Result finding = Guarded([&] { return fast.Run(); });
  if (finding && (finding->verdict == Verdict::kNotStarted || IsShrinking())) return finding;
  if (!finding && !TraceWanted() && !run_twice) return std::nullopt;
  const auto slow = std::make_shared<RaftWorld>(plan, true, features);
  Result again = Guarded([&] { return slow->Run(); });
  OfferTraceOf(std::shared_ptr<const sim::Trace>(slow, &slow->trace()));
  if (finding.has_value() != again.has_value() || fast.trace().hash() != slow->trace().hash()) {
    return Wrong(
        promise::kDeterminism,
        "two runs of the same plan differ: the code depends on something that is not an input of "
        "the core, such as an address, a clock, or uninitialised memory");
  }
  if (again) again->events = slow->trace().LastEvents(kEventsShown);
  return again;
}

}  // namespace tinykv::grading
