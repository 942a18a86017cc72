#include "tests/simulation/system/thread.h"

#include <link.h>
#include <sys/mman.h>
#include <ucontext.h>

#include <algorithm>
#include <cstdlib>
#include <deque>
#include <memory>
#include <span>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/container/inlined_vector.h"
#include "common/base/check.h"
#include "tests/simulation/system/process.h"

namespace tinykv::simulation {

// Threads switch with this function, because swapcontext() makes a system call each time. It is
// _longjmp() without the check of _FORTIFY_SOURCE, which forbids a jump to another stack.
extern "C" [[noreturn]] void JumpToOtherStack(std::jmp_buf target, int value) asm("_longjmp");

namespace {

// A frame that is larger than this could reach beyond the pages that protect a stack.
constexpr size_t kStackGuardBytes = 128 << 10;
// A thread needs up to this time to wake up. So even a busy loop lets the time advance.
constexpr Duration kWakeTimeMax = std::chrono::microseconds(30);

// ThreadLocals describes the thread_local variables of this program, without those of shared
// libraries.
struct ThreadLocals {
  std::span<char> block;      // of the real thread
  std::vector<char> initial;  // their values in a new thread
};

ThreadLocals FindThreadLocals() {
  ThreadLocals found;
  const auto look = [](dl_phdr_info* program, size_t, void* result) {
    for (const auto& segment : std::span(program->dlpi_phdr, program->dlpi_phnum)) {
      if (segment.p_type != PT_TLS) continue;
      ThreadLocals& locals = *static_cast<ThreadLocals*>(result);
      // NOLINTNEXTLINE(performance-no-int-to-ptr): ELF has its addresses as numbers.
      const auto* image = reinterpret_cast<const char*>(program->dlpi_addr + segment.p_vaddr);
      locals.block = {static_cast<char*>(program->dlpi_tls_data), segment.p_memsz};
      locals.initial.assign(image, image + segment.p_filesz);
      locals.initial.resize(segment.p_memsz);
    }
    return 1;  // The program comes before all libraries.
  };
  dl_iterate_phdr(look, &found);
  return found;
}

struct AllThreads {
  const ThreadLocals locals = FindThreadLocals();
  std::jmp_buf world = {};
  std::vector<std::unique_ptr<Thread>> threads;
  std::vector<char*> free_stacks;
  absl::flat_hash_map<const void*, absl::InlinedVector<Thread*, 4>> waiting;
};

AllThreads& All() {
  static AllThreads all;
  return all;
}

char* TakeStack() {
  std::vector<char*>& free_stacks = All().free_stacks;
  if (!free_stacks.empty()) {
    char* const stack = free_stacks.back();
    free_stacks.pop_back();
    return stack;
  }
  void* const memory = mmap(nullptr, kStackGuardBytes + Thread::kStackBytes, PROT_NONE,
                            MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  TKV_CHECK(memory != MAP_FAILED);
  char* const stack = static_cast<char*>(memory) + kStackGuardBytes;
  TKV_CHECK(mprotect(stack, Thread::kStackBytes, PROT_READ | PROT_WRITE) == 0);
  return stack;
}

// gRPC has some idle threads of its own, for which this stays null.
thread_local Thread* running_thread = nullptr;

}  // namespace

void Thread::Start(Process& process, std::string name, Task body) {
  if (process.has_ended()) return;
  All().threads.emplace_back(new Thread(process, std::move(name), std::move(body)));
  All().threads.back()->ResumeAfter({});
}

Thread* Thread::Current() { return running_thread; }

bool Thread::Wait(const void* address, Duration timeout) {
  Thread* const self = Current();
  TKV_CHECK(self != nullptr && "the world itself does not block");
  All().waiting[address].push_back(self);
  self->is_notified_ = false;
  if (timeout != kForever) self->ResumeAfter(timeout);
  self->Suspend();
  if (self->is_notified_) return true;
  const auto found = All().waiting.find(address);
  found->second.erase(std::ranges::find(found->second, self));
  if (found->second.empty()) All().waiting.erase(found);
  return false;
}

void Thread::Sleep(Duration time) {
  Thread* const self = Current();
  TKV_CHECK(self != nullptr && "the world itself does not block");
  self->ResumeAfter(time);
  self->Suspend();
}

bool Thread::Await(absl::FunctionRef<bool()> condition, Duration timeout, Duration interval) {
  const Clock& clock = Process::Current().machine().clock();
  const Duration began = clock.Now();
  while (!condition()) {
    if (clock.Now() - began >= timeout) return false;
    Sleep(interval);
  }
  return true;
}

bool Thread::NotifyOne(const void* address) {
  while (true) {
    const auto found = All().waiting.find(address);
    if (found == All().waiting.end()) return false;
    Thread& first = *found->second.front();
    found->second.erase(found->second.begin());
    if (found->second.empty()) All().waiting.erase(found);
    if (first.process_.has_ended()) continue;
    first.is_notified_ = true;
    first.ResumeAfter({});
    return true;
  }
}

void Thread::NotifyAll(const void* address) {
  while (NotifyOne(address)) continue;
}

bool Thread::IsBelowStack(const void* address) const {
  const auto distance = reinterpret_cast<uintptr_t>(stack_) - reinterpret_cast<uintptr_t>(address);
  return distance <= kStackGuardBytes;
}

Thread::Thread(Process& process, std::string name, Task body)
    : process_(process),
      name_(std::move(name)),
      body_(std::move(body)),
      lane_(process.machine().NewExecutor()),
      stack_(TakeStack()),
      locals_(All().locals.initial) {}

void Thread::Begin() {
  ucontext_t context = {};
  TKV_CHECK(getcontext(&context) == 0);
  context.uc_stack = {.ss_sp = stack_, .ss_flags = 0, .ss_size = kStackBytes};
  makecontext(&context, RunBody, 0);
  setcontext(&context);
  std::abort();
}

void Thread::RunBody() {
  Thread& self = *Current();
  std::exchange(self.body_, nullptr)();
  self.is_done_ = true;
  JumpToOtherStack(All().world, 1);
}

void Thread::ResumeAfter(Duration delay) {
  const Duration waking(process_.machine().random().Between(1, kWakeTimeMax.count()));
  lane_.PostAfter(delay + waking, [this, resumptions = resumptions_] {
    if (resumptions == resumptions_) Resume();
  });
}

void Thread::Resume() {
  ++resumptions_;
  std::ranges::swap_ranges(All().locals.block, locals_);
  running_thread = this;
  if (_setjmp(All().world) == 0) {
    if (resumptions_ == 1) Begin();
    JumpToOtherStack(suspended_, 1);
  }
  std::ranges::swap_ranges(All().locals.block, locals_);
  if (is_done_) All().free_stacks.push_back(stack_);
}

void Thread::Suspend() {
  if (_setjmp(suspended_) == 0) JumpToOtherStack(All().world, 1);
}

}  // namespace tinykv::simulation
