// This file sends a LoneStore messages from all moments of a history, in any order. A LifeWatch
// checks what must never happen. If a message finds the store at rest, this file also checks what
// the message must bring about.
#include <algorithm>
#include <functional>
#include <iterator>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "common/base/strings.h"
#include "graders/cluster/region_watch.h"
#include "graders/stage3/life_story.h"
#include "graders/stage3/life_watch.h"
#include "graders/stage3/region_cases.h"
#include "graders/stage3/region_promises.h"
#include "graders/task/step_parts.h"
#include "graders/task/values.h"
#include "stage2-raftkv/raft/wire.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage3-multiraft/raftstore/region_extensions.h"

namespace tinykv::grading {
namespace region_life {

using raft_serverpb::RaftMessage;
using raftstore::Peer;

// A store may leave its work to a later tick, or wait until a message comes again.
constexpr int kTicksMax = 50;
constexpr int kTurnsMax = 1000;

enum class Action {
  // These actions send a message.
  kAppend,
  kHeartbeat,
  kRequestVote,
  kPreVote,
  kAnswer,
  kTombstone,
  kAskAboutPeer,
  // These do not.
  kSnapshot,
  kTicks,
  kRestart,
  kBreakDisk,
};

// Pace says how far the store gets with a message before the next step begins. With kSettles,
// it does all its work.
enum class Pace { kTurnGoesOn, kApplierWaits, kReportWaits, kApplierRunsFirst, kSettles };

Pace DrawPace(Random& random, int weight_of_settling) {
  using enum Pace;
  return DrawWeighted<Pace>(random, {{kTurnGoesOn, 1},
                                     {kApplierWaits, 2},
                                     {kReportWaits, 1},
                                     {kApplierRunsFirst, 1},
                                     {kSettles, weight_of_settling}});
}

// Returns the words that follow the description of a message.
const char* SuffixOf(Pace pace) {
  switch (pace) {
    case Pace::kTurnGoesOn:
      return "; the store's turn does not end yet";
    case Pace::kApplierWaits:
      return "; the applier waits";
    case Pace::kReportWaits:
      return "; the report of the applier waits";
    case Pace::kApplierRunsFirst:
      return "; the applier runs before the store's turn";
    case Pace::kSettles:
      break;
  }
  return "";
}

class Session {
 public:
  Session(ClusterHistory history, uint64_t seed, bool with_faults, std::vector<std::string>& done)
      : done_(done),
        with_faults_(with_faults),
        history_(std::move(history)),
        lone_(history_.store, seed),
        watch_(history_, lone_) {}
  // A closing store may call the policy, which uses the watch.
  ~Session() { lone_.FailPower(); }

  Result Run(const DrawnProgram& program) {
    Result found = Open(/*has_region=*/program.seed % 3 != 0);
    for (size_t i = 0; !found && !is_over_ && i < program.steps.size(); ++i) {
      Random random(program.steps[i]);
      found = Do(random);
    }
    if (!found && !is_over_ && with_faults_) found = Restart();
    return found || is_over_ ? found : Settle();
  }

  // Each step of the program decides how the next message of the story arrives.
  Result RunStory(const DrawnProgram& program) {
    Random story_random(program.seed);
    const std::vector<RaftMessage> story = DrawStory(story_random, history_);
    is_eager_ = story_random.OneIn(2);
    Result found = Open(/*has_region=*/true);
    for (size_t i = 0; !found && i < std::min(story.size(), program.steps.size()); ++i) {
      Random random(program.steps[i]);
      if (with_faults_ && random.OneIn(16)) BreakDisk(random);
      found = Send(story[i], DrawPace(random, /*weight_of_settling=*/2));
      if (found || !with_faults_ || !random.OneIn(story[i].is_tombstone() ? 2 : 4)) continue;
      if (!KeepsPart(random)) continue;
      found = Restart();
      if (!found) found = Settle();
    }
    return found ? found : Settle();
  }

  // Turns a finding into a remark if the run had a situation that earlier versions of the course
  // did not test.
  Result Excuse(Result found) const {
    const bool is_excused = found && found->verdict != Verdict::kNotStarted && is_rare_;
    return is_excused ? Remark(found->promise, found->sentence) : found;
  }

 private:
  // ---- steps ----

  Result Do(Random& random) {
    const auto& [id, region] = *std::next(
        history_.regions.begin(), random.OneIn(4) ? 0 : random.Uniform(history_.regions.size()));
    using enum Action;
    const Action action = DrawWeighted<Action>(random, {{kAppend, 7},
                                                        {kHeartbeat, 2},
                                                        {kRequestVote, 3},
                                                        {kPreVote, 1},
                                                        {kAnswer, 1},
                                                        {kTombstone, 4},
                                                        {kAskAboutPeer, 2},
                                                        {kSnapshot, 3},
                                                        {kTicks, 1},
                                                        {kRestart, with_faults_ ? 1 : 0},
                                                        {kBreakDisk, with_faults_ ? 3 : 0}});
    switch (action) {
      case kSnapshot:
        return InstallSnapshot(random, region);
      case kTicks:
        return TickSome(random);
      case kRestart:
        return Restart();
      case kBreakDisk:
        BreakDisk(random);
        return std::nullopt;
      default:
        const RaftMessage message = DrawMessage(random, action, region);
        return Send(message, DrawPace(random, /*weight_of_settling=*/6));
    }
  }

  Result TickSome(Random& random) {
    const uint64_t ticks = DrawShrunk(random, {.low = 1, .high = 250, .usual = 3, .rare = 8});
    done_.push_back(Counted(ticks, "tick"));
    Result found;
    for (uint64_t i = 0; !found && i < ticks; ++i) found = Tick();
    is_at_rest_ = false;
    return found;
  }

  // Draws the message that `action` names. If no peer could send it, the result is an answer, or a
  // heartbeat in place of an append.
  RaftMessage DrawMessage(Random& random, Action action, const RegionHistory& region) {
    using enum Action;
    const auto any_moment = [&] { return &region.moments[random.Uniform(region.moments.size())]; };
    const metapb::Region* known = &any_moment()->region;
    const Peer* peer = lone_.store().peer(known->id());
    metapb::Peer to = MemberOn(any_moment()->region, history_.store);
    if (peer != nullptr && (action == kAppend || !random.OneIn(4))) to = peer->self();
    raft::Term& term = terms_.try_emplace(known->id(), kHistoryTerm).first->second;
    term += random.Uniform(2);
    RaftMessage message = EnvelopeOf(*known, MemberOn(*known, history_.store + 1), to);
    const bool is_member = raftstore::FindPeer(*known, to.id()) != nullptr;
    if (action == kAskAboutPeer) {
      message.mutable_asking_peer()->set_id(history_.store);
      message.mutable_asking_peer()->set_store_id(history_.store + 4);
      *message.mutable_from_peer() = message.asking_peer();
      return message;
    }
    // No leader says that a member was removed. But only a newer sender would be believed.
    const bool is_harmless = is_at_rest_ && peer != nullptr && peer->self().id() == to.id() &&
                             known->region_epoch().conf_ver() <= ConfVerOf(*peer);
    if (action == kTombstone && to.id() != 0 && (!is_member || is_harmless)) {
      message.set_is_tombstone(true);
      return message;
    }
    // Leaders and candidates write only to members. Answers may be for any peer.
    for (int i = 0; i < 4 && action == kAppend && MemberOn(*known, history_.store).id() != to.id();
         ++i) {
      known = &any_moment()->region;
    }
    const metapb::Peer member = MemberOn(*known, history_.store);
    if (action == kAnswer || action == kTombstone || member.id() == 0) {
      const std::vector<raft::MessageBody> answers = {raft::Vote{}, raft::PreVoteResponse{},
                                                      raft::AppendAck{}, raft::AppendRefusal{},
                                                      raft::HeartbeatResponse{}};
      return With(message, term, answers[random.Uniform(answers.size())]);
    }
    const bool is_from_leader = action == kAppend || action == kHeartbeat;
    message =
        EnvelopeOf(*known, MemberOn(*known, history_.store + (is_from_leader ? 1 : 2)), member);
    message.set_start_key(known->start_key());
    message.set_end_key(known->end_key());
    const raft::EntryId last = {.index = 100, .term = kHistoryTerm};
    if (action == kPreVote) return With(message, term, raft::PreVote{.last = last});
    if (action == kRequestVote) {
      return With(message, term, raft::RequestVote{.last = last, .by_leader = true});
    }
    if (action == kHeartbeat || peer == nullptr) return With(message, term, raft::Heartbeat{});
    return With(message, term, DrawAppend(random, region, peer->core().log().committed()));
  }

  static raft::Append DrawAppend(Random& random, const RegionHistory& region, raft::Index after) {
    const size_t first = std::max(after, raft::kBootstrapEntry.index) - raft::kBootstrapEntry.index;
    const raft::Entry& previous = region.moments.at(first).entry;
    raft::Append append = {.previous = {.index = previous.index, .term = previous.term}};
    const size_t last = first + DrawShrunk(random, {.low = 1, .high = 10, .usual = 2});
    for (size_t i = first + 1; i <= last && i < region.moments.size(); ++i) {
      append.entries.push_back(region.moments[i].entry);
    }
    append.commit = previous.index + append.entries.size();
    return append;
  }

  Result Send(const RaftMessage& message, Pace pace) {
    const bool is_calm = std::exchange(is_at_rest_, false) && pace == Pace::kSettles;
    done_.push_back(Describe(message) + SuffixOf(pace));
    const Peer* peer = lone_.store().peer(message.region_id());
    const LifeWatch::Life& life = watch_.life(message.region_id());
    const bool ends = watch_.OnMessage(message);
    // In the first case, a split may create a region while its peer ends. In the second, the
    // disk has the votes of another peer than the one that begins.
    is_rare_ |= !is_calm && life.proven_at > 0 && life.invited != 0 && life.removed == 0 &&
                (peer == nullptr || !peer->HasRegion()) && IsAboutToSplitOff(message.region_id());
    is_rare_ |= IsForMember(message) && life.dormant != 0 && life.dormant != message.to_peer().id();
    if (is_calm) return CheckEffect(message, ends);
    lone_.Deliver(message);
    if (pace == Pace::kApplierRunsFirst) lone_.RunApplier();
    if (pace == Pace::kTurnGoesOn || pace == Pace::kApplierRunsFirst) return std::nullopt;
    if (pace == Pace::kSettles) return Settle();
    Result found = Work(/*with_applier=*/false);
    if (!found && pace == Pace::kReportWaits) lone_.RunApplier();
    return found;
  }

  // Writes what a snapshot would leave in the kv engine, and restarts the store.
  Result InstallSnapshot(Random& random, const RegionHistory& region) {
    const RegionMoment& moment = region.moments[random.Uniform(region.moments.size())];
    const uint64_t id = moment.region.id();
    const Peer* peer = lone_.store().peer(id);
    const bool waits = is_at_rest_ && !may_stop_ && peer != nullptr && !peer->HasRegion() &&
                       peer->core().term() >= kHistoryTerm &&
                       raftstore::FindPeer(moment.region, peer->self().id()) != nullptr;
    if (!waits || HasKeysOf(moment.region) || IsBeforeItsPeers(moment.region)) return std::nullopt;
    done_.push_back(Concat("region ", id, ": a snapshot up to entry ", moment.entry.index));
    watch_.life(id).snapshot = moment.entry.index;
    if (Result found = Install(moment)) return found;
    return Restart();
  }

  Result Install(const RegionMoment& moment) {
    lsm::WriteBatch batch;
    history_.Put(moment, batch);
    const absl::Status status = lone_.engines().kv.Write({.sync = true}, batch);
    return status.ok() ? Result() : FailedCall("the kv engine refuses a write", status);
  }

  void BreakDisk(Random& random) {
    const uint64_t change = Draw(random, {.low = 1, .high = 40, .usual = 6});
    const bool halts = !random.OneIn(3);
    if (!KeepsPart(random)) return;
    done_.push_back(Concat(halts ? "the power will fail" : "the disk will report an error",
                           " at change ", change, " of the disk from now"));
    if (lone_.disk().halted()) return;
    lone_.disk().SetFaults(halts ? sim::FaultPlan{.halt_at_change = change}
                                 : sim::FaultPlan{.failed_change = {{.at = change}}});
    may_stop_ = true;
  }

  // ---- the store ----

  Result Open(bool has_region) {
    if (auto status = lone_.OpenEngines(); !status.ok()) return FailedCall("Open() fails", status);
    if (has_region) {
      const RegionMoment& first = history_.regions.begin()->second.moments[0];
      done_.push_back(Concat("at first, the store has region ", first.region.id()));
      if (Result found = Install(first)) return found;
    }
    return Start();
  }

  Result Start() {
    raftstore::Extensions extensions = raftstore::RegionExtensions();
    extensions.policy = [this, judge = extensions.policy](const raftstore::Stranger& stranger) {
      map_size_ = stranger.map.size();
      if (!history_.regions.contains(stranger.region.id())) return raftstore::Reaction::kDrop;
      raftstore::Reaction reaction = judge(stranger);
      const metapb::Region& first = history_.regions.at(stranger.region.id()).moments[0].region;
      const bool is_first = stranger.message.to == MemberOn(first, history_.store).id();
      if (reaction == raftstore::Reaction::kKeep && is_first && std::exchange(is_eager_, false)) {
        done_.push_back("the policy lets this peer begin, as if the old region had come later");
        reaction = raftstore::Reaction::kBegin;
        is_rare_ = true;
      }
      if (reaction == raftstore::Reaction::kBegin && !is_first) has_later_peer_.insert(first.id());
      if (!policy_finding_) policy_finding_ = watch_.OnStranger(stranger, reaction);
      return reaction;
    };
    if (const absl::Status status = lone_.Start(std::move(extensions)); !status.ok()) {
      return FailedCall("the store does not start", status);
    }
    is_at_rest_ = may_stop_ = false;
    for (const auto& [id, peer] : lone_.store().peers())
      is_over_ |= IsBeforeItsPeers(peer->region());
    return watch_.CheckPeers();
  }

  Result Restart() {
    done_.push_back("the power fails, and the store starts again");
    lone_.FailPower();
    ++restarts_;
    CountWork("restarts of one store");
    watch_.OnRestart();
    if (auto status = lone_.OpenEngines(); !status.ok()) return FailedCall("Open() fails", status);
    return Start();
  }

  // Runs the store until it has nothing to do, and restarts it after a fault.
  Result Work(bool with_applier) {
    for (int turn = 0; turn < kTurnsMax; ++turn) {
      const bool has_run = lone_.RunStore() || (with_applier && lone_.RunApplier());
      const absl::Status status = lone_.store().status();
      if (lone_.disk().halted() || (may_stop_ && !status.ok())) return Restart();
      if (!status.ok()) return FailedCall("the store has stopped", status);
      if (policy_finding_ || !has_run) return policy_finding_;
      if (Result found = watch_.CheckPeers()) return found;
    }
    return Stuck(promise::kComesToRest, "the store is still busy after ", kTurnsMax,
                 " turns without a message");
  }

  Result Tick() {
    if (Result found = Work(/*with_applier=*/false)) return found;
    watch_.OnTick();
    lone_.Tick();
    return Work(/*with_applier=*/false);
  }

  // Runs the store until `check` finds nothing, or until a restart makes it void.
  Result Await(const std::function<Result()>& check, const RaftMessage* repeated = nullptr) {
    const uint64_t restarts = restarts_;
    for (int tick = 0;; ++tick) {
      Result found = Work(/*with_applier=*/true);
      if (found || restarts_ != restarts) return found;
      found = check();
      if (!found || tick == kTicksMax) return found;
      found = Tick();
      if (found) return found;
      if (repeated != nullptr && restarts_ == restarts) lone_.Deliver(*repeated);
    }
  }

  // Lets the store come to rest, and checks its engines and its map.
  Result Settle() {
    const uint64_t restarts = restarts_;
    Result found = Await([this] { return watch_.CheckAtRest(); });
    if (found || restarts_ != restarts) return found;
    metapb::Region unknown;  // A message for this region shows the map to the policy.
    unknown.set_id(history_.store);
    const RegionMoment& first = history_.regions.begin()->second.moments[0];
    const RaftMessage probe = With(EnvelopeOf(unknown, MemberOn(first.region, history_.store + 1),
                                              MemberOn(first.region, history_.store)),
                                   kHistoryTerm, raft::Heartbeat{});
    map_size_.reset();
    lone_.Deliver(probe);
    found = Await([this] { return CheckMap(); }, &probe);
    is_at_rest_ = restarts_ == restarts;
    return found;
  }

  // ---- checks ----

  Result CheckMap() {
    const size_t held = std::ranges::count_if(
        lone_.store().peers(), [](const auto& entry) { return entry.second->HasRegion(); });
    if (map_size_.value_or(held) == held) return std::nullopt;
    return Wrong(promise::kLeavesNothing, "the store has ", Counted(held, "region"),
                 ", but its map has ", *map_size_);
  }

  // Delivers a message to a store that is at rest. `ends` says whether it proves a removal.
  Result CheckEffect(const RaftMessage& message, bool ends) {
    const uint64_t region = message.region_id();
    const raft::PeerId to = message.to_peer().id();
    const LifeWatch::Life before = watch_.life(region);
    const std::string name = Concat("peer ", ends ? before.peer : to, " of region ", region);
    const bool is_live = IsForMember(message) && !watch_.IsProvenRemoved(to);
    const bool begins =
        is_live && before.peer == 0 && (before.dormant == 0 || before.dormant == to) &&
        message.region_epoch().conf_ver() >= before.proven_at && !HasKeysOf(message);
    const auto has_ended = [&]() -> Result {
      // The peer may have ended, or may now know as much as the sender.
      if (!watch_.OnMessage(message)) return std::nullopt;
      return Stuck(promise::kEndsAtProof, "the last message proves the removal of ", name,
                   ", but it does not end");
    };
    const auto has_arrived = [&]() -> Result {
      const Peer* peer = lone_.store().peer(region);
      if (peer == nullptr)
        return Stuck(promise::kPeerBegins,
                     "the last message must create " + name + ", but does not");
      const bool has_term = message.message().msg_type() != eraftpb::MsgRequestPreVote;
      if (!has_term || peer->core().term() >= message.message().term()) return std::nullopt;
      return Wrong(promise::kHandles, name, " has not got the last message: it is in term ",
                   peer->core().term());
    };
    lone_.sent().clear();
    lone_.Deliver(message);
    Result found;
    if (ends) {
      found = Await(has_ended, &message);
    } else if (begins || (is_live && before.peer == to)) {
      found = Await(has_arrived);
    } else if (message.has_asking_peer() && MustPassOn(message, before)) {
      found = Await([&] { return CheckPassedOn(message, before); });
    } else if (message.has_asking_peer() && before.peer == 0 && before.removed != 0 &&
               message.region_epoch().conf_ver() >= before.proven_at) {
      found = Work(/*with_applier=*/true);
      if (!found) found = CheckNotPassedOn(message);
    }
    return found ? found : Settle();
  }

  bool MustPassOn(const RaftMessage& question, const LifeWatch::Life& life) {
    if (const Peer* peer = lone_.store().peer(question.region_id())) {
      return peer->self().id() == question.to_peer().id() &&
             raftstore::FindPeer(peer->region(), peer->core().leader()) != nullptr;
    }
    return life.removed != 0 && question.to_peer().id() != raft::kNone &&
           question.region_epoch().conf_ver() <
               history_.regions.at(question.region_id()).removals.at(life.removed);
  }

  Result CheckPassedOn(const RaftMessage& question, const LifeWatch::Life& life) {
    for (const RaftMessage& sent : lone_.sent()) {
      // A store with a tombstone ignores a question that seems to know more than it does.
      const bool is_modest = life.peer != 0 || sent.region_epoch().conf_ver() <= life.proven_at;
      const uint64_t store = sent.to_peer().store_id() - history_.store;
      if (sent.region_id() == question.region_id() && store >= 1 && store <= 3 && is_modest &&
          sent.asking_peer().SerializeAsString() == question.asking_peer().SerializeAsString()) {
        return std::nullopt;
      }
    }
    return Stuck(promise::kQuestion, "the store has ",
                 life.peer != 0 ? "a follower" : "a newer tombstone",
                 ", but does not pass the last question on to a member, with the peer that "
                 "asks and an epoch that it knows");
  }

  Result CheckNotPassedOn(const RaftMessage& question) {
    for (const RaftMessage& sent : lone_.sent()) {
      if (sent.region_id() != question.region_id() || !sent.has_asking_peer()) continue;
      return Remark(
          promise::kQuestion,
          "the store passes the last question on, although its tombstone is not newer; so two "
          "stores could pass it to each other forever");
    }
    return std::nullopt;
  }

  // ---- what the test knows ----

  static uint64_t ConfVerOf(const Peer& peer) { return peer.region().region_epoch().conf_ver(); }

  // Returns whether a region of the store has some of the keys.
  bool HasKeysOf(const metapb::Region& region) {
    return std::ranges::any_of(lone_.store().peers(), [&](const auto& entry) {
      return entry.second->HasRegion() && raftstore::SharesKeys(entry.second->region(), region);
    });
  }
  bool HasKeysOf(const RaftMessage& message) {
    metapb::Region region;
    region.set_start_key(message.start_key());
    region.set_end_key(message.end_key());
    return HasKeysOf(region);
  }
  bool IsAboutToSplitOff(uint64_t region) {
    return HasKeysOf(history_.regions.at(region).moments[0].region);
  }

  // Returns whether `region` would split off a region that already has a later peer here than the
  // one in the command. The contract leaves open what such a peer knows about its membership.
  bool IsBeforeItsPeers(const metapb::Region& region) {
    return std::ranges::any_of(has_later_peer_, [&](uint64_t id) {
      const metapb::Region& first = history_.regions.at(id).moments[0].region;
      return region.peers_size() > 0 && watch_.life(id).removed == 0 &&
             raftstore::SharesKeys(region, first) &&
             region.region_epoch().version() < first.region_epoch().version();
    });
  }

  static std::string Describe(const RaftMessage& message) {
    const std::string what = message.is_tombstone() ? "a tombstone message"
                             : message.has_asking_peer()
                                 ? "the question whether a peer was removed"
                                 : ToString(raft::FromWire(message.message()));
    return Concat("region ", message.region_id(), ", conf_ver ", message.region_epoch().conf_ver(),
                  ", to peer ", message.to_peer().id(), ": ", what);
  }

  std::vector<std::string>& done_;
  const bool with_faults_;
  const ClusterHistory history_;
  LoneStore lone_;
  LifeWatch watch_;
  std::map<uint64_t, raft::Term> terms_;  // of the last message for each region
  std::set<uint64_t> has_later_peer_;
  std::optional<size_t> map_size_;  // at the last call of the policy
  Result policy_finding_;
  uint64_t restarts_ = 0;
  bool is_at_rest_ = false;
  bool may_stop_ = false;  // whether the disk has or had a fault since the start of the store
  bool is_eager_ = false;  // whether the policy lets a peer begin that should wait for a split
  bool is_rare_ = false;
  bool is_over_ = false;
};

}  // namespace region_life

Result CheckRegionLife(uint64_t seed, bool with_faults) {
  return CheckDrawn(seed, 80, [=](const DrawnProgram& program, std::vector<std::string>& done) {
    region_life::Session session(DrawHistory(program, done), program.seed, with_faults, done);
    return session.Excuse(Guarded([&] { return session.Run(program); }));
  });
}

Result CheckLifeStory(uint64_t seed, bool with_faults) {
  return CheckDrawn(seed, 60, [=](const DrawnProgram& program, std::vector<std::string>& done) {
    region_life::Session session(DrawStoryHistory(program, done), program.seed, with_faults, done);
    return session.Excuse(Guarded([&] { return session.RunStory(program); }));
  });
}

}  // namespace tinykv::grading
