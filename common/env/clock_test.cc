#include "common/env/clock.h"

#include <gtest/gtest.h>
#include <linux/sched.h>
#include <sched.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <fstream>

namespace tinykv {
namespace {

constexpr int kHasCounted = 0;
constexpr int kHasNotCounted = 1;
constexpr int kCannotSuspend = 2;

// Returns the exit status of a child process that runs `body`.
template <typename Body>
int ExitStatusOf(Body body) {
  const pid_t child = fork();
  if (child == 0) _exit(body());
  int status = 0;
  return waitpid(child, &status, 0) == child && WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

// A leader's lease must end while its machine sleeps. For the processes in a time namespace, it can
// look as if the machine had slept for a year.
TEST(SystemClock, CountsASuspend) {
  const Duration before = SystemClock().Now();
  const int outcome = ExitStatusOf([before] {
    if (unshare(CLONE_NEWUSER | CLONE_NEWTIME) != 0) return kCannotSuspend;
    std::ofstream offsets("/proc/self/timens_offsets");
    if (!(offsets << "boottime 31536000 0" << std::flush)) return kCannotSuspend;
    return ExitStatusOf([before] {
      return SystemClock().Now() - before > std::chrono::days(364) ? kHasCounted : kHasNotCounted;
    });
  });
  if (outcome == kCannotSuspend) GTEST_SKIP() << "this system allows no time namespaces";
  EXPECT_EQ(outcome, kHasCounted);
}

}  // namespace
}  // namespace tinykv
