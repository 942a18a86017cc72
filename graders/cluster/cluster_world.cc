#include "graders/cluster/cluster_world.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "common/base/status.h"
#include "common/base/strings.h"
#include "graders/check/check_history.h"
#include "graders/check/to_jepsen.h"
#include "graders/raft/offer_trace.h"
#include "graders/raft/script_group.h"
#include "graders/sim/transfer_frame.h"
#include "graders/task/history_request.h"
#include "graders/task/trace_request.h"
#include "stage2-raftkv/raft/wire.h"
#include "stage2-raftkv/raftstore/bootstrap.h"
#include "stage2-raftkv/raftstore/region.h"

namespace tinykv::grading {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Duration kTick = milliseconds(100);
using std::chrono::microseconds;
constexpr Duration kOperation = microseconds(10);
// While CheckLatency() measures, each sync takes this long. Messages are much faster.
constexpr Duration kSlowSync = milliseconds(100);
constexpr uint64_t kEventsMax = 3'000'000;
constexpr size_t kEventsShown = 60;
constexpr uint64_t kDiskReserveBytes = 256 << 10;
// Only the graders use this admin command.
constexpr auto kBump = static_cast<raft_cmdpb::AdminCmdType>(77);

raftstore::AdminHandler BumpHandler() {
  return {.propose = [](const auto&, const auto&, const auto&) { return absl::OkStatus(); },
          .apply =
              [](const raft::EntryId&, const raft_cmdpb::AdminRequest&,
                 raftstore::AppliedRegion& region, raftstore::Effect&) {
                metapb::RegionEpoch& epoch = *region.region.mutable_region_epoch();
                epoch.set_conf_ver(epoch.conf_ver() + 1);
                return absl::OkStatus();
              }};
}

std::string DescribeMessage(std::string_view bytes) {
  raft_serverpb::RaftMessage message;
  if (!message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return "?";
  return raft::ToString(raft::FromWire(message.message()));
}

// Lets the log of a new store begin after another entry.
absl::Status MoveLog(FileSystem& disk, Executor& background, const raft::EntryId& begin) {
  const auto open = [&](std::vector<std::string> families, const char* folder) {
    return lsm::DB::Open(StoreEngineOptions(disk, background, false, std::move(families)), folder);
  };
  TKV_ASSIGN_OR_RETURN(const auto raft, open(raftstore::RaftColumnFamilies(), kRaftFolder));
  TKV_ASSIGN_OR_RETURN(const auto kv, open(raftstore::KvColumnFamilies(), kKvFolder));
  lsm::WriteBatch batch;
  batch.Put(raftstore::kLogFamily, raftstore::RaftStateKey(1),
            raftstore::FirstRaftState(begin).SerializeAsString());
  TKV_RETURN_IF_ERROR(raft->Write({.sync = true}, batch));
  batch.Clear();
  batch.Put(raftstore::kMetaFamily, raftstore::ApplyStateKey(1),
            raftstore::ApplyStateBehind(begin).SerializeAsString());
  return kv->Write({.sync = true}, batch);
}

raftstore::Engines EnginesOf(StoreProcess& process) {
  return {process.raft_engine(), process.kv_engine()};
}

}  // namespace

ClusterWorld::ClusterWorld(const ClusterPlan& plan, bool keep_trace)
    : plan_(plan),
      world_({.seed = plan.seed, .keep_trace = keep_trace}),
      faults_(world_, plan.stores),
      power_cuts_(world_, plan.stores, plan.situations.power_cuts),
      leader_faults_(world_, faults_, plan.leader_faults, HealthyDiskOf(plan)),
      clients_(world_, plan_,
               {.find =
                    [this](uint64_t store) {
                      return world_.IsUp(store) ? processes_.at(store) : nullptr;
                    },
                .may_fail = [this](uint64_t) { return !is_repaired_; }}),
      wrong_requests_([this](const StoreProcess& store) {
        return world_.IsUp(store.id()) && processes_.at(store.id()) == &store;
      }),
      random_(plan.seed ^ 0x33) {
  world_.network().SetDescriber(DescribeMessage);
  faults_.SetWipe([this](uint64_t store) { return MayWipe(store); },
                  [this](uint64_t store) {
                    wiped_ = store;
                    watches_[store].OnDiskLost();
                    CountWork("lost disks");
                  });
  AddStores();
  if (keep_trace) world_.SetObserver([this] { NoteViews(); });
}

ClusterWorld::~ClusterWorld() {
  for (const auto& [store, process] : processes_) {
    if (world_.IsUp(store)) world_.Crash(store, sim::CrashKind::kProcess);
  }
}

StoreSetup ClusterWorld::SetupOf() {
  StoreSetup setup{.options = {.cluster_id = 9}, .small_tables = plan_.small_tables};
  setup.rejoin = plan_.wipes();
  setup.handler_wait = milliseconds(plan_.handler_wait_ms);
  if (plan_.disk_reserve) setup.disk_reserve_bytes = kDiskReserveBytes;
  setup.options.random_seed = plan_.seed * 31;
  setup.options.tick_interval = kTick;
  if (plan_.lease) setup.options.raft.lease = {.tick_interval = kTick};
  // The plans of part 2b must reach no hole of part 2c. Without the command CompactLog, a store
  // neither shortens its log nor builds a snapshot.
  if (plan_.log_entries_max > 0) {
    setup.options.log.entries_max = plan_.log_entries_max;
    setup.extensions.handlers[raft_cmdpb::CompactLog] = WatchedCompactLog();
  }
  setup.extensions.handlers[kBump] = BumpHandler();
  for (uint64_t store = 1; store <= plan_.stores; ++store) setup.stores.push_back(store);
  // Compute the size of the largest command, which writes one pair to two column families.
  const uint64_t value_bytes =
      plan_.value_bytes + (plan_.situations.large_percent > 0 ? kLargeValueBytes : 0);
  plan_.situations.limits.ApplyTo(setup, 2 * (plan_.situations.key_bytes + value_bytes) + 200);
  return setup;
}

raftstore::AdminHandler ClusterWorld::WatchedCompactLog() {
  raftstore::AdminHandler handler = raftstore::CompactLogHandler();
  handler.propose = [this, propose = handler.propose](const raft::RaftCore& core,
                                                      const metapb::Region& region,
                                                      const raft_cmdpb::AdminRequest& request) {
    const raft::Index first = core.log().last_included().index;
    if (request.compact_log().compact_index() <= first) {
      violation_ = Wrong(Concat("store ", core.id(), " proposes to compact its log up to entry ",
                                request.compact_log().compact_index(),
                                ", but the log already begins after entry ", first));
    }
    return propose(core, region, request);
  };
  return handler;
}

void ClusterWorld::AddStores() {
  const StoreSetup setup = SetupOf();
  sim::SimClock clock;
  sim::SimExecutor background(clock, Random(plan_.seed));
  for (const uint64_t store : setup.stores) {
    const auto drift = static_cast<int64_t>(plan_.drift_percent) * 10'000;
    const auto drawn = drift == 0 ? 0 : world_.random().Uniform(2 * static_cast<uint64_t>(drift));
    const auto rate = static_cast<int32_t>(static_cast<int64_t>(drawn) - drift);
    world_.AddNode({.clock_rate_ppm = rate}, [this, setup](sim::Machine& machine) {
      leader_faults_.EndStuckDisk(machine.id());
      auto process = std::make_unique<StoreProcess>(machine, setup);
      processes_[machine.id()] = process.get();
      watches_[machine.id()].OnRestart();
      return process;
    });
    processes_[store] = nullptr;
    sim::SimFileSystem& disk = world_.machine(store).disk();
    prepare_error_.Update(PrepareStore(disk, background, setup, store));
    if (plan_.log_begin != raft::kBootstrapEntry) {
      prepare_error_.Update(MoveLog(disk, background, plan_.log_begin));
    }
    disk.SetFaults(HealthyDiskOf(plan_));
    faults_.SetDisk(HealthyDiskOf(plan_));
  }
}

StoreProcess* ClusterWorld::Working(uint64_t store) {
  if (!world_.IsUp(store)) return nullptr;
  StoreProcess* process = processes_.at(store);
  return process->error().ok() ? process : nullptr;
}

void ClusterWorld::NoteViews() {
  for (const auto& [store, process] : processes_) {
    const bool works = Working(store) != nullptr;
    const raftstore::Peer* peer = works ? process->store().peer(1) : nullptr;
    std::array<uint64_t, 6> state = {};
    if (peer != nullptr) {
      const raft::RaftCore& core = peer->core();
      state = {core.term(),
               static_cast<uint64_t>(core.role()),
               core.log().first_index(),
               core.log().last_index(),
               core.log().committed(),
               peer->applied().index};
    }
    const auto [noted, is_new] = noted_.try_emplace(store, state);
    if (!is_new && noted->second == state) continue;
    noted->second = state;
    world_.trace().SetView(store, peer == nullptr ? sim::NodeView{.up = false}
                                                  : ViewOf(peer->core(), peer->applied().index));
  }
}

void ClusterWorld::MarkInTrace(const Finding& finding) {
  grading::MarkInTrace(finding, world_.clock().Now(), world_.trace());
}

void ClusterWorld::ScheduleBumps() {
  world_.After(milliseconds(kAdminCommandMs), [this] {
    if (is_repaired_ || (is_resting_ && plan_.install_sync_ms > 0)) return;
    const uint64_t store = world_.random().Between(1, plan_.stores);
    if (StoreProcess* process = Working(store)) {
      Bump(*process);
      wrong_requests_.Send(*process, plan_.wrong_requests, random_);
    }
    ScheduleBumps();
  });
}

void ClusterWorld::Bump(StoreProcess& process) {
  process.requests().Post([this, &process] {
    raft_cmdpb::RaftCmdRequest command;
    command.mutable_header()->set_region_id(1);
    command.mutable_admin_request()->set_cmd_type(kBump);
    ++bumps_tried_;
    ++process.unanswered;
    process.store().Propose(std::move(command), [this, &process](const absl::Status& status) {
      --process.unanswered;
      if (!status.ok()) return;
      ++bumps_done_;
      power_cuts_.OnPromise(process.id(), PowerCut::After::kAnswer);
    });
  });
}

void ClusterWorld::ScheduleHolds() {
  for (const Hold& hold : plan_.situations.holds) {
    if (hold.store > plan_.stores) continue;
    world_.After(milliseconds(hold.at_ms), [this, hold] {
      if (is_repaired_ || !world_.IsUp(hold.store)) return;
      processes_.at(hold.store)->Hold(hold.actor, milliseconds(hold.for_ms));
    });
  }
}

void ClusterWorld::WatchNetwork() {
  world_.network().SetFilter([this](sim::NodeId from, sim::NodeId to, std::string_view message) {
    if (!sim::IsTransferFrame(message)) {
      raft_serverpb::RaftMessage sent;
      if (!sent.ParseFromArray(message.data(), static_cast<int>(message.size()))) return false;
      CheckMessage(from, sent);
      return leader_faults_.IsLost(from, sent) || IsLost(from, to, sent);
    }
    const sim::TransferFrame frame = sim::DecodeFrame(message);
    if (frame.kind == sim::TransferFrame::Kind::kBegin) {
      if (!transfers_.contains(to) && !is_repaired_) SlowDown(to);
      transfers_[to].insert({from, frame.transfer});
    }
    if (plan_.interrupt_at_change > 0 && !is_interrupted_ && !is_repaired_) {
      is_interrupted_ = true;
      world_.After({}, [this, to] { CrashAtChange(to, plan_.interrupt_at_change); });
    }
    return false;
  });
}

bool ClusterWorld::IsLost(uint64_t from, uint64_t to, const raft_serverpb::RaftMessage& message) {
  if (!plan_.first_appends_lost || is_repaired_) return false;
  if (message.message().msg_type() != eraftpb::MsgAppend) return false;
  return first_appends_.insert({message.message().term(), {from, to}}).second;
}

void ClusterWorld::CheckMessage(uint64_t from, const raft_serverpb::RaftMessage& sent) {
  std::optional<StoreWatch::Promise> promise;
  world_.RunApart([&] { promise = watches_[from].OnSend(sent, EnginesOf(*processes_.at(from))); });
  if (!promise) return;
  power_cuts_.OnPromise(from, promise == StoreWatch::Promise::kTerm   ? PowerCut::After::kTerm
                              : promise == StoreWatch::Promise::kVote ? PowerCut::After::kVote
                                                                      : PowerCut::After::kAck);
}

void ClusterWorld::SlowDown(uint64_t store) {
  const uint32_t hold_ms = plan_.situations.hold_at_snapshot_ms;
  if (hold_ms > 0 && world_.IsUp(store)) {
    processes_.at(store)->Hold(StoreActor::kRaft, milliseconds(hold_ms));
  }
  if (plan_.install_sync_ms > 0) {
    world_.machine(store).disk().SetFaults(
        {.operation_delay = kOperation, .sync_delay = milliseconds(plan_.install_sync_ms)});
  }
  // The clients pause while the store is slow. Otherwise, the log might be compacted beyond the
  // snapshot, and the store would need another one.
  if (plan_.few_snapshots && (hold_ms > 0 || plan_.install_sync_ms > 0)) {
    is_resting_ = true;
    clients_.Stop();
  }
}

void ClusterWorld::CrashAtChange(uint64_t store, uint32_t change) {
  sim::SimFileSystem& disk = world_.machine(store).disk();
  disk.SetFaults({.halt_at_change = change, .operation_delay = kOperation});
  world_.After(milliseconds(400), [this, store, &disk] {
    if (is_repaired_ || !world_.IsUp(store)) return;
    world_.Crash(store, sim::CrashKind::kPower);
    disk.SetFaults({.operation_delay = kOperation});
    world_.Start(store);
  });
}

bool ClusterWorld::MayWipe(uint64_t store) {
  // With fewer than three stores, the others would not be a quorum.
  if (plan_.stores < 3) return false;
  if (wiped_ && *wiped_ != store) {
    StoreProcess* process = Working(*wiped_);
    if (process == nullptr || process->store().peer(1)->rejoin() != nullptr) return false;
  }
  return true;
}

void ClusterWorld::ScheduleSupervisor() {
  world_.After(milliseconds(500), [this] {
    for (const auto& [store, process] : processes_) {
      if (!world_.IsUp(store) || world_.IsPaused(store) || faults_.DiskIsBad(store)) continue;
      if (process->error().ok() || world_.machine(store).disk().halted()) continue;
      world_.Crash(store, sim::CrashKind::kProcess);
      world_.Start(store);
      ++restarts_;
    }
    ScheduleSupervisor();
  });
}

Result ClusterWorld::Found() {
  if (clients_.exception() != nullptr) std::rethrow_exception(clients_.exception());
  if (violation_) return violation_;
  if (clients_.finding()) return clients_.finding();
  if (wrong_requests_.finding()) return wrong_requests_.finding();
  if (world_.events() > kEventsMax) {
    return Stuck(Concat("the run does not end after ", kEventsMax, " events; ", DescribeState()));
  }
  for (const auto& [store, process] : processes_) {
    if (process == nullptr || !world_.IsUp(store)) continue;
    const absl::Status error = process->error();
    const bool is_damage = absl::IsDataLoss(error) || absl::IsFailedPrecondition(error);
    if (is_damage) return Wrong(Concat("store ", store, " has stopped: ", MessageOf(error)));
    StoreWatch& watch = watches_[store];
    StoreProcess& running = *process;
    if (error.ok()) world_.RunApart([&] { watch.Check(running.store(), EnginesOf(running)); });
    if (watch.finding()) return watch.finding();
  }
  return std::nullopt;
}

Result ClusterWorld::Run() {
  const absl::Cleanup offer = [this] {
    OfferHistory([this] { return check::ToJepsen(clients_.recorder().history()); });
  };
  if (!prepare_error_.ok())
    return Wrong(Concat("a new store cannot be created: ", MessageOf(prepare_error_)));
  if (Result found = RunFaultyTime()) return found;
  if (Result found = RunLiveness()) return found;
  if (Result found = CheckLatency()) return FoundLate(*std::move(found));
  if (Result found = CheckStores()) return FoundLate(*std::move(found));
  if (Result found = Blackout()) return FoundLate(*std::move(found));
  CountWork("answered requests", clients_.answered());
  for (const auto& [store, transfers] : transfers_) CountWork("sent snapshots", transfers.size());
  return CheckHistory(clients_.recorder());
}

Result ClusterWorld::RunFaultyTime() {
  world_.network().SetLinks(LinksOf(plan_));
  for (const auto& [store, process] : processes_) world_.Start(store);
  faults_.Schedule(plan_.faults, plan_.faulty_ms);
  clients_.Start();
  ScheduleBumps();
  ScheduleHolds();
  ScheduleSupervisor();
  WatchNetwork();
  world_.RunUntil([this] { return IsOver(); }, milliseconds(plan_.faulty_ms));
  return Found();
}

Result ClusterWorld::RunLiveness() {
  is_repaired_ = true;
  power_cuts_.Stop();
  leader_faults_.RepairAll();
  faults_.SetDisk({.operation_delay = kOperation});
  faults_.RepairAll();
  for (const auto& [store, process] : processes_) {
    if (Working(store) != nullptr) continue;
    world_.Crash(store, sim::CrashKind::kProcess);
    world_.Start(store);
    ++restarts_;
    const absl::Status error = processes_.at(store)->error();
    if (!error.ok()) return Wrong(Concat("store ", store, " does not start: ", MessageOf(error)));
  }
  if (is_resting_) clients_.Start();
  clients_.ExpectProgress();
  world_.RunUntil([this] { return IsOver() || clients_.all_progressed(); }, kLivenessLimit);
  if (Result found = Found()) return found;
  if (!clients_.all_progressed()) {
    return Stuck(Concat("all faults are repaired, but within ", kLivenessLimit / seconds(1),
                        " s, not every client has completed a put and a get: ", clients_.Describe(),
                        ". ", DescribeState()));
  }
  clients_.Stop();
  world_.RunUntil([this] { return IsOver() || (clients_.idle() && IsQuiet()); }, kLivenessLimit);
  if (Result found = Found()) return found;
  if (!IsQuiet())
    return Stuck("all clients have stopped, but the stores do not agree: " + DescribeState());
  clients_.ReadAll();
  world_.RunUntil([this] { return IsOver() || clients_.idle(); }, kLivenessLimit);
  if (Result found = Found()) return found;
  if (!clients_.idle())
    return Stuck(Concat("the last reads do not end: ", clients_.Describe(), ". ", DescribeState()));
  return std::nullopt;
}

Result ClusterWorld::CheckLatency() {
  if (!plan_.faults.empty()) return std::nullopt;
  const auto set_sync_delay = [this](Duration delay) {
    for (const auto& [store, process] : processes_) {
      world_.machine(store).disk().SetFaults({.operation_delay = kOperation, .sync_delay = delay});
    }
  };
  set_sync_delay(kSlowSync);
  Duration fastest = Duration::max();
  for (int i = 0; i < 3; ++i) {
    const Duration begin = world_.clock().Now();
    const uint64_t done = bumps_done_;
    for (const auto& [store, process] : processes_) {
      if (process->store().peer(1)->core().role() == raft::Role::kLeader) Bump(*process);
    }
    world_.RunUntil([&] { return IsOver() || bumps_done_ > done; }, kLivenessLimit);
    fastest = std::min(fastest, world_.clock().Now() - begin);
    world_.RunUntil([this] { return IsOver() || IsQuiet(); }, kLivenessLimit);
    if (Result found = Found()) return found;
  }
  Result slow_reads = CheckReadLatency(kSlowSync);
  set_sync_delay({});
  if (fastest < kSlowSync * 3 / 2) return slow_reads;
  return Wrong(Concat("no fault is left, and a sync of a disk takes ", kSlowSync / milliseconds(1),
                      " ms, but a command takes at least ", fastest / milliseconds(1),
                      " ms: a leader must send new entries before it writes them, so that all "
                      "disks work at the same time"));
}

bool ClusterWorld::IsQuiet() {
  std::set<raft::Index> ends;
  size_t leaders = 0;
  for (const auto& [store, process] : processes_) {
    if (Working(store) == nullptr) return false;
    const raftstore::Peer* peer = process->store().peer(1);
    if (peer == nullptr) return false;
    if (peer->core().role() == raft::Role::kLeader) ++leaders;
    ends.insert(peer->core().log().last_index());
    ends.insert(peer->applied().index);
  }
  return leaders == 1 && ends.size() == 1;
}

std::string ClusterWorld::DescribeState() {
  std::string text;
  for (const auto& [store, process] : processes_) {
    text += Concat("store ", store, ": ");
    if (!world_.IsUp(store)) {
      text += "down; ";
    } else if (!process->error().ok()) {
      text += Concat("stopped (", MessageOf(process->error()), "); ");
    } else if (const raftstore::Peer* peer = process->store().peer(1)) {
      const raft::RaftCore& core = peer->core();
      text += Concat(raft::ToString(core.role()), " in term ", core.term(), ", log from ",
                     core.log().first_index(), " to ", core.log().last_index(), ", committed ",
                     core.log().committed(), ", applied ", peer->applied().index, "; ");
    }
  }
  return text;
}

// Cuts the power of all stores, and checks that no acknowledged write is lost.
Result ClusterWorld::Blackout() {
  world_.trace().AddNote(world_.clock().Now(), 0, "the power of all stores fails");
  for (const auto& [store, process] : processes_) world_.Crash(store, sim::CrashKind::kPower);
  for (const auto& [store, process] : processes_) {
    world_.Start(store);
    const absl::Status error = processes_.at(store)->error();
    if (!error.ok()) {
      return Wrong(
          Concat("store ", store, " does not start after a power failure: ", MessageOf(error)));
    }
  }
  is_blackout_over_ = true;
  clients_.ReadAll();
  world_.RunUntil([this] { return IsOver() || (clients_.idle() && IsQuiet()); }, kLivenessLimit);
  if (Result found = Found()) return found;
  if (!clients_.idle() || !IsQuiet()) {
    return Stuck(
        Concat("after a power failure of all stores, the stores do not agree, or clients have no "
               "answers: ",
               clients_.Describe(), ". ", DescribeState()));
  }
  return CheckStores();
}

Result RunKvPlan(const ClusterPlan& plan, bool run_twice) {
  ClusterWorld fast(plan, false);
  Result finding = Guarded([&] { return fast.Run(); });
  if (finding && (finding->verdict == Verdict::kNotStarted || IsShrinking())) return finding;
  if (!finding && !TraceWanted() && !run_twice) return std::nullopt;
  const auto slow = std::make_shared<ClusterWorld>(plan, true);
  Result again = Guarded([&] { return slow->Run(); });
  OfferTraceOf(std::shared_ptr<const sim::Trace>(slow, &slow->trace()));
  if (finding.has_value() != again.has_value() || fast.trace().hash() != slow->trace().hash()) {
    return Wrong(
        "two runs of the same plan differ: the code depends on something that is not an input of "
        "the store, such as an address, a clock, or uninitialised memory");
  }
  if (!again) return again;
  slow->MarkInTrace(*again);
  if (again->events.empty()) again->events = slow->trace().LastEvents(kEventsShown);
  return again;
}

}  // namespace tinykv::grading
