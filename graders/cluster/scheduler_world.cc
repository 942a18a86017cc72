#include "graders/cluster/scheduler_world.h"

#include <algorithm>
#include <ostream>
#include <utility>

#include "common/base/status.h"
#include "common/base/strings.h"
#include "common/env/coroutine.h"
#include "common/storage/timestamp.h"
#include "graders/sim/sim_clock.h"
#include "graders/sim/sim_executor.h"
#include "graders/sim/transfer_frame.h"
#include "graders/task/fields.h"
#include "graders/task/property.h"
#include "stage2-raftkv/raftstore/compact_log.h"
#include "stage3-multiraft/scheduler/service/cluster_calls.h"
#include "stage3-multiraft/scheduler/service/store_calls.h"

namespace tinykv::grading {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Duration kSchedulerTick = milliseconds(50);  // as in scheduler_program.cc
constexpr Duration kAnswerLimit = milliseconds(500);   // Then a client asks another member.
constexpr Duration kSchedulerProgressLimit = seconds(30);
constexpr uint64_t kNewStores = 3;  // These stores want to create the first region.

sim::FaultPlan DiskOf(const SchedulerPlan& plan) {
  return {.sync_delay = milliseconds(plan.sync_ms)};
}

template <typename Request>
Request RequestFor() {
  Request request;
  request.mutable_header()->set_cluster_id(7);
  return request;
}

}  // namespace

SchedulerWorld::SchedulerWorld(const SchedulerPlan& plan)
    : plan_(plan),
      world_({.seed = plan.seed}),
      random_(plan.seed ^ 0x55),
      faults_(world_, plan.members),
      leader_faults_(world_, faults_, plan.leader_faults, DiskOf(plan)),
      clients_(plan.clients) {
  AddMembers();
  faults_.SetLeader([this] { return FindLeader(); });
  world_.network().SetFilter([this](uint64_t from, uint64_t, std::string_view message) {
    raft_serverpb::RaftMessage sent;
    return !sim::IsTransferFrame(message) &&
           sent.ParseFromArray(message.data(), static_cast<int>(message.size())) &&
           leader_faults_.IsLost(from, sent);
  });
}

SchedulerWorld::~SchedulerWorld() {
  for (const auto& [member, process] : processes_) {
    if (world_.IsUp(member)) world_.Crash(member, sim::CrashKind::kProcess);
  }
}

void SchedulerWorld::AddMembers() {
  StoreSetup setup{.options = {.cluster_id = 9}};
  setup.options.random_seed = plan_.seed * 31;
  setup.options.tick_interval = kSchedulerTick;
  if (plan_.lease) setup.options.raft.lease = {.tick_interval = kSchedulerTick};
  setup.options.log.entries_max = 20;
  setup.extensions.handlers[raft_cmdpb::CompactLog] = raftstore::CompactLogHandler();
  setup.handler_wait = milliseconds(plan_.wait_max_ms);
  for (uint64_t member = 1; member <= plan_.members; ++member) setup.stores.push_back(member);
  sim::SimClock clock;
  sim::SimExecutor background(clock, Random(plan_.seed));
  for (const uint64_t member : setup.stores) {
    const auto drift_ppm = static_cast<int32_t>(plan_.drift_percent * 10'000);
    const int32_t rate_ppm = member % 2 == 0 ? drift_ppm : -drift_ppm;
    processes_[member] = nullptr;
    jumps_ms_[member] = 0;
    world_.AddNode({.clock_rate_ppm = rate_ppm}, [this, setup](sim::Machine& machine) {
      leader_faults_.EndStuckDisk(machine.id());
      auto process = std::make_unique<SchedulerProcess>(machine, setup, jumps_ms_.at(machine.id()));
      processes_[machine.id()] = process.get();
      return process;
    });
    const absl::Status prepared =
        PrepareStore(world_.machine(member).disk(), background, setup, member);
    if (!prepared.ok()) prepare_error_ = prepared;
    world_.machine(member).disk().SetFaults(DiskOf(plan_));
  }
  faults_.SetDisk(DiskOf(plan_));
}

SchedulerProcess* SchedulerWorld::Working(uint64_t member) {
  if (!world_.IsUp(member)) return nullptr;
  SchedulerProcess* process = processes_.at(member);
  return process->group().error().ok() ? process : nullptr;
}

uint64_t SchedulerWorld::FindLeader() {
  uint64_t leader = 0;
  raft::Term latest = 0;
  for (const auto& [member, process] : processes_) {
    if (Working(member) == nullptr) continue;
    const raft::Term term = process->group().TermLed().value_or(0);
    if (term > latest) leader = member;
    latest = std::max(latest, term);
  }
  return leader;
}

void SchedulerWorld::ScheduleSupervisor() {
  world_.After(milliseconds(500), [this] {
    for (const auto& [member, process] : processes_) {
      if (!world_.IsUp(member) || world_.IsPaused(member) || faults_.DiskIsBad(member)) continue;
      if (process->group().error().ok() || world_.machine(member).disk().halted()) continue;
      world_.Crash(member, sim::CrashKind::kProcess);
      world_.Start(member);
    }
    ScheduleSupervisor();
  });
}

void SchedulerWorld::ScheduleJumps() {
  world_.After(milliseconds(200), [this] {
    const int64_t jump = static_cast<int64_t>(random_.Uniform(2 * plan_.jump_max_ms + 1));
    jumps_ms_.at(random_.Between(1, plan_.members)) = jump - plan_.jump_max_ms;
    ScheduleJumps();
  });
}

// ---- the clients ----

void SchedulerWorld::AskNext(size_t client) {
  Question question{.client = client,
                    .number = ++clients_[client].question,
                    .call = static_cast<Call>(random_.OneIn(2) ? 0 : random_.Uniform(4)),
                    .count = static_cast<uint32_t>(random_.Between(1, 100)),
                    .value = random_.Between(1, 1000),
                    .known_timestamp = highest_timestamp_,
                    .known_safe_point = safe_point_};
  // The request takes 1 to 3 ms. An answer may never come.
  world_.After(milliseconds(random_.Between(1, 3)), [this, question] {
    if (SchedulerProcess* member = Working(clients_[question.client].member)) {
      Ask(question, *member);
    } else {
      OnAnswer(question, false);
    }
  });
  world_.After(kAnswerLimit, [this, question] { OnAnswer(question, false); });
}

void SchedulerWorld::Ask(const Question& question, SchedulerProcess& member) {
  // As in the server, requests for timestamps do not run on the actor.
  Executor& executor = question.call == Call::kTso ? member.group().requests() : member.actor();
  executor.Post([this, question, &member, &executor] {
    StartCoroutine(AsioExecutor(executor), Serve(question, member),
                   [](const std::exception_ptr& error) {
                     if (error != nullptr) std::rethrow_exception(error);
                   });
  });
}

asio::awaitable<void> SchedulerWorld::Serve(Question question, SchedulerProcess& member) {
  scheduler::Scheduler& scheduler = member.scheduler();
  bool ok = false;
  if (question.call == Call::kTso) {
    auto request = RequestFor<schedulerpb::TsoRequest>();
    request.set_count(question.count);
    const auto response = co_await scheduler.Tso(request);
    ok = response.ok();
    if (ok) OnTimestamp(question, (*response)->timestamp());
  } else if (question.call == Call::kAllocId) {
    ok = co_await TakeIds(question.count, scheduler);
  } else if (question.call == Call::kSafePoint) {
    auto request = RequestFor<schedulerpb::UpdateGCSafePointRequest>();
    request.set_safe_point(question.value);
    const auto response = co_await scheduler.Serve(scheduler::UpdateGCSafePoint, request);
    ok = response.ok();
    if (ok && response->new_safe_point() < std::max(question.known_safe_point, question.value)) {
      finding_ = Wrong(Concat("the safe point was ", question.known_safe_point, ", and is now ",
                              response->new_safe_point()));
    }
    if (ok) safe_point_ = std::max(safe_point_, response->new_safe_point());
  } else {
    auto request = RequestFor<schedulerpb::BootstrapRequest>();
    const uint64_t store = question.value % kNewStores + 1;
    request.mutable_store()->set_id(store);
    request.mutable_store()->set_address("store:20160");
    const auto response = co_await scheduler.Serve(scheduler::Bootstrap, request);
    ok = response.ok();
    if (ok) OnBootstrap(store, *response);
  }
  OnAnswer(question, ok);
}

asio::awaitable<bool> SchedulerWorld::TakeIds(uint32_t count, scheduler::Scheduler& scheduler) {
  const auto request = RequestFor<schedulerpb::AllocIDRequest>();
  for (uint32_t i = 0; i < count; ++i) {
    const auto response = co_await scheduler.Serve(scheduler::AllocID, request);
    if (!response.ok()) co_return false;
    if (!ids_.insert(response->id()).second) {
      finding_ = Wrong(Concat("the id ", response->id(), " was given out twice"));
    }
  }
  co_return true;
}

void SchedulerWorld::OnBootstrap(uint64_t store, const schedulerpb::BootstrapResponse& response) {
  const bool is_accepted = !response.header().has_error();
  if (is_accepted && first_store_ != 0 && first_store_ != store) {
    finding_ = Wrong(
        Concat("stores ", first_store_, " and ", store, " have both bootstrapped the cluster"));
  }
  if (!is_accepted && first_store_ == store) {
    finding_ =
        Wrong(Concat("store ", store, " has bootstrapped the cluster, but is refused when it ",
                     "asks again, so no store creates the first region"));
  }
  if (is_accepted) first_store_ = store;
}

void SchedulerWorld::OnTimestamp(const Question& question, const schedulerpb::Timestamp& highest) {
  const uint64_t last = ToNumber(highest);
  const uint64_t first = last - question.count + 1;
  if (first <= question.known_timestamp) {
    finding_ = Wrong(Concat("a client got timestamp ", first, " although ",
                            question.known_timestamp, " was known before it asked"));
  }
  const auto next = taken_.lower_bound(first);  // the first answer that ends there or later
  if (next != taken_.end() && next->second <= last) {
    finding_ = Wrong(Concat("timestamps ", first, " to ", last, " and ", next->second, " to ",
                            next->first, " overlap"));
  }
  taken_[last] = first;
  CountWork("requests for timestamps");
  highest_timestamp_ = std::max(highest_timestamp_, last);
  const Duration now = world_.clock().Now();
  if (last_answer_ > Duration::zero()) longest_gap_ = std::max(longest_gap_, now - last_answer_);
  last_answer_ = now;
}

void SchedulerWorld::OnAnswer(const Question& question, bool ok) {
  Client& client = clients_[question.client];
  if (client.question != question.number) return;
  ++client.question;
  if (ok) {
    ++answers_;
    client.done.insert(question.call);
  } else {
    client.member = client.member % plan_.members + 1;
  }
  world_.After(milliseconds(random_.Between(1, 20)),
               [this, number = question.client] { AskNext(number); });
}

bool SchedulerWorld::HaveAllProgressed() const {
  return std::all_of(clients_.begin(), clients_.end(),
                     [](const Client& client) { return client.done.size() == 4; });
}

// ---- the run ----

Result SchedulerWorld::Run() {
  if (!prepare_error_.ok()) {
    return Wrong(Concat("a new member cannot be created: ", MessageOf(prepare_error_)));
  }
  for (const auto& [member, process] : processes_) {
    world_.Start(member);
    if (plan_.start_gap_ms > 0) world_.RunFor(milliseconds(random_.Uniform(plan_.start_gap_ms)));
  }
  faults_.Schedule(plan_.faults, plan_.faulty_ms);
  for (size_t client = 0; client < clients_.size(); ++client) AskNext(client);
  ScheduleSupervisor();
  if (plan_.jump_max_ms > 0) ScheduleJumps();
  const auto has_failed = [this] { return finding_.has_value(); };
  world_.RunUntil(has_failed, milliseconds(plan_.faulty_ms));
  if (finding_) return finding_;

  leader_faults_.RepairAll();
  faults_.RepairAll();
  for (const auto& [member, process] : processes_) {
    if (Working(member) != nullptr) process->EndPauses();
  }
  for (Client& client : clients_) client.done.clear();
  world_.RunUntil([&] { return has_failed() || HaveAllProgressed(); }, kSchedulerProgressLimit);
  if (finding_ || HaveAllProgressed()) return finding_;
  return Stuck("all faults are repaired, but not every client gets answers");
}

// ---- plans ----

rc::Gen<SchedulerPlan> AnySchedulerPlan() {
  namespace gen = rc::gen;
  constexpr uint32_t kFaultyMsMax = 9000;
  const auto plans = Build<SchedulerPlan>(
      Set(&SchedulerPlan::seed, gen::noShrink(InRange<uint64_t>(0, uint64_t{1} << 32))),
      Set(&SchedulerPlan::members, gen::element<uint64_t>(3, 3, 1)),
      Set(&SchedulerPlan::lease, gen::element(true, true, false)),
      Set(&SchedulerPlan::drift_percent, gen::element<uint32_t>(0, 2, 8)),
      Set(&SchedulerPlan::jump_max_ms, gen::element<uint32_t>(0, 500, 10'000, 1'000'000)),
      Set(&SchedulerPlan::sync_ms, gen::element<uint32_t>(0, 5, 40)),
      Set(&SchedulerPlan::wait_max_ms, gen::element<uint32_t>(0, 0, 3000)),
      Set(&SchedulerPlan::clients, InRange<uint64_t>(1, 6)),
      Set(&SchedulerPlan::faulty_ms, InRange<uint32_t>(3000, kFaultyMsMax)),
      Set(&SchedulerPlan::faults,
          AnyWorldFaults({.crashes = true, .kills = true, .partitions = true, .leaders = true},
                         kFaultyMsMax)),
      Set(&SchedulerPlan::leader_faults,
          gen::oneOf(gen::just(std::vector<LeaderFault>()), AnyLateLeaderFaults())));
  return gen::map(plans, [](SchedulerPlan plan) {
    if (plan.wait_max_ms > 0) {
      std::erase_if(plan.leader_faults, [](const LeaderFault& fault) {
        return fault.kind == LeaderFault::Kind::kPause;
      });
      std::erase_if(plan.faults, [](const WorldFault& fault) {
        return fault.kind != WorldFault::Kind::kIsolate && fault.kind != WorldFault::Kind::kDeaf &&
               fault.kind != WorldFault::Kind::kCutLink &&
               fault.kind != WorldFault::Kind::kPartition;
      });
    }
    return plan;
  });
}

std::ostream& operator<<(std::ostream& out, const SchedulerPlan& plan) {
  out << Counted(plan.members, "member") << (plan.lease ? ", leases" : ", no leases") << "; "
      << Counted(plan.clients, "client") << "; seed " << plan.seed << '\n'
      << "clocks: " << plan.drift_percent << " % too fast or too slow; the date jumps by up to "
      << plan.jump_max_ms << " ms; a sync takes " << plan.sync_ms << " ms\n";
  if (plan.wait_max_ms > 0) {
    out << "tasks sometimes stand still for up to " << plan.wait_max_ms << " ms\n";
  }
  PrintFaults(out, plan.faults, plan.members, plan.faulty_ms, "scheduler");
  for (size_t i = 0; i < plan.leader_faults.size(); ++i) {
    out << "leader " << i + 1 << ' ' << plan.leader_faults[i] << '\n';
  }
  return out << "at " << plan.faulty_ms << " ms: all faults are repaired\n";
}

}  // namespace tinykv::grading
