// Task 3c-timestamps asks a scheduler for timestamps. Its clock jumps, and sometimes another
// scheduler takes over. The task knows the highest timestamp that may be in use.
#include <algorithm>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "common/base/strings.h"
#include "graders/stage3/drawn_program.h"
#include "graders/stage3/scheduler_promises.h"
#include "graders/stage3/scheduler_tasks.h"
#include "graders/task/values.h"
#include "stage3-multiraft/scheduler/timestamp_window.h"

namespace tinykv::grading {
namespace timestamps {

using scheduler::TimestampWindow;

constexpr uint32_t kLogicals = TimestampWindow::kLogicals;
// A timestamp must fit into one signed number, also after many jumps of the clock.
constexpr uint64_t kStartMsMax = uint64_t{1} << 44;
constexpr uint64_t kJumpMsMax = uint64_t{1} << 33;

class Session {
 public:
  Session(const DrawnProgram& program, std::vector<std::string>& done)
      : done_(done), now_ms_(static_cast<int64_t>(10'000 + program.origin % kStartMsMax)) {}

  Result Do(Random& random) {
    MoveClock(random);
    const std::string clock = Concat("at ", now_ms_, " ms: ");
    enum Action { kTake, kRenew, kLoseAnswerAndTakeOver, kTakeOver };
    const Action action = DrawWeighted<Action>(
        random, {{kTake, 8}, {kRenew, 4}, {kLoseAnswerAndTakeOver, 1}, {kTakeOver, 1}});
    if (action == kTake) {
      const auto left = static_cast<uint64_t>(kLogicals - 1 - logical_);
      const auto count =
          static_cast<uint32_t>(Draw(random, {.high = std::numeric_limits<uint32_t>::max(),
                                              .limits = {kLogicals, left, left},
                                              .rare = 1 + random.Uniform(2)}));
      done_.push_back(Concat(clock, "take ", Counted(count, "timestamp")));
      return Take(count);
    }
    if (action == kRenew) {
      done_.push_back(Concat(clock, "renew the bound, which is ", bound_ms_, " ms"));
      return Renew(/*learns=*/true);
    }
    if (action == kLoseAnswerAndTakeOver) {
      done_.push_back(Concat(clock, "save a new bound, but lose the answer"));
      if (Result found = Renew(/*learns=*/false)) return found;
    }
    done_.push_back(Concat(clock, "another scheduler takes over, with the bound ", saved_ms_));
    window_ = TimestampWindow(saved_ms_);
    bound_ms_ = saved_ms_;
    physical_ = saved_ms_;
    logical_ = -1;
    return std::nullopt;
  }

 private:
  void MoveClock(Random& random) {
    enum Move { kForward, kBack, kToBound, kToSecondBeforeBound, kToLastTimestamp, kStay };
    const Move move = DrawWeighted<Move>(random, {{kForward, 2},
                                                  {kBack, 1},
                                                  {kToBound, 1},
                                                  {kToSecondBeforeBound, 1},
                                                  {kToLastTimestamp, 1},
                                                  {kStay, 4}});
    const auto distance = static_cast<int64_t>(
        Draw(random,
             {.high = kJumpMsMax, .usual = random.OneIn(2) ? 2U : 3100U, .limits = {1000, 3000}}));
    if (move == kForward) now_ms_ += distance;
    if (move == kBack) now_ms_ -= distance;
    // Chance rarely brings the clock close to the bound, or to the last timestamp.
    const int64_t beside = static_cast<int64_t>(random.Uniform(4)) - 2;
    if (move == kToBound && bound_ms_ > 0) now_ms_ = bound_ms_ + beside;
    if (move == kToSecondBeforeBound && bound_ms_ > 0) now_ms_ = bound_ms_ + beside - 1000;
    if (move == kToLastTimestamp && physical_ > 0) now_ms_ = physical_ + beside;
    now_ms_ = std::max<int64_t>(now_ms_, 1);
  }

  Result Renew(bool learns) {
    const std::optional<int64_t> bound = window_.NextBound(now_ms_);
    const int64_t latest = std::max(now_ms_, physical_);
    const std::optional<int64_t> expected = BoundAfter(latest);
    // After the last timestamp of a millisecond, both milliseconds count as the next timestamp.
    const bool is_between = logical_ == kLogicals - 1 && now_ms_ <= physical_;
    const bool is_close = bound == BoundAfter(latest + 1);
    if (bound != expected && !(is_between && is_close)) {
      const std::string sentence =
          Concat("NextBound() returns ", bound ? std::to_string(*bound) : "nothing",
                 ", but must return ", expected ? std::to_string(*expected) : "nothing",
                 ": the next timestamp belongs to ", latest, " ms");
      if (Result found = is_close ? Remark(promise::kNextBound, sentence)
                                  : Wrong(promise::kNextBound, sentence))
        return found;
    }
    CountWork("bounds");
    if (!bound) return std::nullopt;
    saved_ms_ = *bound;
    if (!learns) return std::nullopt;
    window_.Extend(saved_ms_);
    bound_ms_ = saved_ms_;
    return std::nullopt;
  }

  std::optional<int64_t> BoundAfter(int64_t latest) const {
    if (bound_ms_ - latest >= 1000) return std::nullopt;
    return latest + 3000;
  }

  Result Take(uint32_t count) {
    const absl::StatusOr<schedulerpb::Timestamp> taken = window_.Take(count, now_ms_);
    if (count == 0 || count > kLogicals) {
      if (absl::IsInvalidArgument(taken.status())) return std::nullopt;
      // If the window is used up, too, the contract allows either error.
      const bool is_used_up = std::max(now_ms_, physical_ + 1) >= bound_ms_;
      if (is_used_up && absl::IsUnavailable(taken.status())) return std::nullopt;
      return Wrong(promise::kTakeErrors, "Take() must return kInvalidArgument: it gives out 1 to ",
                   kLogicals, " timestamps");
    }
    const bool fits = logical_ + count < kLogicals;
    const int64_t physical = now_ms_ > physical_ ? now_ms_ : physical_ + (fits ? 0 : 1);
    if (!taken.ok()) {
      if (physical >= bound_ms_ && absl::IsUnavailable(taken.status())) return std::nullopt;
      return Wrong(promise::kTakeErrors, "Take() fails although all timestamps before ", bound_ms_,
                   " ms are reserved: ", MessageOf(taken.status()));
    }
    return Check(*taken, count, physical);
  }

  Result Check(const schedulerpb::Timestamp& highest, uint32_t count, int64_t physical) {
    const int64_t first = highest.logical() - count + 1;
    const std::string returned =
        Concat("Take() returns ", highest.physical(), " ms, number ", highest.logical());
    if (first < 0 || highest.logical() >= kLogicals) {
      return Wrong(promise::kConsecutive, returned,
                   ", but each millisecond has only the numbers 0 to ", kLogicals - 1,
                   ", and the caller gets ", count, " of them");
    }
    if (highest.physical() >= bound_ms_) {
      return Wrong(promise::kTakeErrors, returned, ", but only timestamps before ", bound_ms_,
                   " ms are reserved: the next scheduler could return the same");
    }
    if (highest.physical() < physical_ || (highest.physical() == physical_ && first <= logical_)) {
      return Wrong(promise::kHigher, returned, ", and the caller gets all numbers from ", first,
                   "; but timestamps before ", physical_, " ms, number ", logical_ + 1,
                   ", may be in use already");
    }
    if (highest.physical() != physical) {
      return Wrong(promise::kConsecutive, returned, ", but these timestamps belong to ", physical,
                   " ms: they follow the clock, or else the last timestamp");
    }
    const int64_t next = physical == physical_ ? logical_ + 1 : 0;
    if (first != next) {
      Result found = Remark(promise::kConsecutive, returned,
                            ", but the first of these timestamps must be number ", next,
                            ", which follows the last one");
      if (found) return found;
    }
    CountWork("requests for timestamps");
    physical_ = highest.physical();
    logical_ = highest.logical();
    return std::nullopt;
  }

  std::vector<std::string>& done_;
  TimestampWindow window_{0};
  int64_t now_ms_;
  int64_t saved_ms_ = 0;  // the bound that the next scheduler will find
  int64_t bound_ms_ = 0;  // the bound that this scheduler knows
  // The highest timestamp that may be in use.
  int64_t physical_ = 0;
  int64_t logical_ = -1;
};

Result RunSeed(uint64_t seed) {
  return CheckDrawn(seed, 40, [](const DrawnProgram& program, std::vector<std::string>& done) {
    Session session(program, done);
    for (const uint64_t step : program.steps) {
      Random random(step);
      if (Result found = session.Do(random)) return found;
    }
    return Result();
  });
}

}  // namespace timestamps

Task SchedulerTimestamps() { return {.id = "3c-timestamps", .run = timestamps::RunSeed}; }

}  // namespace tinykv::grading
