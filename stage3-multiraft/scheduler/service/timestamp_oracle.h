// TimestampOracle gives out timestamps while this member leads the scheduler's Raft group.
//
// A deposed leader must not answer with a timestamp, because the next leader may already have given
// out higher ones. So a request first takes its timestamp, and then checks that this member still
// leads. If it does, no other member has led since the timestamp was taken.
//
// Thread-safety: safe. Requests for timestamps do not wait for the scheduler's actor.
#pragma once

#include <cstdint>
#include <optional>

#include <asio/awaitable.hpp>

#include "absl/status/statusor.h"
#include "common/base/mutex.h"
#include "common/storage/storage.h"
#include "proto/schedulerpb.pb.h"
#include "stage2-raftkv/raft/types.h"
#include "stage3-multiraft/scheduler/service/date.h"
#include "stage3-multiraft/scheduler/timestamp_window.h"

namespace tinykv::scheduler {

class TimestampOracle {
 public:
  // Both arguments must outlive this object.
  TimestampOracle(Storage& storage, const Clock& clock)
      : storage_(storage), clock_(clock), date_(clock) {}

  // Begins a term in which this member leads. `saved_ms` is the last bound that was saved. There
  // are no timestamps until the first call of Extend().
  void Begin(raft::Term term, int64_t saved_ms);
  // Ends the term. Take() then returns errors.
  void End();
  // Returns whether a term has begun and not ended.
  bool HasTerm();

  // These work like those of TimestampWindow. REQUIRES: a term has begun and not ended.
  std::optional<int64_t> NextBound();
  void Extend(int64_t saved_ms);

  // Returns the highest of `count` new timestamps. The others are those just below it, with the
  // same physical part. Errors: kInvalidArgument if `count` is 0 or too large; otherwise the caller
  // may try again.
  asio::awaitable<absl::StatusOr<schedulerpb::Timestamp>> Take(uint32_t count);

  // Returns the time that timestamps have reached, in milliseconds since 1970. No timestamp that
  // any leader has given out has a later one. REQUIRES: a term has begun.
  uint64_t NowMillis();
  // Returns the date, which timestamps may be ahead of.
  int64_t DateMillis() const { return date_.NowMillis(); }

  // Returns how many timestamps Take() has taken in all terms.
  uint64_t taken();

 private:
  struct Taken {
    schedulerpb::Timestamp timestamp;
    raft::Term term;
  };
  absl::StatusOr<Taken> TakeFromWindow(uint32_t count);
  // Returns the date. If timestamps are ahead of it, returns a time that continues them. They must
  // not stand still, because locks would not expire, and new leaders of regions would wait.
  int64_t SteadyMillis() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Returns the latest time plus a share of the time that has passed since.
  int64_t ContinuedMillis() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  Storage& storage_;
  const Clock& clock_;
  const Date date_;
  Mutex mutex_;
  uint64_t taken_ ABSL_GUARDED_BY(mutex_) = 0;
  int64_t reached_ms_ ABSL_GUARDED_BY(mutex_) = 0;
  // The latest time that NextBound() has seen, and when that was.
  int64_t latest_ms_ ABSL_GUARDED_BY(mutex_) = 0;
  Duration latest_at_ ABSL_GUARDED_BY(mutex_){0};
  bool is_far_ahead_ ABSL_GUARDED_BY(mutex_) = false;
  raft::Term term_ ABSL_GUARDED_BY(mutex_) = 0;
  std::optional<TimestampWindow> window_ ABSL_GUARDED_BY(mutex_);  // empty between two terms
};

}  // namespace tinykv::scheduler
