#include "stage3-multiraft/scheduler/service/timestamp_oracle.h"

#include <algorithm>

#include "common/base/check.h"
#include "common/base/status.h"

namespace tinykv::scheduler {

void TimestampOracle::Begin(raft::Term term, int64_t saved_ms) {
  MutexLock lock(mutex_);
  term_ = term;
  window_.emplace(saved_ms);
  reached_ms_ = saved_ms;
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
  const int64_t now_ms = date_.NowMillis();
  MutexLock lock(mutex_);
  TKV_CHECK(window_.has_value());
  return window_->NextBound(now_ms);
}

void TimestampOracle::Extend(int64_t saved_ms) {
  MutexLock lock(mutex_);
  TKV_CHECK(window_.has_value());
  window_->Extend(saved_ms);
}

uint64_t TimestampOracle::NowMillis() {
  const int64_t now_ms = date_.NowMillis();
  MutexLock lock(mutex_);
  return static_cast<uint64_t>(std::max(now_ms, reached_ms_));
}

uint64_t TimestampOracle::taken() {
  MutexLock lock(mutex_);
  return taken_;
}

asio::awaitable<absl::StatusOr<schedulerpb::Timestamp>> TimestampOracle::Take(uint32_t count) {
  TKV_CO_ASSIGN_OR_RETURN(const Taken taken, TakeFromWindow(count, date_.NowMillis()));
  // Only the leader of this term gets a reader. Under a lease, this takes about a microsecond. The
  // storage also accepts the next term if this member leads again, which does no harm: no other
  // member can have led in between.
  kvrpcpb::Context context;
  context.set_term(taken.term);
  const auto reader = co_await storage_.Reader(context);
  TKV_CO_RETURN_IF_ERROR(reader.status());
  co_return taken.timestamp;
}

absl::StatusOr<TimestampOracle::Taken> TimestampOracle::TakeFromWindow(uint32_t count,
                                                                       int64_t now_ms) {
  MutexLock lock(mutex_);
  if (!window_) return Unavailable("this scheduler is not the leader");
  TKV_ASSIGN_OR_RETURN(const schedulerpb::Timestamp timestamp, window_->Take(count, now_ms));
  taken_ += count;
  reached_ms_ = timestamp.physical();
  return Taken{.timestamp = timestamp, .term = term_};
}

}  // namespace tinykv::scheduler
