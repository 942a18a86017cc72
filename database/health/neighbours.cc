#include "database/health/neighbours.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "common/base/status.h"
#include "common/client/attempt.h"
#include "common/client/client_channel.h"
#include "common/client/store_routes.h"
#include "common/client/tls_failure.h"
#include "database/upgrades/release.h"
#include "proto/carepb.grpc.pb.h"

namespace tinykv::control {
namespace {

constexpr Duration kGreetingTimeout = std::chrono::milliseconds(1900);
// A sign of life expires after this time, in which two more are due.
constexpr Duration kSignAgeMax = std::chrono::milliseconds(2900);
constexpr size_t kSignsMax = 1000;
constexpr size_t kHealthBytesMax = 64 << 10;
constexpr int kBrokenLinksMax = 64;

}  // namespace

struct Neighbours::Link {
  // The mutex guards these members.
  Target target;
  bool is_running = false;
  bool has_worked = false;
  Duration worked_at{0};  // or when the link was added
  absl::Status error;     // of the last greeting

  // These members belong to the running greeting.
  std::unique_ptr<carepb::Care::Stub> stub;
  bool needs_channel = true;
  std::unique_ptr<grpc::ClientContext> context;
  carepb::Identity request;
  carepb::Identity answer;
};

Neighbours::Neighbours(std::shared_ptr<const Credentials> credentials, const Clock& clock,
                       Listener listener)
    : options_{.credentials = std::move(credentials), .backoff_max = kGreetingTimeout},
      clock_(clock),
      listener_(std::move(listener)) {}

Neighbours::~Neighbours() {
  for (const auto& [server, link] : links_) link->context->TryCancel();
  MutexLock lock(mutex_);
  for (const auto& [server, link] : links_) {
    while (link->is_running) answered_.Wait(mutex_);
  }
}

void Neighbours::Greet(const std::map<ServerId, Target>& targets, const carepb::Health& own,
                       bool only_new) {
  // gRPC may run callbacks when a call begins or a channel ends, so neither happens under the lock.
  std::map<ServerId, Link*> due;
  std::vector<std::unique_ptr<Link>> ended;
  {
    const Duration now = clock_.Now();
    MutexLock lock(mutex_);
    std::erase_if(signs_, [now](const auto& one) { return now - one.second.at > kSignAgeMax; });
    for (auto& [server, link] : links_) {
      const auto found = targets.find(server);
      const bool is_current =
          found != targets.end() && found->second.address == link->target.address;
      if (!is_current && !link->is_running) ended.push_back(std::move(link));
    }
    std::erase_if(links_, [](const auto& one) { return one.second == nullptr; });
    for (const auto& [server, target] : targets) {
      if (!CheckStoreAddress(target.address).ok()) continue;
      std::unique_ptr<Link>& link = links_[server];
      if (link == nullptr) {
        link = std::make_unique<Link>();
        link->worked_at = now;
      }
      if (link->is_running || (only_new && link->has_worked)) continue;
      link->target = target;
      link->is_running = true;
      due[server] = link.get();
    }
  }
  for (const auto& [server, link] : due) Start(server, *link, own);
}

void Neighbours::Hear(const carepb::Health& health) {
  const ServerId server = ServerId::Of(health.server());
  if (server.id == 0 || health.ByteSizeLong() > kHealthBytesMax) return;
  if (listener_ != nullptr) listener_(health);
  MutexLock lock(mutex_);
  if (signs_.size() < kSignsMax || signs_.contains(server)) signs_[server] = {health, clock_.Now()};
}

HealthMap Neighbours::Heard() const {
  HealthMap heard;
  MutexLock lock(mutex_);
  for (const auto& [server, sign] : signs_) {
    if (clock_.Now() - sign.at <= kSignAgeMax) heard[server] = sign.health;
  }
  return heard;
}

void Neighbours::AddBrokenLinks(carepb::Health& own) const {
  MutexLock lock(mutex_);
  for (const auto& [server, link] : links_) {
    if (link->error.ok() || own.broken_links_size() == kBrokenLinksMax) continue;
    carepb::BrokenLink& broken = *own.add_broken_links();
    broken.mutable_to()->set_is_scheduler(server.is_scheduler);
    broken.mutable_to()->set_id(server.id);
    broken.mutable_to()->set_address(link->target.address);
    broken.set_error(SafeText(link->error));
    broken.set_broken_ms((clock_.Now() - link->worked_at) / std::chrono::milliseconds(1));
    broken.set_fails_in_tls(IsCertain(TlsFailureOf(link->error)));
  }
}

std::map<uint64_t, carepb::Greeting> Neighbours::Greetings() const {
  std::map<uint64_t, carepb::Greeting> greetings;
  MutexLock lock(mutex_);
  for (const auto& [server, link] : links_) {
    if (server.is_scheduler || (!link->has_worked && link->error.ok())) continue;
    carepb::Greeting& greeting = greetings[server.id];
    greeting.set_address(link->target.address);
    const bool has_lasted = clock_.Now() - link->worked_at > kStallMax;
    if (!link->has_worked || has_lasted) greeting.set_error(SafeText(link->error));
  }
  return greetings;
}

void Neighbours::Start(ServerId server, Link& link, const carepb::Health& own) {
  if (link.needs_channel)
    link.stub = carepb::Care::NewStub(MakeClientChannel(link.target.address, options_));
  link.context = std::make_unique<grpc::ClientContext>();
  SetDeadline(*link.context, kGreetingTimeout);
  link.request.set_cluster_id(link.target.cluster_id);
  link.request.set_store_id(server.id);
  *link.request.mutable_health() = own;
  link.stub->async()->Greet(
      link.context.get(), &link.request, &link.answer, [this, &link](const grpc::Status& status) {
        const Attempt attempt = {.address = link.target.address, .timeout = kGreetingTimeout};
        OnAnswer(link, StatusOfAttempt(attempt, status, nullptr));
      });
}

void Neighbours::OnAnswer(Link& link, absl::Status status) {
  if (status.ok()) status = CheckRelease(link.answer.health(), "the server");
  if (status.ok()) Hear(link.answer.health());
  if (absl::IsUnimplemented(status)) status = absl::OkStatus();  // It is a student's server.
  // A channel that has failed would pause before it connects again, and keep an old IP address.
  link.needs_channel = !status.ok();
  // A stalled server takes no messages either, and the network is not to blame for that.
  if (status.ok() && link.has_worked && link.target.has_broken_stream &&
      StateOf(link.answer.health()) != State::kStalled) {
    status = Unavailable(
        "it answers, but takes no Raft messages, which go to its cluster.listen if that is set");
  }
  MutexLock lock(mutex_);
  link.error = std::move(status);
  if (link.error.ok()) {
    link.has_worked = true;
    link.worked_at = clock_.Now();
  }
  link.is_running = false;
  answered_.NotifyAll();
}

}  // namespace tinykv::control
