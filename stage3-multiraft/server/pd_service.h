#pragma once

#include "common/env/executor.h"
#include "common/server/server.h"
#include "stage3-multiraft/scheduler/service/scheduler.h"
#include "stage3-multiraft/server/call_runner.h"

namespace tinykv {

// Adds the service pdpb.PD to `server`, so that TiKV's clients can use the scheduler. `actor` is
// that of the scheduler. All arguments must outlive the requests.
void InstallPd(Server& server, scheduler::Scheduler& scheduler, CallRunner& runner,
               Executor& actor);

}  // namespace tinykv
