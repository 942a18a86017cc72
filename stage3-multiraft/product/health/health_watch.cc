#include "stage3-multiraft/product/health/health_watch.h"

#include <algorithm>
#include <utility>

#include "common/base/log.h"
#include "common/env/coroutine.h"
#include "common/env/wait_for.h"
#include "common/transport/grpc_transport.h"
#include "stage2-raftkv/raftstore/extras/handover.h"

namespace tinykv::care {
namespace {

constexpr Duration kRoundInterval = std::chrono::seconds(1);
// A round that comes this late proves that the process did not run.
constexpr Duration kRoundGapMax = 3 * kRoundInterval;
// Servers notice a common fault, and its end, up to two rounds apart.
constexpr int kFitterRoundsMin = 4;
// A later round continues with the regions that are left.
constexpr Duration kResignTimeout = std::chrono::seconds(5);
constexpr Duration kResignIdleTimeout = std::chrono::seconds(2);

}  // namespace

HealthWatch::HealthWatch(Parts parts)
    : parts_(std::move(parts)),
      check_(std::make_unique<SelfCheck>(parts_.check)),
      neighbours_(parts_.server.credentials(), parts_.check.clock) {
  own_ = Measure({});
  parts_.server.AddRpc({"/carepb.Care/GetHealth", Role::kRead, [this](UnaryCall& call) {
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
  return health;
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
    // A server that tells no health is down, or runs an older program.
    const auto found = heard.find({parts_.is_scheduler, id});
    ranks[id] =
        static_cast<int>(found == heard.end() ? Fitness::kDegraded : FitnessOf(found->second));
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
    resigning_->Post([this, successors, why = SymptomsOf(health).front().text] {
      HandOver(successors, why);
      is_handing_over_ = false;
    });
  }
  rounds.PostAfter(kRoundInterval, [this, &rounds] { Round(rounds); });
}

carepb::Health HealthWatch::Measure(const HealthMap& heard) {
  const Duration now = parts_.check.clock.Now();
  if (now - std::exchange(measured_at_, now) > kRoundGapMax) awake_since_ = now;
  carepb::Health health = check_->Measure();
  health.mutable_server()->set_is_scheduler(parts_.is_scheduler);
  health.mutable_server()->set_id(parts_.check.store.id());
  health.mutable_server()->set_address(parts_.address);
  health.set_awake_ms((now - awake_since_) / std::chrono::milliseconds(1));
  health.set_stall_ms(std::min(health.stall_ms(), health.awake_ms()));
  neighbours_.AddBrokenLinks(health);
  CompareWithOthers(health, heard);
  parts_.complete(health);
  return health;
}

void HealthWatch::Greet(bool only_new) {
  std::map<ServerId, Neighbours::Target> targets = parts_.targets();
  targets.erase({parts_.is_scheduler, parts_.check.store.id()});
  bool has_broken_stream = false;
  for (auto& [server, target] : targets) {
    if (server.is_scheduler != parts_.is_scheduler) continue;
    target.has_broken_stream = parts_.transport.IsUnreachable(server.id);
    has_broken_stream = has_broken_stream || target.has_broken_stream;
  }
  if (has_broken_stream) parts_.transport.Greet();  // A stream opens again only for a message.
  neighbours_.Greet(targets, own(), only_new);
}

std::map<StoreId, int> HealthWatch::FindSuccessors(const carepb::Health& health,
                                                   const HealthMap& heard) {
  const Fitness own_fitness = FitnessOf(health);
  std::map<StoreId, int> before = std::exchange(fitter_rounds_, {});
  std::map<StoreId, int> successors;
  if (own_fitness == Fitness::kHealthy) return successors;
  for (const auto& [server, other] : heard) {
    const Fitness fitness = FitnessOf(other);
    if (server.is_scheduler != parts_.is_scheduler || fitness >= own_fitness) continue;
    // A server that has just started has not found its own symptoms yet.
    if (std::chrono::milliseconds(other.awake_ms()) < kRoundGapMax) continue;
    const int rounds = fitter_rounds_[server.id] =
        std::min(before[server.id] + 1, kFitterRoundsMin);
    if (rounds == kFitterRoundsMin) successors[server.id] = static_cast<int>(fitness);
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

}  // namespace tinykv::care
