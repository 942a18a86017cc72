#include "database/health/facts.h"

#include <algorithm>
#include <chrono>
#include <vector>

namespace tinykv::control {
namespace {

using carepb::Wait;
using std::chrono::milliseconds;

// If work stalls wherever it is led, leaderships must not go round.
constexpr Duration kStallMemory = std::chrono::seconds(20);
// A leader needs less than this to open a stream to a follower that has started.
constexpr uint64_t kConnectMillisMax = 3000;

bool IsOfSnapshotActor(const Wait& wait) {
  return wait.step() == Wait::ACTOR && wait.actor() == kSnapshotActor;
}

// Returns whether this server is busy with something that work of this step has to wait for.
bool IsQueued(Wait::Step step, const Facts& facts) {
  const auto within = [&](Duration time, Duration at) { return facts.now - at < time; };
  if (step == Wait::APPLY) return within(kStallMax, facts.engine_worked_at);
  // A few bytes also arrive if large packets are lost, but a whole snapshot proves the way.
  if (step == Wait::SNAPSHOT) {
    return within(kStallMax, facts.snapshot_bytes_received_at) ||
           within(kTurnMax, facts.whole_snapshot_received_at);
  }
  // A replica takes no messages while too much waits for the applier, which has a wait of its own.
  return IsOfFollower(step) && within(kStallMax, facts.applier_waited_at);
}

// Returns what a wait means for the server that is to blame. Both its ends are awake for
// `awake_ms`.
Wait JudgeWait(Wait wait, uint64_t awake_ms, const Facts& facts, const carepb::Health& before) {
  const bool is_of_follower = IsOfFollower(wait.step());
  // The leader cannot tell a follower that is silent from one that lacks the replica so far.
  const auto replica = facts.replicas.find(wait.region());
  const bool lacks_replica = is_of_follower && replica == facts.replicas.end();
  if (is_of_follower && !lacks_replica)
    awake_ms = std::min<uint64_t>(awake_ms, (facts.now - replica->second) / milliseconds(1));
  wait.set_waited_ms(std::min(wait.waited_ms(), awake_ms));
  // A stall lasts while work of its kind is overdue, even if some regions advance, or the follower
  // needs a snapshot by now.
  for (const Wait& old : before.waits()) {
    const bool is_same = is_of_follower ? IsOfFollower(old.step()) : old.step() == wait.step();
    Wait continued = wait;
    if (wait.step() == Wait::SNAPSHOT) continued.set_step(old.step());
    continued.set_others_advance(old.others_advance());
    if (is_same && old.leader() == wait.leader() && StandsStill(old) && StandsStill(continued))
      return continued;
  }
  if (lacks_replica) wait.set_step(Wait::SNAPSHOT);
  // A stream that keeps breaking lets some messages through, but it is no queue.
  const bool has_broken = wait.has_stream_age_ms() && wait.step() != Wait::SNAPSHOT &&
                          wait.stream_age_ms() + kConnectMillisMax < wait.waited_ms();
  wait.set_others_advance((wait.others_advance() && !has_broken) || IsQueued(wait.step(), facts) ||
                          IsOfSnapshotActor(wait));
  return wait;
}

// Only a leader knows what a follower lacks. If the region commits without the follower, the
// follower is to blame. Otherwise the leader is, unless the follower has a problem that explains
// this.
std::vector<Wait> WaitsToBlameFor(const carepb::Health& own, const carepb::Health& other) {
  std::vector<Wait> waits;
  for (const Wait& wait : other.waits_for_followers()) {
    if (wait.follower() == own.server().id() && IsOfFollower(wait.step())) waits.push_back(wait);
  }
  const auto explains = [](const Symptom& one) { return RuleOf(one.cause).link != Link::kApart; };
  for (const Wait& wait : own.waits_for_followers()) {
    if (wait.follower() == other.server().id() && wait.step() == Wait::COMMIT &&
        std::ranges::none_of(SymptomsOf(other), explains)) {
      waits.push_back(wait);
    }
  }
  return waits;
}

void CompareWithOthers(carepb::Health& own, const HealthMap& others, bool has_long_led) {
  std::vector<uint64_t> syncs;
  for (const auto& [server, other] : others) {
    if (server.is_scheduler == own.server().is_scheduler()) {
      own.set_stores_heard_max(std::max(own.stores_heard_max(), other.stores_heard()));
      if (other.has_longest_sync_ms()) syncs.push_back(other.longest_sync_ms());
    } else if (!server.is_scheduler) {
      own.set_stores_heard(own.stores_heard() + 1);
      const bool lacks_answers = other.cannot_begin_to_lead() || !other.scheduler_error().empty();
      if (has_long_led && lacks_answers) own.set_stores_unanswered(own.stores_unanswered() + 1);
    }
  }
  // The own fastest sync is compared with the others' slowest ones. So no disk stands out while all
  // become slow, or fast again.
  std::ranges::sort(syncs);
  if (!syncs.empty()) own.set_usual_sync_ms(syncs[(syncs.size() - 1) / 2]);
}

}  // namespace

carepb::Health JudgeHealth(const Facts& facts, const HealthMap& others,
                           const carepb::Health& before) {
  carepb::Health own = facts.measured;
  // Nothing counts for longer than this server is awake.
  own.set_stall_ms(std::min(own.stall_ms(), own.awake_ms()));
  for (carepb::BrokenLink& link : *own.mutable_broken_links())
    link.set_broken_ms(std::min(link.broken_ms(), own.awake_ms()));
  for (Wait& wait : *own.mutable_waits()) wait = JudgeWait(wait, own.awake_ms(), facts, before);
  for (const auto& [server, other] : others) {
    if (server.is_scheduler != own.server().is_scheduler()) continue;
    for (const Wait& wait : WaitsToBlameFor(own, other))
      *own.add_waits() = JudgeWait(wait, std::min(own.awake_ms(), other.awake_ms()), facts, before);
  }
  // A sender builds its snapshots one after the other, for all followers. If that takes too long,
  // the wait of its own thread says so.
  const bool is_building = std::ranges::any_of(own.waits(), IsOfSnapshotActor);
  const bool is_sending = facts.now - facts.snapshot_bytes_sent_at < kTurnMax;
  for (Wait& wait : *own.mutable_waits_for_followers()) {
    if (wait.step() == Wait::SNAPSHOT && wait.error().empty() && (is_building || is_sending))
      wait.set_others_advance(true);
  }
  // The stores need some seconds to find a new leader.
  CompareWithOthers(own, others, own.leads() && facts.now - facts.followed_at > kStallMax);
  own.set_was_stalled(IsStalled(own) || facts.now - facts.stalled_at < kStallMemory);
  return own;
}

bool IsStalled(const carepb::Health& health) {
  return std::ranges::any_of(health.waits(), StandsStill) || FailsMostStores(health);
}

}  // namespace tinykv::control
