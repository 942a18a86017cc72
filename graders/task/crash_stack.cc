#include "graders/task/crash_stack.h"

#include <execinfo.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstring>
#include <utility>

#include "common/server/signal_stack.h"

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

// Calls only functions that a signal handler may call. SA_RESETHAND has restored the default
// action, so that raise() ends the process.
void PrintStack(int signal, siginfo_t*, void* context) {
  PrintProgram();
  Print("*** SIG");
  Print(sigabbrev_np(signal));
  Print(": stack:\n");
  std::array<void*, 64> frames;
  const int count = BacktraceInHandler(signal, context, frames);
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
  struct sigaction action = {};
  action.sa_sigaction = PrintStack;
  action.sa_flags = static_cast<int>(SA_RESETHAND | SA_ONSTACK | SA_SIGINFO);
  for (const int signal : kSignals) sigaction(signal, &action, nullptr);
  kSetDeathCallback(PrintProgram);
}

void NoteProgram(std::string program) { NotedProgram() = std::move(program); }

}  // namespace tinykv::grading
