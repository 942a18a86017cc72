#include "database/health/health_watch.h"

#include <algorithm>
#include <utility>

#include "common/base/log.h"
#include "common/env/coroutine.h"
#include "common/env/wait_for.h"
#include "common/transport/grpc_transport.h"
#include "database/upgrades/release.h"
#include "stage2-raftkv/raftstore/extras/handover.h"

namespace tinykv::control {
namespace {

constexpr Duration kRoundInterval = std::chrono::seconds(1);
// A round that comes this late proves that the process did not run.
constexpr Duration kRoundGapMax = 3 * kRoundInterval;
// Servers notice a common fault, and its end, up to two rounds apart.
constexpr int kFitterRoundsMin = 4;
// A later round continues with the regions that are left.
constexpr Duration kResignTimeout = std::chrono::seconds(5);
constexpr Duration kResignIdleTimeout = std::chrono::seconds(2);

// Adds the settings with which one server affects the others, or their clients. Their order
// is part of the protocol (carepb.Setting), and so is the name tikv_protocol (CheckRelease()).
void AddSettings(const ServerConfig& config, bool is_scheduler, carepb::Health& health) {
  const auto add = [&](const char* name, uint64_t value) {
    carepb::Setting& setting = *health.add_settings();
    setting.set_name(name);
    setting.set_value(value);
  };
  add("raft.tick_ms or raft.election_ticks", config.raft.tick_ms * config.raft.election_ticks);
  add("security.users_file", config.security.users_file.empty() ? 0 : 1);
  add("cluster.allow_anonymous_stores", config.cluster.allow_anonymous_stores ? 1 : 0);
  add("limits.message_bytes", config.limits.message_bytes);
  if (is_scheduler) {
    add("scheduler.max_store_down_time", config.scheduler.max_store_down_time.count());
    add("scheduler.format_level_max", config.scheduler.format_level_max);
    add("scheduler.merge_region_bytes", config.scheduler.merge_region_bytes);
    add("scheduler.raw_port_offset", config.scheduler.raw_port_offset);
  } else {
    add("limits.key_bytes", config.limits.key_bytes);
    add("limits.value_bytes", config.limits.value_bytes);
    add("cluster.region_bytes", config.cluster.region_bytes);
    add("cluster.region_requests", config.cluster.region_requests);
    add("txn.keep_versions or txn.manual_gc",
        (config.txn.manual_gc ? Duration::max() : config.txn.keep_versions).count());
  }
  add("tikv_protocol", config.tikv_protocol ? 1 : 0);
}

// Returns 0 if the server has not reported this setting.
uint64_t SettingOf(const carepb::Health& health, carepb::Setting::Place place) {
  return place < health.settings_size() ? health.settings(place).value() : 0;
}

// Returns 0 for schedulers.
uint64_t KeepingTimeOf(const carepb::Health& health) {
  return health.server().is_scheduler() ? 0 : SettingOf(health, carepb::Setting::KEEP_VERSIONS);
}

}  // namespace

HealthWatch::HealthWatch(Parts parts)
    : parts_(std::move(parts)),
      check_(std::make_unique<SelfCheck>(parts_.check)),
      neighbours_(parts_.server.credentials(), parts_.check.clock, parts_.listener) {
  own_ = Measure({});
  // An executor opens descriptors for its first timer. None may be left when it is needed.
  timers_->PostAfter(kRoundInterval, [] {});
  parts_.server.AddRpc(
      {"/carepb.Care/GetHealth", Role::kRead, CallKind::kUrgent, [this](UnaryCall& call) {
         call.SetResponse(Report());
         call.Finish(absl::OkStatus());
       }});
  rounds_->Post([this, &rounds = *rounds_] { Round(rounds); });
}

void HealthWatch::Close() {
  rounds_.reset();
  resigning_.reset();
  check_.reset();
}

carepb::Health HealthWatch::own() const {
  MutexLock lock(mutex_);
  carepb::Health health = own_;
  health.set_is_stopping(is_stopping_);
  health.set_unix_ms(parts_.check.clock.UnixMillis());
  return health;
}

bool HealthWatch::MayRaiseSafePoint() const {
  const carepb::Health health = own();
  int stores = 1;
  int keep_longer = 0;
  for (const auto& [server, other] : neighbours_.Heard()) {
    stores += KeepingTimeOf(other) > 0;
    keep_longer += KeepingTimeOf(other) > KeepingTimeOf(health);
  }
  return std::chrono::milliseconds(health.awake_ms()) >= kRoundGapMax && 2 * keep_longer < stores;
}

carepb::HealthReport HealthWatch::Report() const {
  carepb::HealthReport report;
  *report.mutable_own() = own();
  for (auto& [server, health] : neighbours_.Heard()) *report.add_heard() = std::move(health);
  return report;
}

void HealthWatch::AnswerGreeting(UnaryCall& call, carepb::Identity self,
                                 absl::FunctionRef<absl::Status(const carepb::Identity&)> check) {
  carepb::Identity greeting;
  absl::Status status = call.Parse(greeting);
  if (status.ok()) status = check(greeting);
  if (status.ok() && greeting.has_health()) status = CheckRelease(greeting.health(), "the caller");
  if (status.ok() && greeting.has_health()) {
    neighbours_.Hear(greeting.health());
    *self.mutable_health() = own();
  }
  call.SetResponse(self);
  call.Finish(status);
}

void HealthWatch::GreetNewServers() {
  rounds_->Post([this] { Greet(/*only_new=*/true); });
}

std::map<StoreId, int> HealthWatch::PrepareStop() {
  is_stopping_ = true;
  const HealthMap heard = neighbours_.Heard();
  std::map<StoreId, int> ranks;
  for (const auto& [id, address] : parts_.transport.Addresses()) {
    // A server that tells no health is down, or is a student's.
    const auto found = heard.find({parts_.is_scheduler, id});
    ranks[id] = RankOf(found == heard.end() ? State::kDegraded : StateOf(found->second));
  }
  return ranks;
}

void HealthWatch::Round(Executor& rounds) {
  const HealthMap heard = neighbours_.Heard();
  const carepb::Health health = Measure(heard);
  {
    MutexLock lock(mutex_);
    own_ = health;
  }
  Greet(/*only_new=*/false);
  if (!std::exchange(was_slow_, HasSlowDisk(health)) && was_slow_) {
    log::Warning("the disk is slow", {{"sync_ms", std::max(health.sync_ms(), health.stall_ms())}});
  }
  const std::map<StoreId, int> successors = FindSuccessors(health, heard);
  if (!successors.empty() && !is_stopping_ && !is_handing_over_.exchange(true)) {
    resigning_->Post([this, successors, why = WorstSymptomOf(health).text] {
      HandOver(successors, why);
      is_handing_over_ = false;
    });
  }
  rounds.PostAfter(kRoundInterval, [this, &rounds] { Round(rounds); });
}

carepb::Health HealthWatch::Measure(const HealthMap& heard) {
  const Duration now = parts_.check.clock.Now();
  if (now - std::exchange(facts_.now, now) > kRoundGapMax) awake_since_ = facts_.followed_at = now;
  carepb::Health& measured = facts_.measured = check_->Measure();
  measured.mutable_server()->set_is_scheduler(parts_.is_scheduler);
  measured.mutable_server()->set_id(parts_.check.store.id());
  measured.mutable_server()->set_address(AddressOf(parts_.config));
  measured.set_awake_ms((now - awake_since_) / std::chrono::milliseconds(1));
  measured.set_overload_wait_ms(parts_.server.OverloadWait() / std::chrono::milliseconds(1));
  for (carepb::Wait& wait : actors_.Look(now)) *measured.add_waits() = std::move(wait);
  // A store that has stopped does no work on purpose.
  if (measured.stopped().empty()) replicas_.AddTo(facts_);
  AddSettings(parts_.config, parts_.is_scheduler, measured);
  neighbours_.AddBrokenLinks(measured);
  parts_.complete(measured);
  if (check_->IsEngineBusy()) facts_.engine_worked_at = now;
  if (!measured.leads()) facts_.followed_at = now;
  carepb::Health health = JudgeHealth(facts_, heard, own());
  if (IsStalled(health)) facts_.stalled_at = now;
  return health;
}

// A stream can look open although it delivers nothing. Between two followers, only the heartbeats
// of the stores show this. If work is waiting, its finding says better which end is to blame.
bool HealthWatch::MissesHeartbeatsOf(const carepb::Health& other) const {
  const uint64_t silent_ms = std::min<uint64_t>(
      replicas_.SilentTicksOf(other.server().id()) * parts_.config.raft.tick_ms, other.awake_ms());
  const auto works = [](const carepb::Health& end) {
    return end.stopped().empty() && !IsStalled(end) && end.waits_for_followers().empty();
  };
  return std::cmp_greater(silent_ms, kStallMax.count()) &&
         silent_ms > SettingOf(other, carepb::Setting::ELECTION_TIMEOUT) && works(other) &&
         works(own());
}

void HealthWatch::Greet(bool only_new) {
  const HealthMap heard = neighbours_.Heard();
  std::map<ServerId, Neighbours::Target> targets = parts_.targets();
  targets.erase({parts_.is_scheduler, parts_.check.store.id()});
  bool has_broken_stream = false;
  for (auto& [server, target] : targets) {
    if (server.is_scheduler != parts_.is_scheduler) continue;
    const auto other = heard.find(server);
    target.has_broken_stream = parts_.transport.IsUnreachable(server.id) ||
                               (other != heard.end() && MissesHeartbeatsOf(other->second));
    has_broken_stream = has_broken_stream || target.has_broken_stream;
  }
  if (has_broken_stream) parts_.transport.Greet();  // A stream opens again only for a message.
  neighbours_.Greet(targets, own(), only_new);
}

std::map<StoreId, int> HealthWatch::FindSuccessors(const carepb::Health& health,
                                                   const HealthMap& heard) {
  const int own_rank = RankOf(StateOf(health));
  std::map<StoreId, int> before = std::exchange(fitter_rounds_, {});
  std::map<StoreId, int> successors;
  if (own_rank == RankOf(State::kServing)) return successors;
  for (const auto& [server, other] : heard) {
    const int rank = RankOf(StateOf(other));
    if (server.is_scheduler != parts_.is_scheduler || rank >= own_rank) continue;
    if (health.was_stalled() && other.was_stalled()) continue;
    // A server that has just started has not found its own symptoms yet.
    if (std::chrono::milliseconds(other.awake_ms()) < kRoundGapMax) continue;
    const int rounds = fitter_rounds_[server.id] =
        std::min(before[server.id] + 1, kFitterRoundsMin);
    if (rounds == kFitterRoundsMin) successors[server.id] = rank;
  }
  return successors;
}

void HealthWatch::HandOver(const std::map<StoreId, int>& successors, const std::string& why) {
  const raftstore::HandoverResult result = WaitFor(
      InlineExecutor(),
      raftstore::HandOverLeaderships(
          {.store = parts_.check.store,
           .clock = parts_.check.clock,
           .timers = *timers_,
           .is_unreachable = std::bind_front(&GrpcTransport::IsUnreachable, &parts_.transport),
           .timeout = kResignTimeout,
           .idle_timeout = kResignIdleTimeout,
           .ranks = successors,
           .keeps_running = true}));
  if (result.handed_over == 0) return;
  log::Warning("gave leaderships to fitter servers",
               {{"regions", result.handed_over}, {"because_it", why}});
}

}  // namespace tinykv::control
