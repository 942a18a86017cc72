#include "common/server/signals.h"

#include <pthread.h>
#include <unistd.h>

#include <condition_variable>
#include <csignal>
#include <cstring>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

#include "common/base/log.h"
#include "common/base/replaceable.h"
#include "common/base/strings.h"
#include "common/env/clock.h"
#include "common/server/process_output.h"
#include "common/server/server_main.h"

namespace tinykv {
namespace {

constexpr Duration kSameSignalWithin = std::chrono::seconds(1);
constexpr Duration kStopTimeAfterSameSignal = std::chrono::seconds(10);

struct StopRequest {
  std::mutex mutex;
  std::condition_variable made;
  bool is_made = false;
};

// The result is never destroyed, because a signal may arrive while the process exits.
StopRequest& StopRequestOfProcess() {
  static StopRequest* const request = std::make_unique<StopRequest>().release();
  return *request;
}

sigset_t HandledSignals() {
  sigset_t signals;
  sigemptyset(&signals);
  for (const int number : {SIGTERM, SIGINT, SIGQUIT, SIGHUP, SIGUSR1, SIGUSR2}) {
    sigaddset(&signals, number);
  }
  return signals;
}

std::string NameOfSignal(int number) { return Concat("SIG", sigabbrev_np(number)); }

// Handles the other signals until a stop signal arrives, and returns it. Returns nothing at the
// deadline.
std::optional<int> NextStopSignal(std::optional<Duration> deadline = std::nullopt) {
  const sigset_t signals = HandledSignals();
  while (true) {
    const Duration left = deadline ? *deadline - SystemClock().Now() : std::chrono::hours(1);
    if (left <= Duration(0)) return std::nullopt;
    const auto seconds = std::chrono::floor<std::chrono::seconds>(left);
    const timespec time = {.tv_sec = seconds.count(), .tv_nsec = (left - seconds).count()};
    const int number = sigtimedwait(&signals, nullptr, &time);
    if (number == SIGHUP || number == SIGUSR1) {
      ReopenOutputFiles();
      log::Info("opens the log again if it is a file", {{"signal", NameOfSignal(number)}});
    } else if (number == SIGUSR2) {
      log::Info("ignored a signal", {{"signal", NameOfSignal(number)}});
    } else if (number > 0) {
      return number;
    }
  }
}

void ReceiveSignals() {
  pthread_setname_np(pthread_self(), "signals");
  int number = NextStopSignal().value();
  log::Info("stopping", {{"signal", NameOfSignal(number)}});
  const Duration began = SystemClock().Now();
  StopRequest& request = StopRequestOfProcess();
  {
    const std::lock_guard lock(request.mutex);
    request.is_made = true;
  }
  request.made.notify_all();

  std::optional<Duration> deadline;
  while (const std::optional<int> next = NextStopSignal(deadline)) {
    number = *next;
    if (SystemClock().Now() - began > kSameSignalWithin) break;
    deadline = began + kStopTimeAfterSameSignal;
  }
  log::Warning("ends at once after a second signal", {{"signal", NameOfSignal(number)}});
  EndBySignal(number);
}

}  // namespace

void BlockSignals() {
  const sigset_t signals = HandledSignals();
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  std::signal(SIGPIPE, SIG_IGN);
  std::signal(SIGXFSZ, SIG_IGN);
}

void StartSignalThread() { std::thread(ReceiveSignals).detach(); }

void EndBySignal(int number) {
  std::signal(number, SIG_DFL);
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, number);
  pthread_sigmask(SIG_UNBLOCK, &signals, nullptr);
  std::raise(number);
  _exit(128 + number);  // The first process of a container survives its own signals.
}

TKV_REPLACEABLE bool WaitForStopSignal(Duration timeout) {
  StopRequest& request = StopRequestOfProcess();
  std::unique_lock lock(request.mutex);
  return request.made.wait_for(lock, timeout, [&] { return request.is_made; });
}

}  // namespace tinykv
