#include "common/client/connection.h"

#include <algorithm>
#include <limits>

#include "common/base/status.h"

namespace tinykv {
namespace {

constexpr Duration kDeadlineMax = std::chrono::hours(24);

absl::Status CheckOptions(const ClientOptions& options) {
  if (options.deadline <= Duration::zero() || options.deadline > kDeadlineMax) {
    return InvalidArgument("deadline must be above 0 and at most a day");
  }
  if (options.attempts_max < 1) return InvalidArgument("attempts_max must be at least 1");
  if (options.backoff_min <= Duration::zero() || options.backoff_min > options.backoff_max) {
    return InvalidArgument("backoff_min must be above 0 and at most backoff_max");
  }
  if (options.message_bytes_max > static_cast<uint64_t>(std::numeric_limits<int>::max())) {
    return InvalidArgument("message_bytes_max must be below 2 GiB");
  }
  if (options.keepalive_interval < std::chrono::seconds(2)) {
    return InvalidArgument("keepalive_interval must be at least 2 s");
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::unique_ptr<Connection>> Connection::Open(const ClientOptions& options) {
  TKV_RETURN_IF_ERROR(CheckOptions(options));
  const ClientOptions bound = WithBinding(options);
  TKV_ASSIGN_OR_RETURN(auto routes, ClusterRoutes::Make(bound));
  return std::unique_ptr<Connection>(new Connection(bound, std::move(routes)));  // private ctor
}

Connection::Connection(const ClientOptions& options, std::unique_ptr<ClusterRoutes> routes)
    : options_(options),
      clock_(options.clock != nullptr ? options.clock : &SystemClock()),
      own_executor_(options.executor == nullptr
                        ? MakeThreadExecutor({.threads = 1, .name = "client-timers"})
                        : nullptr),
      executor_(options.executor != nullptr ? options.executor : own_executor_.get()),
      routes_(std::move(routes)),
      region_reader_(*routes_, *clock_),
      shortcuts_(Shortcuts::Make(options, *routes_)),
      gate_(std::make_shared<CallGate>(*clock_, *executor_, options.seed)) {}

void Connection::FindRegion(const Aim& aim, Duration timeout, Found done) {
  const auto after_scheduler = [this, aim, until = Now() + timeout, done](bool is_found) {
    if (is_found) return done(routes_->StoreToAsk(), absl::OkStatus());
    region_reader_.Read(aim, std::max(until - Now(), Duration::zero()), done);
  };
  if (!shortcuts_->FindRegion(aim, timeout, after_scheduler)) {
    region_reader_.Read(aim, timeout, std::move(done));
  }
}

Duration Connection::TimeoutOf(Duration remaining) const {
  if (!routes_->has_several_stores()) return remaining;
  return std::min(remaining, AttemptTimeout(options_));
}

bool Connection::LearnFromRefusal(const StoreRoute& asked, const errorpb::Error& error) {
  if (error.has_fresh_ticket()) {
    tickets_.Renew(asked, error.fresh_ticket(), Now());
    return true;
  }
  const uint64_t cluster = error.store_not_match().actual_cluster_id();
  return cluster != 0 && options_.cluster->Admit(asked.address, cluster).ok();
}

}  // namespace tinykv
