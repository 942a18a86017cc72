// This file checks the promises of RegionLife that need a leader, a special disk, or very many
// messages.
#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "common/base/strings.h"
#include "graders/cluster/region_watch.h"
#include "graders/stage3/lone_store.h"
#include "graders/stage3/region_cases.h"
#include "graders/stage3/region_promises.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage3-multiraft/raftstore/region_extensions.h"

namespace tinykv::grading {
namespace life_scenes {

using raftstore::Reaction;

// A store may leave its work to a later tick.
constexpr int kWaitTicks = 50;

void Work(LoneStore& lone) {
  for (int turn = 0; turn < 1000 && (lone.RunStore() || lone.RunApplier()); ++turn) {
  }
}

void Tick(LoneStore& lone) {
  Work(lone);
  lone.Tick();
  Work(lone);
}

Result StartWith(LoneStore& lone, const ClusterHistory& history, const RegionMoment& moment) {
  lsm::WriteBatch batch;
  history.Put(moment, batch);
  TKV_CHECK(lone.OpenEngines().ok() && lone.engines().kv.Write({.sync = true}, batch).ok());
  const absl::Status status = lone.Start(raftstore::RegionExtensions());
  return status.ok() ? Result() : FailedCall("the store does not start", status);
}

// The store gets the splits of a history as a follower, and commits them at once as the leader.
Result RunCampaign(const DrawnProgram& program, std::vector<std::string>& done) {
  const ClusterHistory history = DrawHistory(program, done);
  const std::vector<RegionMoment>& moments = history.regions.begin()->second.moments;
  const metapb::Region& region = moments[0].region;
  raft::Append append = {.previous = raft::kBootstrapEntry, .commit = raft::kBootstrapEntry.index};
  for (size_t i = 1; i < moments.size() && moments[i].split_off != 0; ++i) {
    append.entries.push_back(moments[i].entry);
  }
  if (append.entries.empty()) return std::nullopt;
  LoneStore lone(history.store, program.seed);
  if (Result found = StartWith(lone, history, moments[0])) return found;
  const auto send = [&](raft::Term term, raft::MessageBody body) {
    const metapb::Peer from = MemberOn(region, history.store + 1);
    lone.Deliver(With(EnvelopeOf(region, from, MemberOn(region, history.store)), term, body));
    Work(lone);
  };
  const raft::Index last = append.entries.back().index;
  done.push_back(
      Concat("the store leads region ", region.id(), ", and applies the entries to ", last));
  send(kHistoryTerm, append);
  send(kHistoryTerm, raft::TimeoutNow{});
  send(kHistoryTerm + 1, raft::Vote{.is_granted = true});
  send(kHistoryTerm + 1, raft::AppendAck{.match = last + 1});
  for (uint32_t tick = 1; tick < raftstore::StoreOptions().raft.election_ticks; ++tick) {
    Tick(lone);
  }
  for (size_t i = 1; i <= append.entries.size(); ++i) {
    const raftstore::Peer* peer = lone.store().peer(moments[i].split_off);
    if (peer != nullptr && peer->core().role() != raft::Role::kFollower) continue;
    return Stuck(promise::kSplitBegins, "the store has led the split that creates region ",
                 moments[i].split_off, ", but no peer of it campaigns before an election timeout");
  }
  CountWork("splits of a leader", append.entries.size());
  return std::nullopt;
}

// The store starts as if the power had failed just after a split that gave it no peer. Later, it
// becomes a member of the new region.
Result RunWithoutPeer(const DrawnProgram& program, std::vector<std::string>& done) {
  using enum HistoryEvent::Kind;
  const ClusterHistory history = DrawHistory(program, done, {{0, kChangeHere}, {0, kChangeHere}});
  const std::vector<RegionMoment>& moments = history.regions.begin()->second.moments;
  RegionMoment left = {.region = moments[1].region, .entry = moments[0].entry};
  if (program.seed % 2 == 0) left.region.mutable_peers()->RemoveLast();
  done = {Concat("store ", history.store, " starts with the data of ", ToString(left.region))};
  LoneStore lone(history.store, program.seed);
  if (Result found = StartWith(lone, history, left)) return found;
  for (int tick = 0; tick < kWaitTicks; ++tick) Tick(lone);
  if (Result found = CheckKvEngine(lone.engines().kv, history, {})) return found;

  const metapb::Region& later = moments[2].region;
  done.push_back("a heartbeat arrives from the leader of " + ToString(later));
  const metapb::Peer from = MemberOn(later, history.store + 1);
  lone.Deliver(With(EnvelopeOf(later, from, MemberOn(later, history.store)), kHistoryTerm,
                    raft::Heartbeat{}));
  for (int tick = 0; tick < kWaitTicks; ++tick) Tick(lone);
  if (lone.store().peer(later.id()) != nullptr) return std::nullopt;
  return Stuck(promise::kPeerBegins, "the last message must create a peer, but does not");
}

raftstore::Incoming StrangerFor(uint64_t region) {
  raftstore::Incoming incoming = {
      .region = region, .message = {.from = 2, .to = 1, .term = 6, .body = raft::Heartbeat{}}};
  incoming.to.set_id(1);
  incoming.to.set_store_id(1);
  incoming.known.set_id(region);
  incoming.known.mutable_region_epoch()->set_conf_ver(1);
  return incoming;
}

// Sends many messages that the policy keeps, to `regions` regions in turn. Then lets a peer begin.
Result Flood(uint64_t regions) {
  constexpr int64_t kMessages = 100'000;
  constexpr int kTicksMax = 1000;
  LoneStore lone(1, 1);
  TKV_CHECK(lone.OpenEngines().ok());
  sim::SimClock clock;
  sim::SimExecutor executor(clock);
  const raftstore::AdminHandlers handlers;
  raftstore::Applier applier(lone.engines().kv, handlers, executor, {});
  raftstore::RegionMap map;
  const raftstore::Peers peers;
  Reaction reaction = Reaction::kKeep;
  const raftstore::PeerPolicy policy = [&reaction](const raftstore::Stranger&) { return reaction; };
  bool has_begun = false;
  const auto start_empty = [&has_begun](const metapb::Region&, const metapb::Peer&) {
    has_begun = true;
    return Unavailable("the disk is broken");
  };
  raftstore::RegionLife life({.engines = lone.engines(),
                              .transport = lone,
                              .applier = applier,
                              .map = map,
                              .peers = peers,
                              .policy = policy,
                              .start = nullptr,
                              .start_empty = start_empty,
                              .stop = nullptr,
                              .deliver = [](raftstore::Incoming) {}});
  const auto counter = std::make_shared<int>();  // Each message shares it with a null pointer.
  for (int64_t sent = 1; sent <= kMessages; ++sent) {
    raftstore::Incoming incoming = StrangerFor(3 + sent % regions);
    incoming.files = std::shared_ptr<const raftstore::SnapshotFiles>(counter, nullptr);
    life.Intercept(incoming, nullptr);
    if (sent % 100 != 0) continue;
    life.Tick();
    life.EndTurn().IgnoreError();
  }
  if (counter.use_count() > kMessages * 9 / 10) {
    return Wrong(promise::kBoundedMemory, "RegionLife gets ", kMessages, " messages for ",
                 Counted(regions, "peer"), " that never begin, and still has ",
                 counter.use_count() - 1, " of them, but their memory must be bounded");
  }
  reaction = Reaction::kBegin;
  for (int tick = 0; tick < kTicksMax; ++tick) {
    raftstore::Incoming incoming = StrangerFor(2);
    life.Intercept(incoming, nullptr);
    life.Tick();
    const absl::Status status = life.EndTurn();
    if (!has_begun) continue;
    return status.ok() ? Wrong(promise::kErrorStops, "EndTurn() hides an error of start_empty()")
                       : Result();
  }
  return Stuck(promise::kPeerBegins,
               "after many messages for peers that never begin, no other peer begins within ",
               kTicksMax, " ticks, although the policy allows it");
}

}  // namespace life_scenes

Result CheckCampaignAfterSplit(uint64_t seed) {
  return CheckDrawn(seed, 0, life_scenes::RunCampaign);
}

Result CheckRegionWithoutPeer(uint64_t seed) {
  return CheckDrawn(seed, 0, life_scenes::RunWithoutPeer);
}

Result CheckFloodOfStrangers() {
  if (Result found = Guarded([] { return life_scenes::Flood(1); })) return found;
  return Guarded([] { return life_scenes::Flood(100'000); });
}

}  // namespace tinykv::grading
