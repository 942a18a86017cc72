#include "common/client/txn/change_stream.h"

#include <algorithm>

#include "common/base/status.h"
#include "common/client/txn/change_backlog.h"
#include "common/client/txn/change_page.h"
#include "common/client/txn/lock_quota.h"
#include "common/client/txn/services.h"
#include "common/client/txn/timed_operation.h"
#include "common/client/txn/txn_status.h"
#include "common/env/coroutine.h"

namespace tinykv {

asio::awaitable<absl::StatusOr<std::vector<Change>>> ChangeStream::Next() {
  // After an error, the backlog is gone. One that a copy of the stream shares is left to that copy.
  std::shared_ptr<ChangeBacklog> backlog = std::move(backlog_);
  if (backlog.use_count() != 1) {
    TKV_CO_ASSIGN_OR_RETURN(backlog, co_await ReadBacklog());
  }
  TKV_CO_ASSIGN_OR_RETURN(std::vector<Change> changes, backlog->Take());
  timestamp_ = std::max(timestamp_, backlog->taken_until());
  if (timestamp_ < backlog->until()) backlog_ = std::move(backlog);
  if (changes.empty()) co_await SleepFor(services_->executor, options_.interval);
  co_return changes;
}

asio::awaitable<absl::StatusOr<std::shared_ptr<ChangeBacklog>>> ChangeStream::ReadBacklog() {
  // Each transaction that commits before this timestamp has written its records or its locks.
  TKV_CO_ASSIGN_OR_RETURN(const uint64_t now, co_await services_->cluster.Timestamp());
  auto backlog = std::make_shared<ChangeBacklog>(now, options_);
  kvextpb::ChangesRequest request;
  request.set_start_key(start_);
  request.set_end_key(end_);
  request.set_after(timestamp_);
  while (now > timestamp_ && (end_.empty() || request.start_key() < end_)) {
    request.set_until(backlog->until());
    TKV_CO_ASSIGN_OR_RETURN(kvextpb::ChangesResponse page,
                            co_await ReadChangePage(*services_, request));
    for (kvextpb::Change& found : *page.mutable_changes()) {
      Change change = {.timestamp = found.commit_version(), .key = std::move(*found.mutable_key())};
      if (found.has_value()) change.value = std::move(*found.mutable_value());
      backlog->Add(std::move(change));
    }
    if (page.next_key().empty()) break;
    request.set_start_key(page.next_key());
    request.set_start_version(page.next_version());
  }
  co_return backlog;
}

asio::awaitable<absl::StatusOr<kvextpb::ChangesResponse>> ReadChangePage(
    Services& shared, kvextpb::ChangesRequest request) {
  TimedOperation operation(shared);
  Services& services = operation.services();
  RetrySchedule schedule = services.NewSchedule();
  while (true) {
    auto page = co_await services.cluster.Call(KeySpan(request.start_key()), request);
    absl::Status obstacle = page.status();
    if (page.ok()) {
      if (page->has_error()) co_return StatusOf(page->error());
      if (page->locks().empty()) co_return page;
      LockQuota quota;
      for (const kvrpcpb::LockInfo& lock : page->locks()) {
        kvrpcpb::KeyError met;
        *met.mutable_locked() = lock;
        if (!quota.Admits(met)) continue;
        obstacle.Update(co_await services.SettleOrPass(std::move(met), request.until(), schedule,
                                                       *request.mutable_context()));
      }
    }
    TKV_CO_RETURN_IF_ERROR(co_await services.PauseAfter(std::move(obstacle), schedule));
  }
}

}  // namespace tinykv
