// This file has the first phase, and the heartbeats that keep its locks alive.
#include "common/client/txn/committer.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "common/client/txn/txn_status.h"
#include "common/env/coroutine.h"

namespace tinykv {

Committer::Committer(Services& services, const Transaction& txn)
    : running_(services.background),
      services_(services),
      writes_(txn.writes()),
      start_(txn.timestamp()),
      began_(txn.began()) {
  for (const auto& [key, write] : *writes_) open_keys_.push_back(key);
}

Committer::Step Committer::Prewrite(const Keys& keys, const RetrySchedule& schedule) {
  const KeySpan span(keys);
  std::optional<Duration> patience_end;
  while (true) {
    kvrpcpb::PrewriteRequest request = PrewriteFor(keys);
    TKV_CO_ASSIGN_OR_RETURN(const auto answer,
                            co_await services_.cluster.Call(span, std::move(request)));
    if (answer.errors().empty()) {
      if (answer.commit_version() != 0) committed_at_once_ = answer.commit_version();
      co_return absl::OkStatus();
    }
    if (!patience_end) patience_end = services_.clock.Now() + services_.options.lock_wait_max;
    TKV_CO_RETURN_IF_ERROR(co_await ClearWay(answer, *patience_end));
    if (schedule.Remaining(services_.clock.Now()) <= Duration::zero()) {
      co_return Unavailable("the time was not enough to remove all locks");
    }
  }
}

kvrpcpb::PrewriteRequest Committer::PrewriteFor(const Keys& keys) const {
  kvrpcpb::PrewriteRequest request;
  request.set_primary_lock(primary());
  request.set_start_version(start_);
  request.set_lock_ttl(TtlFromNow());
  // After a split, the count makes the store tell whether an earlier copy has committed.
  if (offers_one_phase_) request.set_key_count(static_cast<uint32_t>(writes_->size()));
  for (const std::string& key : keys) {
    const BufferedWrite& write = writes_->at(key);
    kvrpcpb::Mutation& mutation = *request.add_mutations();
    mutation.set_op(write.op);
    mutation.set_key(key);
    mutation.set_value(write.value);
  }
  return request;
}

Committer::Step Committer::ClearWay(const kvrpcpb::PrewriteResponse& answer,
                                    Duration patience_end) {
  for (const kvrpcpb::KeyError& error : answer.errors()) {
    if (error.has_conflict()) is_refused_ = true;
    if (!error.has_locked()) co_return StatusOf(error);
  }
  for (const kvrpcpb::KeyError& error : answer.errors()) {
    const absl::Status status = co_await services_.Settle(error);
    if (status.ok()) continue;
    if (!absl::IsUnavailable(status)) co_return status;
    const Duration left = patience_end - services_.clock.Now();
    // Only the older transaction waits, so two never wait for each other.
    if (error.locked().lock_version() < start_ || left <= Duration::zero()) {
      co_return Conflict(error.locked().key(), MessageOf(status));
    }
    const Duration waited = services_.options.lock_wait_max - left;
    const Duration pause = std::min(left, std::max(waited, services_.options.backoff_min));
    co_await SleepFor(services_.executor, pause);
    break;
  }
  co_return absl::OkStatus();
}

uint64_t Committer::TtlFromNow() const {
  const Duration ttl = services_.clock.Now() - began_ + services_.options.lock_ttl;
  return static_cast<uint64_t>(std::chrono::ceil<std::chrono::milliseconds>(ttl).count());
}

// The next heartbeat does not wait for the answer to the last one.
void Committer::ScheduleHeartbeat() {
  const Duration interval = std::max<Duration>(services_.options.lock_ttl / 3,
                                               std::chrono::milliseconds(1));
  services_.executor.PostAfter(interval, [weak = weak_from_this()] {
    const std::shared_ptr<Committer> self = weak.lock();
    if (self == nullptr || self->is_over_) return;
    self->services_.background.Start(SendHeartbeat(self));
    self->ScheduleHeartbeat();
  });
}

Committer::Step Committer::SendHeartbeat(std::shared_ptr<Committer> self) {
  kvrpcpb::TxnHeartBeatRequest request;
  request.set_primary_lock(self->primary());
  request.set_start_version(self->start_);
  request.set_advise_lock_ttl(self->TtlFromNow());
  const KeySpan span(self->primary());
  const auto answer = co_await self->services_.cluster.Call(span, std::move(request));
  co_return answer.status();
}

}  // namespace tinykv
