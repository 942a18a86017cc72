// This file finds the stack of a thread in the handler of a fatal signal.
#pragma once

#include <execinfo.h>
#include <ucontext.h>

#include <csignal>
#include <cstring>
#include <span>

namespace tinykv {

// Changes a saved context, as if its function had returned at once. REQUIRES: this function has not
// used the stack.
inline void ReturnToCaller([[maybe_unused]] ucontext_t& context) {
#if defined(__x86_64__)
  auto& registers = context.uc_mcontext.gregs;
  const void* top = nullptr;
  std::memcpy(static_cast<void*>(&top), &registers[REG_RSP], sizeof(top));
  std::memcpy(&registers[REG_RIP], top, sizeof(greg_t));
  registers[REG_RSP] += sizeof(greg_t);
#elif defined(__aarch64__)
  context.uc_mcontext.pc = context.uc_mcontext.regs[30];
#endif
}

// Like backtrace(). `signal` and `context` are the first and the last argument of a handler with
// SA_SIGINFO, which must not return afterwards.
//
// An endless loop is stopped with SIGABRT. That may arrive in the linker's stub for a library
// function. mold writes no unwind information for its stubs, so backtrace() alone would end there.
[[gnu::always_inline]] inline int BacktraceInHandler(int signal, void* context,
                                                     std::span<void*> frames) {
  constexpr int kFramesWithoutCallerMax = 4;
  const int size = static_cast<int>(frames.size());
  const int count = backtrace(frames.data(), size);
  if (signal != SIGABRT || count > kFramesWithoutCallerMax) return count;
  ReturnToCaller(*static_cast<ucontext_t*>(context));
  return backtrace(frames.data(), size);
}

}  // namespace tinykv
