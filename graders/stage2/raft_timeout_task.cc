// Task 2a-timeout checks when a member starts an election.
#include <algorithm>
#include <array>
#include <set>

#include "common/base/strings.h"
#include "graders/raft/lone_member.h"
#include "graders/raft/message_pattern.h"
#include "graders/raft/promises.h"
#include "graders/raft/scene.h"
#include "graders/stage2/tasks.h"
#include "graders/task/values.h"
#include "stage2-raftkv/raft/raft_core.h"

namespace tinykv::grading {
namespace raft_timeout {

using raft::RaftCore;
using raft::Role;

constexpr uint32_t kElectionTicks = 10;  // the default of RaftOptions
constexpr uint32_t kNever = 1000;
constexpr int kRounds = 500;

RaftCore Member(raft::PeerId id, uint64_t seed) {
  return RaftCore({.id = id, .random_seed = seed}, {.members = {1, 2, 3, 4, 5}});
}

void Give(RaftCore& core, const Scene& scene, const raft::Message& message) {
  scene.Step([&] { return Describe(message); }, {"send", &message});
  core.Step(message);
}

void StartElection(RaftCore& core, const Scene& scene) {
  scene.Step("StartElection", {"campaign 1"});
  core.StartElection();
}

// `number` counts the ticks since the last other input.
void Tick(RaftCore& core, const Scene* scene, uint32_t number) {
  if (scene != nullptr) scene->Step([number] { return Concat("tick ", number); }, {"tick 1"});
  core.Tick();
}

// Returns the number of ticks until `core` starts an election, or kNever if it takes too long.
// The ticks are steps of `scene`, unless that is null.
uint32_t TicksToElection(RaftCore& core, const Scene* scene) {
  const raft::Term before = core.term();
  for (uint32_t ticks = 1; ticks < kNever; ++ticks) {
    Tick(core, scene, ticks);
    if (core.term() > before) return ticks;
  }
  return kNever;
}

// Moment is an event after which a member must wait for a whole election timeout.
struct Moment {
  const char* name;
  void (*reach)(RaftCore& core, const Scene& scene);
};

void WaitNine(RaftCore& core, const Scene& scene) {
  for (uint32_t i = 1; i < kElectionTicks; ++i) Tick(core, &scene, i);
}

constexpr std::array kMoments = {
    Moment{"its start", [](RaftCore&, const Scene&) {}},
    Moment{"its own candidacy",
           [](RaftCore& core, const Scene& scene) {
             WaitNine(core, scene);
             StartElection(core, scene);
           }},
    Moment{"its vote for another member",
           [](RaftCore& core, const Scene& scene) {
             WaitNine(core, scene);
             Give(core, scene, {.from = 2, .to = 1, .term = 1, .body = raft::RequestVote{}});
           }},
    Moment{"a heartbeat of its leader",
           [](RaftCore& core, const Scene& scene) {
             Give(core, scene, {.from = 2, .to = 1, .term = 1, .body = raft::Heartbeat{}});
             WaitNine(core, scene);
             Give(core, scene, {.from = 2, .to = 1, .term = 1, .body = raft::Heartbeat{}});
           }},
    Moment{"an append of its leader",
           [](RaftCore& core, const Scene& scene) {
             Give(core, scene, {.from = 2, .to = 1, .term = 1, .body = raft::Append{}});
             WaitNine(core, scene);
             Give(core, scene, {.from = 2, .to = 1, .term = 1, .body = raft::Append{}});
           }},
};

// Checks that each timeout is between 10 and 19 ticks, and that all these values occur.
Result CheckMoment(const Moment& moment, uint64_t seed) {
  std::set<uint32_t> seen;
  for (int round = 0; round < kRounds; ++round) {
    RaftCore core = Member(1, seed * kRounds + static_cast<uint64_t>(round));
    const Scene scene([&](Picture& picture) {
      picture.Add(core);
      std::string facts;
      for (const uint32_t ticks : seen) facts += Concat(facts.empty() ? "timeouts: " : ", ", ticks);
      if (!seen.empty()) picture.AddRow({.name = "tries so far", .facts = facts});
    });
    scene.Step("one of five members starts", {"group"});
    moment.reach(core, scene);
    const uint32_t ticks = TicksToElection(core, &scene);
    if (ticks < kElectionTicks || ticks >= 2 * kElectionTicks) {
      return Wrong(ticks < kElectionTicks ? promise::kTimer : promise::kNewTimeout, "after ",
                   moment.name, ", a member starts an election ",
                   ticks == kNever ? std::string("never") : Concat("after ", ticks, " ticks"),
                   "; it must take at least ", kElectionTicks, " and less than ",
                   2 * kElectionTicks, " ticks");
    }
    seen.insert(ticks);
    CountWork("measured timeouts");
  }
  if (seen.size() == kElectionTicks) return std::nullopt;
  return Wrong(promise::kNewTimeout, "after ", moment.name, ", only ", seen.size(), " of the ",
               kElectionTicks, " possible timeouts occurred in ", kRounds,
               " tries: each timeout must be drawn anew");
}

// Checks that refusing a vote or a message of an older term does not restart the timer.
Result CheckRefusal(uint64_t seed) {
  for (int round = 0; round < kRounds; ++round) {
    RaftCore core = RaftCore(
        {.id = 1, .random_seed = seed * kRounds + static_cast<uint64_t>(round)},
        {.hard_state = {.term = 5}, .members = {1, 2, 3}, .entries = {{.term = 5, .index = 1}}});
    RaftCore undisturbed = core;
    const Scene scene([&](Picture& picture) { picture.Add(core); });
    scene.Step("one of three members starts", {"group"});
    WaitNine(core, scene);
    const raft::RequestVote request{.last = {.index = 9, .term = 4}};
    const raft::Term term = 4 + round % 3;  // older than the member's, the same, or newer
    Give(core, scene, {.from = 2, .to = 1, .term = term, .body = request});
    Give(core, scene, {.from = 2, .to = 1, .term = 4, .body = raft::Heartbeat{}});
    const uint32_t want = TicksToElection(undisturbed, nullptr);
    const uint32_t got = kElectionTicks - 1 + TicksToElection(core, &scene);
    // A new term may have another timeout, but the ticks so far count.
    if (got == want || (term > 5 && got < 2 * kElectionTicks)) continue;
    return Wrong(promise::kTimer, "a member that would start an election after ", want,
                 " ticks does so after ", got, " if, in term 5, it refuses a vote of term ", term,
                 " and a heartbeat of term 4 in the meantime: neither may restart the timer");
  }
  return std::nullopt;
}

// Checks that a leader sends heartbeats every `heartbeat_ticks`, and never starts an election.
Result CheckLeader(uint32_t heartbeat_ticks) {
  const uint32_t election_ticks = std::max(kElectionTicks, heartbeat_ticks + 1);
  RaftCore core({.id = 1, .election_ticks = election_ticks, .heartbeat_ticks = heartbeat_ticks},
                {.members = {1, 2, 3}});
  raft::Ready ready;
  const Scene scene([&](Picture& picture) {
    picture.Add(core);
    for (const raft::Message& message : ready.messages) picture.Add(message);
  });
  scene.Step("one of three members starts", {"group"});
  StartElection(core, scene);
  Give(core, scene,
       {.from = 2, .to = 1, .term = core.term(), .body = raft::Vote{.is_granted = true}});
  if (core.role() != Role::kLeader)
    return Wrong(promise::kVictory, "a candidate with two of three votes must become the leader");
  ready = core.TakeReady();
  core.Advance(ready);
  uint32_t last = 0;  // the tick of the last heartbeats; the first ones may come early
  for (uint32_t tick = 1; tick <= 5 * election_ticks; ++tick) {
    Tick(core, &scene, tick);
    ready = core.TakeReady();
    core.Advance(ready);
    const auto beats = std::count_if(ready.messages.begin(), ready.messages.end(),
                                     [](const auto& m) { return raft::Is<raft::Heartbeat>(m); });
    const bool is_due = tick == last + heartbeat_ticks || (last == 0 && beats > 0);
    if (core.role() != Role::kLeader) {
      return Wrong(promise::kRoles, "in tick ", tick, " of its term a leader steps down");
    }
    if (beats != (is_due ? 2 : 0)) {
      return Wrong(promise::kHeartbeats, "in tick ", tick, " of its term a leader of three sends ",
                   beats, " heartbeats; it must send one to each of the other two every ",
                   Counted(heartbeat_ticks, "tick"));
    }
    if (is_due) last = tick;
  }
  return std::nullopt;
}

Result Run(uint64_t seed) {
  for (const Moment& moment : kMoments) {
    if (Result finding = CheckMoment(moment, seed)) return finding;
  }
  if (Result finding = CheckRefusal(seed)) return finding;
  Random random(seed);
  for (int i = 0; i < 20; ++i) {
    const uint64_t heartbeat_ticks = Draw(random, {.low = 1, .high = 300, .usual = 4});
    if (Result finding = CheckLeader(static_cast<uint32_t>(heartbeat_ticks))) return finding;
  }
  using enum LoneStep;
  return CheckLoneMember(seed, {.steps = {kTicks, kTicks, kTicks, kTicks, kAppend, kHeartbeat,
                                          kElect, kVotes, kVotes, kPropose, kRound},
                                .programs = 200});
}

}  // namespace raft_timeout

Task RaftTimeout() { return {.id = "2a-timeout", .run = raft_timeout::Run}; }

}  // namespace tinykv::grading
