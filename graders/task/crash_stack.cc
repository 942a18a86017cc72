#include "graders/task/crash_stack.h"

#include <execinfo.h>
#include <sys/time.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstring>
#include <utility>

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#include <sanitizer/common_interface_defs.h>
#endif

namespace tinykv::grading {
namespace {

// SIGXFSZ ends a task that writes a file beyond the limit of ./tinykv grade.
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
constexpr std::array kSignals = {SIGABRT, SIGXFSZ};
constexpr auto kSetDeathCallback = __sanitizer_set_death_callback;
#else
constexpr std::array kSignals = {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT, SIGXFSZ};
constexpr auto kSetDeathCallback = [](void (*)()) {};
#endif

// The signal handler runs on this stack, because the normal one may have overflowed.
alignas(16) std::array<char, 64 << 10> handler_stack;

// Returns the text to print. It is never freed, because the process may crash while it exits.
std::string& NotedProgram() {
  static auto* const program = new std::string;
  return *program;
}

void Print(const char* text) {
  [[maybe_unused]] const ssize_t written = write(STDERR_FILENO, text, std::strlen(text));
}

void PrintProgram() {
  if (NotedProgram().empty()) return;
  Print("*** the program:\n");
  Print(NotedProgram().c_str());
}

void PrintStack(int signal);

void Handle(int signal) {
  struct sigaction action = {};
  action.sa_handler = PrintStack;
  action.sa_flags = static_cast<int>(SA_RESETHAND | SA_ONSTACK);
  sigaction(signal, &action, nullptr);
}

// ./tinykv grade may stop a loop in the linker's stub for a library function, where backtrace()
// finds no caller. Returns true if the loop may go on for a moment, until another signal comes.
bool TriesAgain(int signal, int frames) {
  constexpr int kFramesWithoutCallerMax = 4;
  static int tries_left = 20;
  const bool is_from_outside = signal == SIGABRT || signal == SIGPROF;
  if (!is_from_outside || frames > kFramesWithoutCallerMax || tries_left-- == 0) return false;
  Handle(SIGPROF);
  const itimerval once = {.it_interval = {}, .it_value = {.tv_sec = 0, .tv_usec = 1000}};
  return setitimer(ITIMER_PROF, &once, nullptr) == 0;
}

// Calls only functions that a signal handler may call. SA_RESETHAND has restored the default
// action, so that raise() ends the process.
void PrintStack(int signal) {
  if (signal != SIGPROF) PrintProgram();  // With a damaged stack, backtrace() may crash.
  std::array<void*, 64> frames;
  const int count = backtrace(frames.data(), static_cast<int>(frames.size()));
  if (TriesAgain(signal, count)) return;
  Print("*** SIG");
  Print(sigabbrev_np(signal));
  Print(": stack:\n");
  backtrace_symbols_fd(frames.data(), count, STDERR_FILENO);
  raise(signal);
}

}  // namespace

void InstallCrashStack() {
  NotedProgram();
  // The first call of backtrace() loads a library, which a signal handler must not do.
  std::array<void*, 1> frame;
  backtrace(frame.data(), static_cast<int>(frame.size()));

  const stack_t stack = {
      .ss_sp = handler_stack.data(), .ss_flags = 0, .ss_size = handler_stack.size()};
  sigaltstack(&stack, nullptr);
  for (const int signal : kSignals) Handle(signal);
  kSetDeathCallback(PrintProgram);
}

void NoteProgram(std::string program) { NotedProgram() = std::move(program); }

}  // namespace tinykv::grading
