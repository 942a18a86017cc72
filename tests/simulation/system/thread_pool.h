// This is MakeThreadExecutor() for a simulated process.
#pragma once

#include <memory>

#include "common/env/executor.h"

namespace tinykv::simulation {

class Process;

// Returns an executor whose tasks run on Threads of `process`. Only such a thread may destroy it.
std::unique_ptr<Executor> MakeThreadPool(Process& process, const ThreadExecutorOptions& options);

// Returns whether no thread of `pool` is in a task. REQUIRES: MakeThreadPool() has made it.
bool IsBetweenTasks(const Executor& pool);

}  // namespace tinykv::simulation
