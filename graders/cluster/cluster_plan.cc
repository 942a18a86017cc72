#include "graders/cluster/cluster_plan.h"

#include <algorithm>
#include <ostream>
#include <string>

#include "common/base/random.h"
#include "common/base/strings.h"
#include "graders/task/fields.h"
#include "graders/task/property.h"
#include "graders/task/values.h"
#include "lsm/db.h"
#include "stage2-raftkv/raft/options.h"

namespace tinykv::grading {
namespace {

namespace gen = rc::gen;

constexpr uint32_t kFaultyMsMax = 10'000;
// By this time, the store that AnyFaults() cuts off is back, and needs a snapshot.
constexpr uint32_t kSnapshotMs = 5000;

rc::Gen<bool> Sometimes(int percent) {
  return gen::map(InRange<int>(0, 100), [percent](int drawn) { return drawn >= 100 - percent; });
}

rc::Gen<bool> Usually(int percent) {
  return gen::map(Sometimes(100 - percent), [](bool drawn) { return !drawn; });
}

// Draws faults. If logs are compacted, one store is cut off for so long that it needs a snapshot.
rc::Gen<std::vector<WorldFault>> AnyFaults(const ClusterPlanKind& kind) {
  auto drawn = AnyWorldFaults(kind.faults, kFaultyMsMax);
  if (!kind.compaction) return drawn;
  return gen::map(gen::pair(InRange<uint64_t>(1, 4), drawn), [](auto pair) {
    auto& [peer, faults] = pair;
    faults.insert(
        faults.begin(),
        {.kind = WorldFault::Kind::kIsolate, .peer = peer, .at_ms = 1500, .for_ms = 2500});
    return std::move(faults);
  });
}

// Draws the loss of one store's disk. Often, a second store is also cut off, or cannot reach the
// third one. Then it may lack entries that the first store has acknowledged and lost.
rc::Gen<std::vector<WorldFault>> AnyLoss() {
  using Kind = WorldFault::Kind;
  const auto drawn =
      gen::tuple(InRange<uint64_t>(1, 4), InRange<uint32_t>(500, 5000), InRange<uint32_t>(1, 1500),
                 InRange<uint32_t>(1, 1500), InRange<int>(0, 4));
  return gen::map(drawn, [](const auto& values) {
    const auto& [peer, at_ms, before_ms, for_ms, others] = values;
    const uint64_t left = peer % 3 + 1;
    const uint64_t right = left % 3 + 1;
    std::vector<WorldFault> faults = {
        {.kind = Kind::kWipe, .peer = peer, .at_ms = at_ms + before_ms, .for_ms = for_ms}};
    enum Trouble { kNoTrouble, kOneIsIsolated, kLinkIsCut };
    const Trouble trouble =
        DecodeWeighted<Trouble>(others, {{kNoTrouble, 1}, {kOneIsIsolated, 1}, {kLinkIsCut, 2}});
    if (trouble == kOneIsIsolated) {
      faults.push_back(
          {.kind = Kind::kIsolate, .peer = left, .at_ms = at_ms, .for_ms = before_ms + for_ms / 2});
    } else if (trouble == kLinkIsCut) {
      const uint32_t long_ms = before_ms + for_ms + 2500;
      for (const auto& [from, to] : {std::pair(left, right), std::pair(right, left)}) {
        faults.push_back(
            {.kind = Kind::kCutLink, .peer = from, .other = to, .at_ms = at_ms, .for_ms = long_ms});
      }
    }
    return faults;
  });
}

// Replaces about half of the values of `plan`, each only with one from its own range. So a
// situation that is off stays off, a slow disk stays slow, and a small limit stays small.
void DrawSizesAgain(Random& random, ClusterPlan& plan) {
  const auto vary = [&random]<typename Number>(Number& value, const Values& values) {
    const uint64_t drawn = Draw(random, values);
    if (random.OneIn(2) && values.low <= value && value <= values.high) {
      value = static_cast<Number>(drawn);
    }
  };
  const uint64_t drift_max = raft::LeaseOptions().clock_drift_percent;
  // These limits are those of ClusterWorld and StoreEngineOptions().
  constexpr uint64_t kTickMs = 100;
  constexpr uint64_t kSmallBlockBytes = 256;
  constexpr uint64_t kSmallMemtableBytes = 4 << 10;
  vary(plan.stores, {.low = 1, .high = 2});
  vary(plan.stores, {.low = 4, .high = 5});
  vary(plan.drift_percent, {.low = 1, .high = drift_max, .usual = drift_max});
  vary(plan.sync_ms, {.low = 0, .high = 2});
  vary(plan.sync_ms,
       {.low = 4, .high = kTickMs + 10, .usual = 36, .limits = {kTickMs}, .rare = 12});
  vary(plan.write_us, {.low = 1000, .high = 20'000, .usual = 20'000});
  vary(plan.keys, {.low = 4, .high = 40, .usual = 40});
  vary(plan.pause_ms, {.low = 20, .high = 40, .usual = 40});
  vary(plan.pause_ms, {.low = kTickMs, .high = 260, .usual = 260});
  vary(plan.loss_percent, {.low = 1, .high = 10, .usual = 10});
  vary(plan.stray_percent, {.low = 1, .high = 100, .usual = 50});
  vary(plan.value_bytes, {.low = 100, .high = 600, .usual = 400, .limits = {kSmallBlockBytes}});
  vary(plan.log_entries_max, {.low = 3, .high = 7});
  vary(plan.log_entries_max, {.low = 8, .high = 22, .usual = 22});

  Situations& rare = plan.situations;
  vary(rare.hold_at_snapshot_ms, {.low = 2000, .high = 4500, .usual = 4500});
  vary(rare.key_bytes, {.low = 3,
                        .high = kSmallMemtableBytes + 1,
                        .usual = 300,
                        .limits = {kSmallBlockBytes, kSmallMemtableBytes},
                        .rare = 2});
  vary(rare.large_percent, {.low = 1, .high = 10, .usual = 10});
  vary(rare.read_ms, {.low = 1, .high = 400, .usual = 300, .limits = {kTickMs}});
  SmallLimits& limits = rare.limits;
  for (uint32_t* count :
       {&limits.messages_in_flight, &limits.waiting_commands, &limits.waiting_reads}) {
    vary(*count, {.low = 1, .high = 5, .usual = 3});
  }
  for (uint32_t* bytes : {&limits.message_bytes, &limits.apply_bytes, &limits.backlog_bytes,
                          &limits.uncommitted_bytes}) {
    vary(*bytes, {.low = 2, .high = 1000, .usual = 1000});
  }
  vary(limits.chunk_bytes, {.low = 100, .high = 1000, .usual = 1000});
  vary(limits.chunks_per_second, {.low = 5, .high = 20, .usual = 20});
}

std::string Describe(WrongRequest request) {
  switch (request) {
    case WrongRequest::kPeer:
      return "a read or a write for another peer";
    case WrongRequest::kVersion:
      return "a read or a write for another version of the region";
    case WrongRequest::kTerm:
      return "a read or a write with an old term";
    case WrongRequest::kKey:
      return Concat("a write whose key is too long (", lsm::kKeyBytesMax + 1, " bytes)");
    case WrongRequest::kCommand:
      return "an unknown admin command";
  }
  return "?";
}

void DescribeOtherRequests(std::ostream& out, const ClusterPlan& plan) {
  out << "every " << kAdminCommandMs
      << " ms, a random store gets an admin command that increases conf_ver\n";
  if (plan.wrong_requests.empty()) return;
  out << "the stores also get invalid requests, which they must refuse:\n";
  for (const WrongRequest request : plan.wrong_requests) out << "  " << Describe(request) << '\n';
}

void DescribeReads(std::ostream& out, const ClusterPlan& plan) {
  if (plan.probe_ms > 0) {
    out << "every store is asked all the time, with pauses of up to " << plan.probe_ms << " ms\n";
  }
  if (plan.handler_wait_ms > 0) {
    out << "handlers of requests are sometimes held up for up to " << plan.handler_wait_ms
        << " ms\n";
  }
  for (size_t i = 0; i < plan.leader_faults.size(); ++i) {
    out << "leader " << i + 1 << ' ' << plan.leader_faults[i] << '\n';
  }
}

}  // namespace

bool ClusterPlan::wipes() const {
  return std::any_of(faults.begin(), faults.end(),
                     [](const WorldFault& fault) { return fault.kind == WorldFault::Kind::kWipe; });
}

sim::LinkOptions LinksOf(const ClusterPlan& plan) {
  sim::LinkOptions links{.delay_min = std::chrono::milliseconds(1),
                         .delay_max = std::chrono::milliseconds(5)};
  if (plan.calm_links) return links;
  Random random(plan.seed ^ 0x11);
  return sim::LinkOptions::Draw(random);
}

sim::FaultPlan HealthyDiskOf(const ClusterPlan& plan) {
  return {.operation_delay = std::chrono::microseconds(plan.write_us),
          .sync_delay = std::chrono::milliseconds(plan.sync_ms)};
}

rc::Gen<ClusterPlan> AnyKvPlan(const ClusterPlanKind& kind) {
  return Build<ClusterPlan>(
      Set(&ClusterPlan::seed, gen::noShrink(InRange<uint64_t>(0, uint64_t{1} << 32))),
      Set(&ClusterPlan::stores, kind.compaction
                                    ? gen::weightedElement<uint64_t>({{5, 3}, {1, 5}})
                                    : gen::weightedElement<uint64_t>({{5, 3}, {1, 5}, {1, 1}})),
      Set(&ClusterPlan::lease, Usually(60)),
      Set(&ClusterPlan::drift_percent,
          kind.drift ? gen::element<uint32_t>(0, 2, 8) : gen::just<uint32_t>(0)),
      Set(&ClusterPlan::calm_links, kind.bad_links ? Usually(30) : gen::just(true)),
      Set(&ClusterPlan::sync_ms, gen::element<uint32_t>(1, 1, 8, 40)),
      Set(&ClusterPlan::write_us, gen::element<uint32_t>(10, 10, 2000, 20'000)),
      Set(&ClusterPlan::small_tables, Sometimes(40)),
      Set(&ClusterPlan::clients, InRange<uint64_t>(1, 6)),
      Set(&ClusterPlan::keys, gen::element<uint64_t>(1, 2, 3, 30)),
      Set(&ClusterPlan::pause_ms, gen::element<uint32_t>(30, 5, 200)),
      Set(&ClusterPlan::loss_percent,
          kind.bad_links ? gen::element<uint32_t>(0, 2, 10) : gen::just<uint32_t>(0)),
      Set(&ClusterPlan::patience_ms, gen::element<uint32_t>(2000, 2000, 600)),
      Set(&ClusterPlan::stray_percent, gen::element<uint32_t>(0, 0, 30)),
      Set(&ClusterPlan::first_appends_lost, kind.bad_links ? Sometimes(25) : gen::just(false)),
      Set(&ClusterPlan::value_bytes, gen::element<uint32_t>(8, 8, 300)),
      Set(&ClusterPlan::log_entries_max,
          kind.compaction ? gen::element<uint32_t>(5, 10, 20) : gen::just<uint32_t>(0)),
      Set(&ClusterPlan::faulty_ms,
          InRange<uint32_t>(kind.compaction ? kSnapshotMs : 2000, kFaultyMsMax)),
      Set(&ClusterPlan::faults, AnyFaults(kind)),
      Set(&ClusterPlan::situations, AnySituations(kind.faults.crashes, kind.compaction)));
}

rc::Gen<ClusterPlan> AnyInterruptedSnapshot() {
  const auto cut_off = gen::map(InRange<uint64_t>(1, 4), [](uint64_t peer) {
    return std::vector<WorldFault>{
        {.kind = WorldFault::Kind::kIsolate, .peer = peer, .at_ms = 1500, .for_ms = 1500}};
  });
  const auto plans = Build<ClusterPlan>(
      Set(&ClusterPlan::seed, gen::noShrink(InRange<uint64_t>(0, uint64_t{1} << 32))),
      Set(&ClusterPlan::small_tables, Sometimes(50)),
      // With so many keys, some are written only while the store is cut off. The load is low, so
      // that no second snapshot follows, which would repair the errors of the first.
      Set(&ClusterPlan::keys, gen::just<uint64_t>(60)),
      Set(&ClusterPlan::clients, gen::just<uint64_t>(1)),
      Set(&ClusterPlan::pause_ms, gen::just(10u)),
      Set(&ClusterPlan::log_entries_max, gen::just(30u)),
      Set(&ClusterPlan::interrupt_at_change,
          gen::map(InRange<uint32_t>(0, 70),
                   [](uint32_t drawn) { return drawn < 20 ? 0 : drawn - 20; })),
      Set(&ClusterPlan::few_snapshots, gen::just(true)),
      Set(&ClusterPlan::install_sync_ms, gen::element<uint32_t>(0, 50, 150, 250)),
      Set(&ClusterPlan::faults, cut_off), Set(&ClusterPlan::situations, AnySnapshotSituations()));
  return gen::map(plans, [](ClusterPlan plan) {
    const bool is_held = plan.situations.hold_at_snapshot_ms > 0;
    if (is_held) plan.interrupt_at_change = 0;
    if (is_held || plan.interrupt_at_change > 0) plan.install_sync_ms = 0;
    // Without an interruption, run long enough to see whether the leader sends a second snapshot.
    const bool is_slow = is_held || plan.install_sync_ms > 0;
    plan.faulty_ms = plan.interrupt_at_change > 0 ? 3700 : is_slow ? 8000 : 6000;
    return plan;
  });
}

rc::Gen<ClusterPlan> AnyLostDisks() {
  const ClusterPlanKind kind{.faults = {.crashes = true, .kills = true, .partitions = true},
                             .bad_links = true,
                             .compaction = true};
  return gen::map(gen::tuple(AnyKvPlan(kind), AnyLoss(), AnyLoss(), Sometimes(30)), [](auto drawn) {
    auto& [plan, first, second, are_two] = drawn;
    if (plan.stores == 1) plan.stores = 3;
    plan.log_entries_max = 5;  // A store that has lost its disk should often need a snapshot.
    plan.faults.insert(plan.faults.end(), first.begin(), first.end());
    if (are_two) plan.faults.insert(plan.faults.end(), second.begin(), second.end());
    return plan;
  });
}

rc::Gen<ClusterPlan> WithReadsEverywhere(rc::Gen<ClusterPlan> plans, const ClusterPlanKind& kind) {
  // A delayed handler is a running task, and a machine must not crash while it runs a task.
  const bool may_hold = !kind.faults.crashes && !kind.faults.kills && !kind.faults.disks;
  const auto drawn = gen::tuple(
      std::move(plans), Sometimes(50), gen::element<uint32_t>(20, 20, 60), AnyLeaderFaults(),
      may_hold ? gen::element<uint32_t>(0, 1500) : gen::just<uint32_t>(0));
  return gen::map(drawn, [](auto values) {
    auto& [plan, is_chosen, probe_ms, leader_faults, handler_wait_ms] = values;
    if (!is_chosen) return plan;
    plan.probe_ms = probe_ms;
    plan.lease = plan.lease || plan.seed % 2 == 0;
    plan.leader_faults = std::move(leader_faults);
    plan.handler_wait_ms = handler_wait_ms;
    // One client soon gives up on a leader that does not answer, and writes to another store. More
    // such clients would leave too many writes with an unknown outcome.
    plan.patience_ms = std::min(plan.patience_ms, 600u);
    plan.clients = std::min<uint64_t>(plan.clients, 2);
    return plan;
  });
}

rc::Gen<ClusterPlan> WithEdges(rc::Gen<ClusterPlan> plans) {
  return [plans = std::move(plans)](const rc::Random& source, int size) {
    const rc::Shrinkable<ClusterPlan> plain = plans(source, size);
    const auto moved = rc::shrinkable::map(plain, [](ClusterPlan plan) {
      // A store that has lost its disk begins with term 5, and refuses jumps beyond kTermJumpMax.
      constexpr uint64_t kOriginMax = uint64_t{1} << 33;
      Random random(plan.seed ^ 0x44);
      plan.log_begin.index += DrawOrigin(random, 200, kOriginMax);
      plan.log_begin.term += DrawOrigin(random, 10, kOriginMax);
      // Such a store also has the usual first entry, so no other one may have that index.
      if (plan.log_begin != raft::kBootstrapEntry) ++plan.log_begin.index;
      // The number of snapshots is certain only with the values of AnyInterruptedSnapshot().
      if (!plan.few_snapshots) DrawSizesAgain(random, plan);
      return plan;
    });
    return rc::shrinkable::just(moved.value(),
                                rc::seq::concat(rc::seq::just(plain), moved.shrinks()));
  };
}

rc::Gen<ClusterPlan> WithFewerWrongRequests(rc::Gen<ClusterPlan> plans) {
  return [plans = std::move(plans)](const rc::Random& source, int size) {
    const rc::Shrinkable<ClusterPlan> plain = plans(source, size);
    const auto with_only = [plain](const std::vector<WrongRequest>& kept) {
      return rc::shrinkable::map(plain, [kept](ClusterPlan plan) {
        plan.wrong_requests = kept;
        return plan;
      });
    };
    const ClusterPlan plan = plain.value();
    std::vector<rc::Shrinkable<ClusterPlan>> fewer = {with_only({})};
    for (const WrongRequest request : plan.wrong_requests) fewer.push_back(with_only({request}));
    return rc::shrinkable::just(
        plan, rc::seq::concat(rc::seq::fromContainer(std::move(fewer)), plain.shrinks()));
  };
}

std::ostream& operator<<(std::ostream& out, const ClusterPlan& plan) {
  out << Counted(plan.stores, "store") << (plan.lease ? ", leases" : ", no leases")
      << (plan.small_tables ? ", small tables" : "") << '\n';
  if (plan.log_begin != raft::kBootstrapEntry) {
    out << "the logs begin after entry " << raft::ToString(plan.log_begin) << '\n';
  }
  if (plan.drift_percent > 0) {
    out << "clocks run up to " << plan.drift_percent << " % too fast or too slow\n";
  }
  out << "links: " << ToString(LinksOf(plan)) << "; a sync takes " << plan.sync_ms
      << " ms, and any other operation of a disk " << plan.write_us << " us\n";
  out << Counted(plan.clients, "client") << " on " << Counted(plan.keys, "key")
      << ", pauses of up to " << plan.pause_ms << " ms, values of " << plan.value_bytes
      << " bytes\n";
  if (plan.patience_ms < 2000)
    out << "client 1 waits " << plan.patience_ms << " ms for an answer\n";
  if (plan.stray_percent > 0) {
    out << plan.stray_percent << " % of gets go to a random store\n";
  }
  if (plan.first_appends_lost) out << "the first append of a new leader to each follower is lost\n";
  if (plan.loss_percent > 0) {
    out << plan.loss_percent << " % of requests and of replies get lost\n";
  }
  if (plan.log_entries_max > 0) {
    out << "logs are compacted at " << plan.log_entries_max << " entries\n";
  }
  if (plan.interrupt_at_change > 0) {
    out << "once a snapshot is on its way to a store, change " << plan.interrupt_at_change
        << " of its disk does not happen: it crashes\n";
  }
  if (plan.install_sync_ms > 0) {
    out << "once a snapshot is sent to a store, the clients pause, and each sync there takes "
        << plan.install_sync_ms << " ms\n";
  }
  out << plan.situations;
  DescribeOtherRequests(out, plan);
  DescribeReads(out, plan);
  PrintFaults(out, plan.faults, plan.stores, plan.faulty_ms, "store");
  return out << "at " << plan.faulty_ms << " ms: all faults are repaired\n";
}

}  // namespace tinykv::grading
