#include "stage3-multiraft/scheduler/service/timestamp_oracle.h"

#include <algorithm>
#include <utility>

#include "common/base/check.h"
#include "common/base/status.h"
#include "common/storage/clock_history.h"

namespace tinykv::scheduler {

void TimestampOracle::Begin(raft::Term term, int64_t saved_ms) {
  MutexLock lock(mutex_);
  term_ = term;
  window_.emplace(saved_ms);
  reached_ms_ = saved_ms;
  latest_ms_ = saved_ms;
  latest_at_ = clock_.Now();
}

void TimestampOracle::End() {
  MutexLock lock(mutex_);
  window_.reset();
}

bool TimestampOracle::HasTerm() {
  MutexLock lock(mutex_);
  return window_.has_value();
}

std::optional<int64_t> TimestampOracle::NextBound() {
  MutexLock lock(mutex_);
  TKV_CHECK(window_.has_value());
  // No other call may keep the date. A request can arrive before the date has been checked.
  const int64_t date_ms = date_.NowMillis();
  const int64_t continued_ms = ContinuedMillis();
  const bool is_far_ahead = continued_ms - date_ms > kUsualLeadMaxMs;
  if (std::exchange(is_far_ahead_, is_far_ahead) != is_far_ahead || date_ms > continued_ms) {
    latest_ms_ = std::max(date_ms, continued_ms);
    latest_at_ = clock_.Now();
  }
  return window_->NextBound(SteadyMillis());
}

void TimestampOracle::Extend(int64_t saved_ms) {
  MutexLock lock(mutex_);
  TKV_CHECK(window_.has_value());
  window_->Extend(saved_ms);
}

uint64_t TimestampOracle::NowMillis() {
  MutexLock lock(mutex_);
  return static_cast<uint64_t>(std::max(SteadyMillis(), reached_ms_));
}

uint64_t TimestampOracle::taken() {
  MutexLock lock(mutex_);
  return taken_;
}

asio::awaitable<absl::StatusOr<schedulerpb::Timestamp>> TimestampOracle::Take(uint32_t count) {
  TKV_CO_ASSIGN_OR_RETURN(const Taken taken, TakeFromWindow(count));
  // Only the leader of this term gets a reader. Unless it is alone or trusts its lease, this takes
  // a round of heartbeats. The storage also accepts the next term if this member leads again, which
  // does no harm: no other member can have led in between.
  kvrpcpb::Context context;
  context.set_term(taken.term);
  const auto reader = co_await storage_.Reader(context);
  TKV_CO_RETURN_IF_ERROR(reader.status());
  co_return taken.timestamp;
}

absl::StatusOr<TimestampOracle::Taken> TimestampOracle::TakeFromWindow(uint32_t count) {
  MutexLock lock(mutex_);
  if (!window_) return Unavailable("this scheduler is not the leader");
  TKV_ASSIGN_OR_RETURN(const schedulerpb::Timestamp timestamp,
                       window_->Take(count, SteadyMillis()));
  taken_ += count;
  reached_ms_ = timestamp.physical();
  return Taken{.timestamp = timestamp, .term = term_};
}

int64_t TimestampOracle::SteadyMillis() const {
  return std::max(date_.NowMillis(), ContinuedMillis());
}

int64_t TimestampOracle::ContinuedMillis() const {
  const int64_t passed_ms = (clock_.Now() - latest_at_) / std::chrono::milliseconds(1);
  // Run slow, so that the date catches up. If that takes long, times to live must stay right.
  return latest_ms_ + passed_ms - passed_ms / (is_far_ahead_ ? kFarLeadSlowness : 2);
}

}  // namespace tinykv::scheduler
