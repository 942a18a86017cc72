// Task 3c-timestamps asks a scheduler for timestamps. Its clock jumps, and sometimes another
// scheduler takes over. The task knows the highest timestamp that may be in use.
#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "common/base/strings.h"
#include "graders/stage3/scheduler_tasks.h"
#include "graders/task/described_program.h"
#include "graders/task/fields.h"
#include "graders/task/property.h"
#include "stage3-multiraft/scheduler/timestamp_window.h"

namespace tinykv::grading {
namespace timestamps {

namespace gen = rc::gen;
using scheduler::TimestampWindow;

constexpr uint32_t kLogicals = TimestampWindow::kLogicals;

struct Step {
  enum class Kind { kTake, kRenew, kReplace, kReplaceAfterSave };
  Kind kind = Kind::kTake;
  int64_t passed_ms = 0;  // The clock changes by this time before the step.
  // If this is not 0, the clock is instead this long before the bound. Chance rarely gets so close.
  int64_t before_bound_ms = 0;
  uint32_t count = 1;
};

struct Program {
  std::vector<Step> steps = {};
};

rc::Gen<Program> AnyProgram() {
  const auto step = Build<Step>(
      Set(&Step::kind, gen::weightedElement<Step::Kind>({{6, Step::Kind::kTake},
                                                         {4, Step::Kind::kRenew},
                                                         {1, Step::Kind::kReplace},
                                                         {1, Step::Kind::kReplaceAfterSave}})),
      Set(&Step::passed_ms, gen::weightedOneOf<int64_t>({{4, gen::element<int64_t>(0, 0, 1)},
                                                         {3, InRange<int64_t>(1, 3100)},
                                                         {1, InRange<int64_t>(-5000, 0)}})),
      Set(&Step::before_bound_ms,
          gen::weightedElement<int64_t>({{12, 0}, {2, 1}, {1, 2}, {1, 1000}})),
      Set(&Step::count,
          gen::element<uint32_t>(1, 1, 2, 100, kLogicals - 1, kLogicals, 0, kLogicals + 1)));
  return Build<Program>(
      Set(&Program::steps, gen::resize(20, gen::container<std::vector<Step>>(step))));
}

class Session {
 public:
  Session(const Program&, std::vector<std::string>& done) : done_(done) {}

  Result Do(const Step& step) {
    now_ms_ =
        step.before_bound_ms > 0 ? bound_ms_ - step.before_bound_ms : now_ms_ + step.passed_ms;
    now_ms_ = std::max<int64_t>(now_ms_, 1);
    const std::string clock = Concat("at ", now_ms_, " ms: ");
    switch (step.kind) {
      case Step::Kind::kTake:
        done_.push_back(Concat(clock, "take ", Counted(step.count, "timestamp")));
        return Take(step.count);
      case Step::Kind::kRenew:
        done_.push_back(Concat(clock, "renew the bound, which is ", bound_ms_, " ms"));
        return Renew(/*learns=*/true);
      case Step::Kind::kReplaceAfterSave:
        done_.push_back(Concat(clock, "save a new bound, but lose the answer"));
        if (Result found = Renew(/*learns=*/false)) return found;
        break;
      case Step::Kind::kReplace:
        break;
    }
    done_.push_back(Concat(clock, "another scheduler takes over, with the bound ", saved_ms_));
    window_ = TimestampWindow(saved_ms_);
    bound_ms_ = saved_ms_;
    physical_ = saved_ms_;
    logical_ = -1;
    return std::nullopt;
  }

  Result Finish() { return std::nullopt; }

 private:
  Result Renew(bool learns) {
    const std::optional<int64_t> bound = window_.NextBound(now_ms_);
    // Between two milliseconds, both of them count as the next timestamp.
    const int64_t latest = std::max(now_ms_, physical_);
    if (bound != BoundAfter(latest) && bound != BoundAfter(latest + 1)) {
      const std::optional<int64_t> expected = BoundAfter(latest);
      return Wrong(Concat("NextBound() returns ", bound ? std::to_string(*bound) : "nothing",
                          ", but must return ", expected ? std::to_string(*expected) : "nothing",
                          ": the next timestamp belongs to ", latest, " ms"));
    }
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
      return Wrong("Take() must return kInvalidArgument: no millisecond has so many timestamps");
    }
    const bool fits = logical_ + count < kLogicals;
    const int64_t physical = now_ms_ > physical_ ? now_ms_ : physical_ + (fits ? 0 : 1);
    if (!taken.ok()) {
      if (physical >= bound_ms_ && absl::IsUnavailable(taken.status())) return std::nullopt;
      return Wrong(Concat("Take() fails although all timestamps before ", bound_ms_,
                          " ms are reserved: ", MessageOf(taken.status())));
    }
    return Check(*taken, count, physical);
  }

  Result Check(const schedulerpb::Timestamp& highest, uint32_t count, int64_t physical) {
    const int64_t first = highest.logical() - count + 1;
    const std::string returned =
        Concat("Take() returns ", highest.physical(), " ms, number ", highest.logical());
    if (first < 0 || highest.logical() >= kLogicals) {
      return Wrong(Concat(returned, ", but each millisecond has only the numbers 0 to ",
                          kLogicals - 1, ", and the caller gets ", count, " of them"));
    }
    if (highest.physical() >= bound_ms_) {
      return Wrong(Concat(returned, ", but only timestamps before ", bound_ms_,
                          " ms are reserved: the next scheduler could return the same"));
    }
    if (highest.physical() < physical_ || (highest.physical() == physical_ && first <= logical_)) {
      return Wrong(Concat(returned, ", and the caller gets all numbers from ", first,
                          "; but timestamps before ", physical_, " ms, number ", logical_ + 1,
                          ", may be in use already"));
    }
    if (highest.physical() != physical) {
      return Wrong(Concat(returned, ", but these timestamps belong to ", physical,
                          " ms: they follow the clock, or else the last timestamp"));
    }
    physical_ = highest.physical();
    logical_ = highest.logical();
    return std::nullopt;
  }

  std::vector<std::string>& done_;
  TimestampWindow window_{0};
  int64_t now_ms_ = 10'000;
  int64_t saved_ms_ = 0;  // the bound that the next scheduler will find
  int64_t bound_ms_ = 0;  // the bound that this scheduler knows
  // The highest timestamp that may be in use.
  int64_t physical_ = 0;
  int64_t logical_ = -1;
};

std::ostream& operator<<(std::ostream& out, const Program& program) {
  return DescribeSteps<Session>(out, program);
}

Result RunSeed(uint64_t seed) { return CheckSteps<Session, Program>(seed, AnyProgram()); }

}  // namespace timestamps

Task SchedulerTimestamps() { return {.id = "3c-timestamps", .run = timestamps::RunSeed}; }

}  // namespace tinykv::grading
