#include "database/health/waits.h"

#include <algorithm>
#include <limits>

#include "common/transport/grpc_transport.h"
#include "stage2-raftkv/raftstore/peer.h"
#include "stage2-raftkv/raftstore/region.h"

namespace tinykv::control {
namespace {

using carepb::Wait;

constexpr uint64_t kEmptyTasksMax = 100;
// An older look at the replicas says only that the actor stands still.
constexpr Duration kLookAgeMax = std::chrono::seconds(3);

uint64_t WholeMillis(Duration time) { return time / std::chrono::milliseconds(1); }

void AddBacklogsOfFollowers(const raftstore::Peer& leader, std::vector<Backlog>& found) {
  const raft::RaftCore& core = leader.core();
  const raft::RaftLog& log = core.log();
  const raft::HeartbeatRounds& rounds = core.heartbeat_rounds();
  const uint64_t confirmed = rounds.Confirmed(core.members(), core.id());
  for (const metapb::Peer& member : leader.region().peers()) {
    const auto add = [&](Wait::Step step, uint64_t done, uint64_t due) {
      if (done < due) found.push_back({step, member.store_id(), leader.region_id(), done, due});
    };
    // Raft does not know the learners. Each of them waits until it votes, which counts as progress,
    // because no voter has this index.
    constexpr uint64_t kLearns = std::numeric_limits<uint64_t>::max() - 1;
    if (member.is_learner()) add(Wait::SNAPSHOT, kLearns, kLearns + 1);
    const auto known = core.progress().find(member.id());
    if (known == core.progress().end() || member.id() == core.id()) continue;
    const raft::Progress& progress = known->second;
    // The state changes only when the snapshot is built.
    if (progress.state() == raft::Progress::State::kSnapshot ||
        progress.next() <= log.last_included().index) {
      add(Wait::SNAPSHOT, progress.match(), log.committed());
      continue;
    }
    // A leader that has committed nothing itself may be the one that gets no acknowledgements.
    if (core.has_committed_in_term()) add(Wait::RECEIVE, progress.match(), log.committed());
    // No work waits for this answer yet. But reads will, as soon as the majority needs it.
    const uint64_t answered = rounds.AnsweredBy(member.id());
    if (!leader.IsAsleep()) add(Wait::ANSWER, answered, confirmed);
    if (const uint64_t done = std::max(progress.match(), log.committed());
        done < log.last_index()) {
      add(Wait::COMMIT, done, log.last_index());
    } else if (leader.waiting_reads() > 0) {
      add(Wait::COMMIT, std::max(answered, confirmed), rounds.last());
    }
  }
}

}  // namespace

std::vector<Wait> ReplicaWaits::Look(const std::vector<Backlog>& backlogs, Duration now) {
  auto before = std::exchange(seen_, {});
  const Duration last_look = std::exchange(looked_at_, now);
  std::map<Group, Wait> waits;
  for (const Backlog& one : backlogs) {
    // A snapshot replaces entries, so it is the same work.
    const Group work = {one.step == Wait::SNAPSHOT ? Wait::RECEIVE : one.step, one.follower};
    Seen& seen = seen_[{work, one.region}] = {one, now};
    const auto old = before.find({work, one.region});
    if (old == before.end()) continue;
    const Backlog& earlier = old->second.backlog;
    if (earlier.done != one.done) {
      if (one.done < earlier.due) caught_up_at_[{one.step, one.follower}] = now;
      continue;
    }
    seen.since = old->second.since;
    // While a follower installs its snapshot, the leader already offers it entries.
    if (earlier.step == Wait::SNAPSHOT) seen.backlog.step = earlier.step;
    before.erase(old);
    Wait& wait = waits[{seen.backlog.step, one.follower}];
    wait.set_regions(wait.regions() + 1);
    if (WholeMillis(now - seen.since) < wait.waited_ms()) continue;
    wait.set_waited_ms(WholeMillis(now - seen.since));
    wait.set_region(one.region);
  }
  // The remaining replicas have advanced. If they had to wait before, there is a queue that moves.
  for (const auto& [key, old] : before) {
    if (old.since < last_look) caught_up_at_[{old.backlog.step, old.backlog.follower}] = now;
  }
  std::erase_if(caught_up_at_, [now](const auto& one) { return now - one.second > kStallMax; });
  std::vector<Wait> result;
  for (auto& [group, wait] : waits) {
    wait.set_step(group.first);
    wait.set_follower(group.second);
    // The heartbeats of one region do not wait for those of another.
    wait.set_others_advance(group.first != Wait::ANSWER && caught_up_at_.contains(group));
    result.push_back(std::move(wait));
  }
  return result;
}

void StoreWaits::LookAt(const raftstore::Store& store, Duration now, Shared& shared) {
  Look look = {.at = now};
  for (const StoreId other : store.watch().stores())
    look.silent_ticks[other] = store.watch().TicksSince(other);
  std::vector<Backlog> backlogs;
  for (const auto& [region, peer] : store.peers()) {
    const raft::RaftLog& log = peer->core().log();
    const raft::Index applied = peer->applied().index;
    if (applied < log.committed())
      backlogs.push_back({Wait::APPLY, 0, region, applied, log.committed()});
    if (peer->HasRegion()) look.regions.push_back(region);
    if (applied < log.last_included().index) look.installs_snapshot = true;
    if (peer->core().role() == raft::Role::kLeader) AddBacklogsOfFollowers(*peer, backlogs);
    const metapb::Peer* const self = raftstore::FindPeer(peer->region(), peer->self().id());
    if (self != nullptr && self->is_learner()) look.entries_of_learners += log.last_index();
  }
  look.waits = shared.replicas.Look(backlogs, now);
  if (!look.installs_snapshot) shared.had_no_snapshot_at = now;
  // The applier works in order, so a snapshot explains no wait that was there before it.
  for (const Wait& wait : look.waits) {
    const bool is_older = wait.waited_ms() > WholeMillis(now - shared.had_no_snapshot_at);
    if (wait.step() == Wait::APPLY && is_older) look.installs_snapshot = false;
  }
  MutexLock lock(shared.mutex);
  shared.last = std::move(look);
  shared.is_asked = false;
}

uint64_t StoreWaits::SilentTicksOf(StoreId store) const {
  Shared& shared = *shared_;
  MutexLock lock(shared.mutex);
  if (clock_.Now() - shared.last.at > kLookAgeMax) return 0;
  const auto found = shared.last.silent_ticks.find(store);
  return found == shared.last.silent_ticks.end() ? 0 : found->second;
}

void StoreWaits::AddTo(Facts& facts) {
  if (!shared_->is_asked.exchange(true)) {
    store_.Inspect([shared = shared_, &store = store_, &clock = clock_](const raftstore::Peers&) {
      LookAt(store, clock.Now(), *shared);
    });
  }
  Look look;
  {
    MutexLock lock(shared_->mutex);
    look = shared_->last;
  }
  if (facts.now - look.at > kLookAgeMax) return;
  for (Wait wait : look.waits) {
    if (wait.step() == Wait::APPLY) {
      facts.applier_waited_at = facts.now;
      *facts.measured.add_waits() = std::move(wait);
      continue;
    }
    wait.set_leader(store_.id());
    wait.set_error(SafeText(transport_.LastError(wait.follower())));
    wait.set_stream_age_ms(WholeMillis(transport_.StreamAge(wait.follower())));
    *facts.measured.add_waits_for_followers() = std::move(wait);
  }
  auto known = std::exchange(facts.replicas, {});
  for (const uint64_t region : look.regions)
    facts.replicas[region] = known.try_emplace(region, look.at).first->second;
  if (look.installs_snapshot) facts.engine_worked_at = facts.now;
  const auto note = [&](uint64_t count, uint64_t& earlier, Duration& changed_at) {
    if (std::exchange(earlier, count) != count) changed_at = facts.now;
  };
  using Counters = TransportCounters;
  const Counters& counters = transport_.counters();
  note(counters.transfer_bytes[Counters::kOut]->value(), bytes_sent_, facts.snapshot_bytes_sent_at);
  note(counters.transfer_bytes[Counters::kIn]->value() + look.entries_of_learners, bytes_received_,
       facts.snapshot_bytes_received_at);
  note(counters.transfers[Counters::kIn][Counters::kDone]->value(), snapshots_received_,
       facts.whole_snapshot_received_at);
}

std::shared_ptr<void> ActorWaits::Add(std::string name, Executor& actor) {
  MutexLock lock(mutex_);
  const auto added = actors_.insert(actors_.end(), {std::move(name), &actor});
  return {&*added, [this, added](void*) {
            MutexLock relock(mutex_);
            actors_.erase(added);
          }};
}

std::vector<Wait> ActorWaits::Look(Duration now) {
  std::vector<Wait> waits;
  MutexLock lock(mutex_);
  for (Actor& actor : actors_) {
    const uint64_t taken = *actor.taken;
    if (std::exchange(actor.taken_before, taken) != taken || taken == actor.given) {
      actor.since = now;
    } else {
      Wait& wait = waits.emplace_back();
      wait.set_step(Wait::ACTOR);
      wait.set_actor(actor.name);
      wait.set_waited_ms(WholeMillis(now - actor.since));
    }
    if (actor.given - taken == kEmptyTasksMax) continue;
    ++actor.given;
    actor.executor->Post([counter = actor.taken] { ++*counter; });
  }
  return waits;
}

}  // namespace tinykv::control
