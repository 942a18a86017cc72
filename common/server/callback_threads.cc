#include "common/server/callback_threads.h"

#include <pthread.h>

#include <array>
#include <ctime>
#include <memory>
#include <string_view>
#include <utility>

#include <grpc/grpc.h>

#include "common/server/polling_turns.h"

namespace tinykv {
namespace {

thread_local bool may_need_relief = false;

// Other threads wait in other queues, and must not take a turn.
bool IsCallbackThread() {
  std::array<char, 16> name = {};
  return pthread_getname_np(pthread_self(), name.data(), name.size()) == 0 &&
         std::string_view(name.data()) == "nexting_thread";
}

PollingTurns& CallbackTurns() {
  const auto processor_time = [] {
    return Duration(std::chrono::duration<int64_t, std::ratio<1, CLOCKS_PER_SEC>>(std::clock()));
  };
  // It is never destroyed, because gRPC's threads may outlive main().
  static PollingTurns* const turns =
      std::make_unique<PollingTurns>(PollingTurns::Options{SystemClock(), processor_time})
          .release();
  return *turns;
}

}  // namespace

void RelieveCallbackThread() {
  if (std::exchange(may_need_relief, false)) CallbackTurns().Relieve();
}

// NOLINTBEGIN(readability-identifier-naming): the linker chooses the names.
// It is weak, because a program with shared libraries is linked without --wrap.
extern "C" [[gnu::weak]] decltype(grpc_completion_queue_next) __real_grpc_completion_queue_next;

extern "C" grpc_event __wrap_grpc_completion_queue_next(grpc_completion_queue* queue,
                                                        gpr_timespec deadline, void* reserved) {
  thread_local const bool takes_turns = IsCallbackThread();
  if (!takes_turns) return __real_grpc_completion_queue_next(queue, deadline, reserved);
  CallbackTurns().Begin();
  // Drop the deadline. It may have passed by now, and after a timeout the thread sleeps for 100 ms.
  const grpc_event event =
      __real_grpc_completion_queue_next(queue, gpr_inf_future(GPR_CLOCK_MONOTONIC), reserved);
  CallbackTurns().End();
  may_need_relief = true;
  if (event.type != GRPC_OP_COMPLETE) RelieveCallbackThread();  // This thread ends.
  return event;
}
// NOLINTEND(readability-identifier-naming)

}  // namespace tinykv
