#include "graders/txn/client_plan.h"

#include <algorithm>
#include <chrono>

#include "common/base/strings.h"
#include "graders/task/fields.h"
#include "graders/task/property.h"

namespace tinykv::grading {

std::ostream& operator<<(std::ostream& out, const ClientPlan& plan) {
  const auto [options, round_trip] = DrawTiming(plan.seed);
  out << "a transaction has about " << Counted(plan.keys, "key");
  if (plan.bytes != 0) out << " and " << plan.bytes << " bytes";
  out << " in at most " << Counted(plan.regions, "region") << '\n';
  if (plan.others != 0) out << "other transactions: " << plan.others << '\n';
  return out << "options: deadline " << MillisText(options.deadline) << ", lock_ttl "
             << MillisText(options.lock_ttl) << ", lock_wait_max "
             << MillisText(options.lock_wait_max) << ", backoff_max "
             << MillisText(options.backoff_max) << ", batch_bytes " << options.batch_bytes
             << "\na round trip takes at most " << MillisText(round_trip) << '\n';
}

Result CheckClientPlan(uint64_t seed, const ClientRanges& ranges,
                       const std::function<Result(const ClientPlan&)>& run) {
  constexpr uint64_t kFaultSeeds = 1 << 20;
  const rc::Gen<ClientPlan> plans = Build<ClientPlan>(
      Set(&ClientPlan::seed, rc::gen::just(seed)),
      Set(&ClientPlan::faults, Any({.high = kFaultSeeds, .usual = kFaultSeeds})),
      Set(&ClientPlan::bytes, Any(ranges.bytes)), Set(&ClientPlan::keys, Any(ranges.keys)),
      Set(&ClientPlan::regions, Any(ranges.regions)), Set(&ClientPlan::others, Any(ranges.others)));
  return CheckProgram<ClientPlan>(seed, plans, run);
}

Timing DrawTiming(uint64_t seed) {
  Random random(~seed);
  const auto draw = [&](const Values& values) {
    return static_cast<int64_t>(Draw(random, values));
  };
  TransactionOptions options = {
      .deadline = kUsualTxnDeadline, .seed = seed, .isolation = IsolationLevel::kSnapshot};
  if (!random.OneIn(4)) {
    options.lock_ttl =
        std::chrono::milliseconds(draw({.low = 200, .high = 100'000, .usual = 5000, .rare = 2}));
    options.deadline = options.lock_ttl * draw({.low = 1, .high = 40, .usual = 24}) / 4;
    options.backoff_max = options.deadline / draw({.low = 50, .high = 400, .usual = 200});
    options.backoff_min = options.backoff_max / draw({.low = 1, .high = 100, .usual = 50});
    options.lock_wait_max = options.backoff_max * draw({.high = 40, .usual = 12}) / 4;
    options.batch_bytes = random.OneIn(4) ? Draw(random, {.high = 1 << 21, .usual = 1 << 20}) : 0;
  }
  const int64_t round_trips = draw({.low = 50, .high = 5000, .usual = 5000});
  return {options, std::min(options.lock_ttl, options.deadline) / round_trips};
}

std::string MillisText(Duration duration) {
  const int64_t tenths = std::chrono::abs(duration) / std::chrono::microseconds(100);
  return Concat(duration < Duration::zero() ? "-" : "", tenths / 10, '.', tenths % 10, " ms");
}

}  // namespace tinykv::grading
