#include "stage4-txn/server/garbage_collector.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "common/base/log.h"
#include "common/base/status.h"
#include "common/env/coroutine.h"
#include "common/env/wait_for.h"
#include "common/storage/timestamp.h"

namespace tinykv {
namespace {

constexpr Monitor::Job kGarbageJob = {
    .name = "gc",
    .trouble = "cannot delete old versions",
    .remedy = "remove this cause; the store tries again within a minute",
    .expiry = std::chrono::hours(24),
    .is_remote = true};

}  // namespace

GarbageCollector::GarbageCollector(Database& database, const txn::VerifiedCalls& calls,
                                   Duration keep, uint64_t seed, bool is_manual, Monitor& monitor,
                                   std::function<bool()> may_raise)
    : database_(database),
      calls_(calls),
      keep_(keep),
      is_manual_(is_manual),
      monitor_(monitor),
      may_raise_(std::move(may_raise)),
      random_(seed),
      thread_(MakeThreadExecutor({.threads = 1, .name = "garbage"})) {
  thread_->Post([this, &thread = *thread_] { Work(thread); });
}

GarbageCollector::~GarbageCollector() {
  stop_.request_stop();
  thread_.reset();
}

void GarbageCollector::Work(Executor& thread) {
  const absl::Status status = WaitFor(InlineExecutor(), CollectIfNecessary());
  if (!status.ok() && !stop_.stop_requested()) {
    log::Warning("could not delete old versions; this will be tried again", {{"error", status}});
  }
  if (!stop_.stop_requested()) monitor_.Report(kGarbageJob, status);
  // The stores look at different moments, so that usually only one of them begins.
  const Duration longest = std::min<Duration>(keep_ / 10, std::chrono::seconds(30));
  const auto pause = Duration(random_.Between(longest.count() / 2, longest.count()));
  thread.PostAfter(pause, [this, &thread] { Work(thread); });
}

asio::awaitable<absl::Status> GarbageCollector::CollectIfNecessary() {
  TKV_CO_ASSIGN_OR_RETURN(const uint64_t oldest, co_await database_.OldestTimestamp());
  // A restart may have interrupted the last round. In the manual mode, no next one may ever come.
  if (!collected_) collected_ = is_manual_ ? 0 : oldest;
  // A safe point that is new since the last look belongs to a round that may still come here.
  const uint64_t due = is_manual_ ? oldest : std::exchange(seen_, oldest);
  if (is_unfinished_ || due > std::max(*collected_, calls_.collected())) {
    TKV_CO_RETURN_IF_ERROR(co_await Collect(oldest));
  }
  if (is_manual_ || !may_raise_()) co_return absl::OkStatus();
  TKV_CO_ASSIGN_OR_RETURN(const Snapshot now, co_await database_.Read());
  const auto keep =
      static_cast<uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(keep_).count());
  if (MillisecondsOf(now.timestamp()) < MillisecondsOf(oldest) + keep + keep / 4) {
    co_return absl::OkStatus();
  }
  co_return co_await Collect(now.timestamp() - (keep << kLogicalBits));
}

asio::awaitable<absl::Status> GarbageCollector::Collect(uint64_t wanted) {
  is_unfinished_ = true;
  TKV_CO_RETURN_IF_ERROR(co_await database_.CollectGarbage(wanted, stop_.get_token()));
  is_unfinished_ = false;
  // A hold may have kept the safe point lower, and a client may have raised it since.
  TKV_CO_ASSIGN_OR_RETURN(const uint64_t oldest, co_await database_.OldestTimestamp());
  const uint64_t reached = std::min(wanted, oldest);
  if (reached > collected_) log::Info("deleted old versions", {{"safe_point", reached}});
  collected_ = reached;
  co_return absl::OkStatus();
}

}  // namespace tinykv
