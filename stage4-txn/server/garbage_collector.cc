#include "stage4-txn/server/garbage_collector.h"

#include <chrono>

#include "common/base/log.h"
#include "common/base/status.h"
#include "common/env/coroutine.h"
#include "common/env/wait_for.h"
#include "common/storage/timestamp.h"

namespace tinykv {

GarbageCollector::GarbageCollector(Database& database, Duration keep, uint64_t seed)
    : database_(database),
      keep_(keep),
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
  // The stores look at different moments, so that usually only one of them begins.
  const auto pause = Duration(random_.Between(keep_.count() / 20, keep_.count() / 10));
  thread.PostAfter(pause, [this, &thread] { Work(thread); });
}

asio::awaitable<absl::Status> GarbageCollector::CollectIfNecessary() {
  TKV_CO_ASSIGN_OR_RETURN(const uint64_t oldest, co_await database_.OldestTimestamp());
  TKV_CO_ASSIGN_OR_RETURN(const Snapshot now, co_await database_.Read());
  const auto keep =
      static_cast<uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(keep_).count());
  if (!is_unfinished_ && MillisecondsOf(now.timestamp()) < MillisecondsOf(oldest) + 2 * keep) {
    co_return absl::OkStatus();
  }
  const uint64_t safe_point = now.timestamp() - (keep << kLogicalBits);
  is_unfinished_ = true;
  TKV_CO_RETURN_IF_ERROR(co_await database_.CollectGarbage(safe_point, stop_.get_token()));
  is_unfinished_ = false;
  TKV_CO_ASSIGN_OR_RETURN(const uint64_t reached, co_await database_.OldestTimestamp());
  if (reached > oldest) log::Info("deleted old versions", {{"safe_point", reached}});
  co_return absl::OkStatus();
}

}  // namespace tinykv
