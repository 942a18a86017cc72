#include "common/server/process_output.h"

#include <unistd.h>

#include <atomic>
#include <fstream>
#include <memory>
#include <utility>

#include "common/base/check.h"
#include "common/base/log_output.h"
#include "common/base/replaceable.h"
#include "common/server/output_queue.h"

namespace tinykv {
namespace {

constexpr Duration kLogBeforeOutputTimeout = std::chrono::seconds(1);
constexpr Duration kLastLinesTimeout = std::chrono::seconds(3);

struct StandardQueues {
  OutputQueue output{STDOUT_FILENO};
  OutputQueue errors{STDERR_FILENO};
};

// The queues are never destroyed, because their threads may be blocked when the process ends.
std::atomic<StandardQueues*> standard_queues = nullptr;

bool HasDebugger() {
  std::ifstream status("/proc/self/status");
  for (std::string line; std::getline(status, line);) {
    if (line.starts_with("TracerPid:")) return line != "TracerPid:\t0";
  }
  return false;
}

}  // namespace

void StartOutputQueues() {
  TKV_CHECK(standard_queues.load() == nullptr);
  standard_queues = std::make_unique<StandardQueues>().release();
  // A breakpoint stops all threads, and the lines before it should be visible then.
  if (HasDebugger()) return;
  log::SetOutput([](std::string line) { standard_queues.load()->errors.Add(std::move(line)); });
}

const OutputQueue* LogQueue() {
  const StandardQueues* queues = standard_queues.load();
  return queues == nullptr ? nullptr : &queues->errors;
}

TKV_REPLACEABLE void PrintLine(const std::string& text) {
  standard_queues.load()->errors.Flush(kLogBeforeOutputTimeout);
  standard_queues.load()->output.Add(text + '\n');
}

TKV_REPLACEABLE void PrintErrorLine(const std::string& text) {
  standard_queues.load()->errors.Add(text + '\n');
}

void ReopenOutputFiles() {
  standard_queues.load()->errors.Reopen();
  standard_queues.load()->output.Reopen();
}

TKV_REPLACEABLE void FlushOutput() {
  const Duration deadline = SystemClock().Now() + kLastLinesTimeout;
  standard_queues.load()->errors.Flush(kLastLinesTimeout);
  standard_queues.load()->output.Flush(deadline - SystemClock().Now());
}

}  // namespace tinykv
