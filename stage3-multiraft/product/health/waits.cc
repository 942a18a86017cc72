#include "stage3-multiraft/product/health/waits.h"

#include <algorithm>
#include <limits>

#include "common/transport/grpc_transport.h"
#include "stage2-raftkv/raftstore/peer.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage3-multiraft/product/health/symptoms.h"

namespace tinykv::care {
namespace {

constexpr uint64_t kEmptyTasksMax = 100;
// An older look at the replicas says only that the actor stands still.
constexpr Duration kLookAgeMax = std::chrono::seconds(3);

uint64_t WholeMillis(Duration time) { return time / std::chrono::milliseconds(1); }

class AnswerListener final : public raft::Feature {
 public:
  explicit AnswerListener(std::shared_ptr<Answers> answers) : answers_(std::move(answers)) {}

  ~AnswerListener() override { answers_->last_leaders.erase(self_); }

  void AfterStep(raft::RaftCore& core, const raft::Message& message) override {
    if (raft::Is<raft::HeartbeatResponse>(message) && core.progress().contains(message.from))
      answers_->recent.insert(message.from);
    if (!raft::Is<raft::Heartbeat>(message)) return;
    self_ = core.id();
    answers_->last_leaders[self_] = message.from;
  }
  std::unique_ptr<Feature> Clone() const override { return MakeAnswerListener(answers_); }

 private:
  const std::shared_ptr<Answers> answers_;
  raft::PeerId self_ = raft::kNone;
};

// Returns whether a follower that answers no heartbeat is the odd one out.
bool MajorityAnswers(const raftstore::Peer& leader, const Answers& answers) {
  const raft::Membership& members = leader.core().members();
  size_t count = 0;
  for (const raft::PeerId id : members)
    count += id == leader.self().id() || answers.recent.contains(id);
  return !leader.IsAsleep() && count >= raft::MajorityOf(members);
}

void AddBacklogsOfFollowers(const raftstore::Peer& leader, const Answers& answers,
                            std::vector<Backlog>& found) {
  const raft::RaftLog& log = leader.core().log();
  // Raft does not know the learners. Each of them waits until it votes, which counts as progress,
  // because no voter has this index.
  constexpr raft::Index kLearns = std::numeric_limits<raft::Index>::max();
  for (const metapb::Peer& member : leader.region().peers()) {
    if (member.is_learner())
      found.push_back(
          {carepb::Wait::SNAPSHOT, member.store_id(), leader.region_id(), kLearns, kLearns});
  }
  for (const auto& [id, progress] : leader.core().progress()) {
    const metapb::Peer* const follower = raftstore::FindPeer(leader.region(), id);
    if (follower == nullptr || id == leader.self().id()) continue;
    // The state changes only when the snapshot is built.
    const bool has_snapshot = progress.state() == raft::Progress::State::kSnapshot ||
                              progress.next() <= log.last_included().index;
    const auto add = [&](carepb::Wait::Step step, raft::Index done, raft::Index due) {
      if (done < due)
        found.push_back({step, follower->store_id(), leader.region_id(), done, due, has_snapshot});
    };
    // A follower that has never answered may have no replica yet, unless it has led before.
    const auto last_leader = answers.last_leaders.find(leader.self().id());
    const bool has_led = last_leader != answers.last_leaders.end() && last_leader->second == id;
    const bool needs_snapshot =
        has_snapshot || (progress.match() == 0 && !leader.core().HearsFrom(id) && !has_led);
    add(needs_snapshot ? carepb::Wait::SNAPSHOT : carepb::Wait::RECEIVE, progress.match(),
        log.committed());
    if (needs_snapshot) continue;
    // No work waits for this follower yet. But reads will, as soon as the majority needs it.
    if (!answers.recent.contains(id) && MajorityAnswers(leader, answers))
      add(carepb::Wait::ANSWER, 0, 1);
    if (progress.match() < log.last_index() && log.committed() < log.last_index()) {
      add(carepb::Wait::COMMIT, std::max(progress.match(), log.committed()), log.last_index());
    } else if (leader.waiting_reads() > 0 && !MajorityAnswers(leader, answers)) {
      add(carepb::Wait::COMMIT, 0, 1);  // Reads need answers to heartbeats.
    }
  }
}

// Returns a number that changes when a learner of this store gets entries.
uint64_t EntriesOfLearners(const raftstore::Peers& peers) {
  uint64_t entries = 0;
  for (const auto& [region, peer] : peers) {
    const metapb::Peer* const self = raftstore::FindPeer(peer->region(), peer->self().id());
    if (self != nullptr && self->is_learner()) entries += peer->core().log().last_index();
  }
  return entries;
}

}  // namespace

std::unique_ptr<raft::Feature> MakeAnswerListener(std::shared_ptr<Answers> answers) {
  return std::make_unique<AnswerListener>(std::move(answers));
}

std::vector<Backlog> BacklogsOf(const raftstore::Peers& peers, const Answers& answers) {
  std::vector<Backlog> found;
  for (const auto& [region, peer] : peers) {
    const raft::RaftLog& log = peer->core().log();
    if (const raft::Index applied = peer->applied().index; applied < log.committed()) {
      const bool installs = applied < log.last_included().index;
      found.push_back({carepb::Wait::APPLY, 0, region, applied, log.committed(), installs});
    }
    if (peer->core().role() == raft::Role::kLeader) AddBacklogsOfFollowers(*peer, answers, found);
  }
  return found;
}

std::vector<carepb::Wait> ReplicaWaits::Look(const std::vector<Backlog>& backlogs, Duration now) {
  auto before = std::exchange(seen_, {});
  const Duration last_look = std::exchange(looked_at_, now);
  std::map<Group, carepb::Wait> waits;
  for (Backlog one : backlogs) {
    // If entries wait for the follower, too, then their wait tells the truth. They come first.
    if (one.step == carepb::Wait::ANSWER) {
      const auto entries = seen_.find({{carepb::Wait::RECEIVE, one.follower}, one.region});
      if (entries != seen_.end() && entries->second.since < now) continue;
    }
    const Group work = {WorkOf(one.step), one.follower};
    const auto old = before.find({work, one.region});
    // The applier installs a snapshot in one task, for which all regions wait.
    if (one.step == carepb::Wait::APPLY && one.has_snapshot) caught_up_at_[work] = now;
    // While a follower installs its snapshot, the leader already offers it entries.
    if (work.first == carepb::Wait::RECEIVE && old != before.end() &&
        old->second.backlog.has_snapshot && old->second.backlog.done == one.done) {
      one.step = carepb::Wait::SNAPSHOT;
      one.has_snapshot = true;
    }
    const Group group = {one.step, one.follower};
    Seen& seen = seen_[{work, one.region}] = {one, now};
    if (old == before.end()) continue;
    if (old->second.backlog.done != one.done) {
      if (one.done < old->second.backlog.due) caught_up_at_[group] = now;
      continue;
    }
    seen.since = old->second.since;
    before.erase(old);
    carepb::Wait& wait = waits[group];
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
  std::vector<carepb::Wait> result;
  for (auto& [group, wait] : waits) {
    wait.set_step(group.first);
    wait.set_follower(group.second);
    // The heartbeats of one region do not wait for those of another.
    wait.set_others_advance(group.first != carepb::Wait::ANSWER && caught_up_at_.contains(group));
    result.push_back(std::move(wait));
  }
  return result;
}

void Turns::Explain(carepb::Health& own, const Activity& activity, Duration now) {
  const Activity before = std::exchange(last_, activity);
  const auto extend = [now](Duration& until, bool happens, Duration time) {
    if (happens) until = std::max(until, now + time);
  };
  extend(apply_until_, activity.is_engine_busy, kStallMax);
  // A replica takes no messages while too much waits for the applier, which has a wait of its own.
  for (const carepb::Wait& wait : own.waits())
    extend(follow_until_, wait.step() == carepb::Wait::APPLY, kStallMax);
  // A few bytes also arrive if large packets are lost, but a whole snapshot proves the way.
  extend(receive_snapshot_until_, activity.received != before.received, kStallMax);
  extend(receive_snapshot_until_, activity.whole_snapshots != before.whole_snapshots, kTurnMax);
  // Between two transfers, the sender builds the next snapshot.
  extend(send_snapshot_until_, activity.sent != before.sent, kTurnMax);

  for (carepb::Wait& wait : *own.mutable_waits()) {
    Duration until = IsOfFollower(wait) ? follow_until_ : Duration(0);
    if (wait.step() == carepb::Wait::APPLY) until = apply_until_;
    if (wait.step() == carepb::Wait::SNAPSHOT) until = receive_snapshot_until_;
    if (now < until) wait.set_others_advance(true);
  }
  for (carepb::Wait& wait : *own.mutable_waits_for_followers()) {
    if (wait.step() == carepb::Wait::SNAPSHOT && wait.error().empty() && now < send_snapshot_until_)
      wait.set_others_advance(true);
  }
}

void StoreWaits::AddTo(carepb::Health& own) {
  std::vector<carepb::Wait> waits;
  {
    MutexLock lock(shared_->mutex);
    if (clock_.Now() - shared_->looked_at <= kLookAgeMax) waits = shared_->waits;
  }
  for (carepb::Wait& wait : waits) {
    wait.set_waited_ms(std::min(wait.waited_ms(), own.awake_ms()));
    if (wait.step() == carepb::Wait::APPLY) {
      *own.add_waits() = std::move(wait);
      continue;
    }
    wait.set_leader(store_.id());
    wait.set_error(SafeText(transport_.LastError(wait.follower())));
    *own.add_waits_for_followers() = std::move(wait);
  }
  if (shared_->is_asked.exchange(true)) return;
  store_.Inspect(
      [shared = shared_, answers = answers_, &clock = clock_](const raftstore::Peers& peers) {
        const std::vector<Backlog> backlogs = BacklogsOf(peers, *answers);
        answers->recent.clear();
        shared->learned = EntriesOfLearners(peers);
        MutexLock lock(shared->mutex);
        shared->looked_at = clock.Now();
        shared->waits = shared->replicas.Look(backlogs, shared->looked_at);
        shared->is_asked = false;
      });
}

void StoreWaits::Explain(carepb::Health& own, bool is_engine_busy) {
  const TransportCounters& counters = transport_.counters();
  const Activity activity = {
      .is_engine_busy = is_engine_busy,
      .sent = counters.transfer_bytes[TransportCounters::kOut]->value(),
      .received = counters.transfer_bytes[TransportCounters::kIn]->value() + shared_->learned,
      .whole_snapshots =
          counters.transfers[TransportCounters::kIn][TransportCounters::kDone]->value()};
  turns_.Explain(own, activity, clock_.Now());
}

std::shared_ptr<void> ActorWaits::Add(std::string name, Executor& actor) {
  MutexLock lock(mutex_);
  const auto added = actors_.insert(actors_.end(), {std::move(name), &actor});
  return {&*added, [this, added](void*) {
            MutexLock relock(mutex_);
            actors_.erase(added);
          }};
}

std::vector<carepb::Wait> ActorWaits::Look(Duration now) {
  std::vector<carepb::Wait> waits;
  MutexLock lock(mutex_);
  for (Actor& actor : actors_) {
    const uint64_t taken = *actor.taken;
    if (std::exchange(actor.taken_before, taken) != taken || taken == actor.given) {
      actor.since = now;
    } else {
      carepb::Wait& wait = waits.emplace_back();
      wait.set_step(carepb::Wait::ACTOR);
      wait.set_actor(actor.name);
      wait.set_waited_ms(WholeMillis(now - actor.since));
    }
    if (actor.given - taken == kEmptyTasksMax) continue;
    ++actor.given;
    actor.executor->Post([counter = actor.taken] { ++*counter; });
  }
  return waits;
}

}  // namespace tinykv::care
