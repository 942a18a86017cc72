// Abseil's failure handler does not fit: it follows frame pointers, which optimized code lacks, and
// only one thread gets a stack for it. So this file uses only Abseil's symbolizer.
#include "common/server/crash_report.h"

#include <dlfcn.h>
#include <execinfo.h>
#include <link.h>
#include <poll.h>
#include <pthread.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <charconv>
#include <csignal>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <exception>
#include <memory>
#include <string_view>

#include "absl/base/config.h"
#include "absl/debugging/symbolize.h"
#include "common/base/check.h"
#include "common/server/output_queue.h"
#include "common/server/process_output.h"
#include "common/server/signal_stack.h"
#include "common/server/signals.h"

#if defined(ABSL_HAVE_ADDRESS_SANITIZER) || defined(ABSL_HAVE_THREAD_SANITIZER)
#define TINYKV_HAS_SANITIZER
#endif

extern "C" char etext;  // The linker puts this at the end of the program's code.

namespace tinykv {
namespace {

#ifdef TINYKV_HAS_SANITIZER
constexpr std::array kFatalSignals = {SIGABRT};
#else
constexpr std::array kFatalSignals = {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT, SIGTRAP, SIGSYS};
#endif

constexpr int kCrashFramesMax = 64;
// The report waits this long for the earlier lines, and for the reader of each of its own.
constexpr int kCrashWaitMillis = 1000;
// The process ends after this time even if the report hangs, for example on a disk.
constexpr unsigned kCrashReportSecondsMax = 10;

std::atomic<int> fatal_signal = SIGABRT;
std::atomic<bool> is_log_blocked = false;
CheckHandler next_check_handler = nullptr;
std::terminate_handler next_terminate_handler = nullptr;
uintptr_t program_base = 0;

// Everything from here to OnFatalSignal() runs in a signal handler, so it must not allocate.

// Returns whether a short line can be written without blocking.
bool LogTakesLine() {
  pollfd log = {.fd = STDERR_FILENO, .events = POLLOUT, .revents = 0};
  if (!is_log_blocked && poll(&log, 1, kCrashWaitMillis) == 0) is_log_blocked = true;
  return !is_log_blocked;
}

// CrashLine collects one line of the report. It cuts off what does not fit.
class CrashLine {
 public:
  CrashLine& Text(std::string_view text) {
    size_ += text.copy(bytes_.data() + size_, bytes_.size() - 1 - size_);
    return *this;
  }
  CrashLine& Number(uintptr_t number, int base) {
    std::array<char, 20> digits = {};
    const char* end = std::to_chars(digits.begin(), digits.end(), number, base).ptr;
    return Text({digits.data(), end});
  }
  void Print() {
    bytes_[size_++] = '\n';
    if (LogTakesLine() && write(STDERR_FILENO, bytes_.data(), size_) < 0) is_log_blocked = true;
  }

 private:
  std::array<char, 512> bytes_ = {};
  size_t size_ = 0;
};

// Limits the remaining time of the process, and lets the earlier lines of the log go first.
void BeginCrash() {
  static std::atomic<bool> has_begun = false;
  if (has_begun.exchange(true)) return;
  std::signal(SIGALRM, [](int) { EndBySignal(fatal_signal); });
  alarm(kCrashReportSecondsMax);
  const OutputQueue* queue = LogQueue();
  constexpr int kStepMillis = 10;
  for (int waited = 0; queue != nullptr && waited < kCrashWaitMillis; waited += kStepMillis) {
    if (queue->is_empty()) break;
    poll(nullptr, 0, kStepMillis);  // A handler cannot wait for a condition variable.
  }
}

void PrintFrame(int number, void* frame) {
  // A return address may already belong to the next function.
  const char* call = static_cast<const char*>(frame) - 1;
  std::array<char, 400> name = {};
  const bool has_name = absl::Symbolize(call, name.data(), static_cast<int>(name.size()));
  const auto address = reinterpret_cast<uintptr_t>(call);
  const bool is_in_program =
      address >= program_base && address < reinterpret_cast<uintptr_t>(&etext);
  const uintptr_t offset = address - (is_in_program ? program_base : 0);
  CrashLine line;
  line.Text("    #").Number(number, 10).Text(is_in_program ? " +0x" : " 0x").Number(offset, 16);
  line.Text(" ").Text(has_name ? name.data() : "?").Print();
}

void OnFatalSignal(int number, siginfo_t*, void* context) {
  // A second thread that crashes waits until the first has ended the process.
  static std::atomic<bool> is_reporting = false;
  while (is_reporting.exchange(true)) pause();
  fatal_signal = number;
  BeginCrash();
  std::array<char, 17> thread = {};
  prctl(PR_GET_NAME, thread.data());
  CrashLine title;
  title.Text("*** crashed with SIG").Text(sigabbrev_np(number));
  title.Text(" in the thread \"").Text(thread.data()).Text("\"; stack:").Print();
  std::array<void*, kCrashFramesMax> frames = {};
  const int count = BacktraceInHandler(number, context, frames);
  // The first frame is this function.
  for (int i = 1; i < count && !is_log_blocked; ++i) PrintFrame(i - 1, frames[i]);
  EndBySignal(number);
}

// The handlers for checks and exceptions write to standard error themselves, and then abort.
void BeforeLastWords() {
  BeginCrash();
  if (!LogTakesLine()) std::abort();
}

#ifndef TINYKV_HAS_SANITIZER
// The handler needs its own stack in each thread, because the normal one may have overflowed. Its
// pages need no memory until a crash.
constexpr size_t kSignalStackBytes = 128 << 10;
std::atomic<bool> threads_get_signal_stacks = false;

// A new thread finds this at the beginning of its signal stack.
struct ThreadStart {
  void* (*function)(void*);
  void* argument;
};

// Returns null if there is no memory.
void* NewSignalStack() {
  void* memory =
      mmap(nullptr, kSignalStackBytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  return memory == MAP_FAILED ? nullptr : memory;
}

void UseSignalStack(void* memory) {
  const stack_t stack = {.ss_sp = memory,
                         .ss_flags = memory == nullptr ? SS_DISABLE : 0,
                         .ss_size = kSignalStackBytes};
  sigaltstack(&stack, nullptr);
}

void* RunWithSignalStack(void* memory) {
  const ThreadStart start = *static_cast<ThreadStart*>(memory);
  UseSignalStack(memory);
  // The destructor also runs if the thread calls pthread_exit().
  const auto release = [](void* stack) {
    UseSignalStack(nullptr);
    munmap(stack, kSignalStackBytes);
  };
  const std::unique_ptr<void, decltype(release)> owner(memory, release);
  return start.function(start.argument);
}
#endif

}  // namespace

void InstallCrashReport() {
  absl::InitializeSymbolizer(program_invocation_name);
  // The first call of backtrace() loads a library, which a signal handler must not do.
  std::array<void*, 1> frame = {};
  backtrace(frame.data(), 1);
  // The base is 0 if the program has fixed addresses, as with the preset asan.
  void* map = nullptr;
  if (Dl_info program = {}; dladdr1(&program_base, &program, &map, RTLD_DL_LINKMAP) != 0) {
    program_base = static_cast<const link_map*>(map)->l_addr;
  }
#ifndef TINYKV_HAS_SANITIZER
  UseSignalStack(NewSignalStack());
  threads_get_signal_stacks = true;
#endif
  struct sigaction action = {};
  action.sa_sigaction = OnFatalSignal;
  action.sa_flags = SA_ONSTACK | SA_SIGINFO;
  for (const int number : kFatalSignals) sigaction(number, &action, nullptr);
  next_check_handler = SetCheckHandler([](const char* file, int line, const char* condition) {
    BeforeLastWords();
    next_check_handler(file, line, condition);
  });
  next_terminate_handler = std::set_terminate([] {
    BeforeLastWords();
    next_terminate_handler();
  });
}

}  // namespace tinykv

#ifndef TINYKV_HAS_SANITIZER
// This definition hides that of the C library. gRPC runs our handlers on its own threads, and has
// no other way to prepare them.
extern "C" int pthread_create(pthread_t* thread, const pthread_attr_t* attributes,
                              void* (*function)(void*), void* argument) noexcept {
  static const auto create =
      reinterpret_cast<decltype(&pthread_create)>(dlsym(RTLD_NEXT, "pthread_create"));
  void* stack = tinykv::threads_get_signal_stacks ? tinykv::NewSignalStack() : nullptr;
  if (stack == nullptr) return create(thread, attributes, function, argument);
  *static_cast<tinykv::ThreadStart*>(stack) = {function, argument};
  const int error = create(thread, attributes, tinykv::RunWithSignalStack, stack);
  if (error != 0) munmap(stack, tinykv::kSignalStackBytes);
  return error;
}
#endif
