#include "common/env/clock.h"

#include <ctime>

#include "common/base/replaceable.h"

namespace tinykv {
namespace {

class RealClock final : public Clock {
 public:
  // Unlike steady_clock, this clock counts a suspend. A lease must expire while a machine sleeps.
  Duration Now() const override {
    timespec now = {};
    clock_gettime(CLOCK_BOOTTIME, &now);
    return std::chrono::seconds(now.tv_sec) + Duration(now.tv_nsec);
  }

  int64_t UnixMillis() const override {
    const auto date = std::chrono::system_clock::now().time_since_epoch();
    return std::chrono::duration_cast<std::chrono::milliseconds>(date).count();
  }
};

}  // namespace

TKV_REPLACEABLE Clock& SystemClock() {
  static RealClock clock;
  return clock;
}

}  // namespace tinykv
