// This header serves a scheduler over gRPC.
#pragma once

#include "common/server/server.h"
#include "common/storage/storage.h"
#include "stage3-multiraft/scheduler/service/etcd_calls.h"
#include "stage3-multiraft/scheduler/service/scheduler.h"
#include "stage3-multiraft/server/call_runner.h"

namespace tinykv {

// Adds the service schedulerpb.Scheduler, and the part of etcd's API that TinySQL needs. `records`
// is the storage of the scheduler. For `ask_leader`, see scheduler::Range(). All other arguments
// must outlive `server`.
void InstallScheduler(Server& server, scheduler::Scheduler& scheduler, Storage& records,
                      CallRunner& runner, const scheduler::SafePointOfLeader& ask_leader = nullptr);

// Returns the rpc GetMembers, which other services have, too.
Rpc::Unary ServeMembers(scheduler::Scheduler& scheduler, CallRunner& runner);

}  // namespace tinykv
