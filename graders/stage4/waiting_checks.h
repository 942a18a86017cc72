// These functions check what two requests cannot show: queues of commands, and long commands.
#pragma once

#include <cstdint>

#include "graders/task/finding.h"

namespace tinykv::grading {

// Checks that commands wait for each other as latches.h and command_runner.h promise.
Result CheckWaiting(uint64_t seed);

// Checks KvResolveLock with locks that change meanwhile, and with very many locks.
Result CheckResolving();

}  // namespace tinykv::grading
