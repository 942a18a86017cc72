// This is the composition root of the scheduler: a Raft group of one or three members that keeps
// the records, and the service that the stores and the clients of a cluster call.
#pragma once

#include "common/server/server_main.h"
#include "stage3-multiraft/server/hooks.h"

namespace tinykv {

// Returns the program of one member. Its settings are those of a store. `cluster.id` is the cluster
// that it schedules, and `cluster.stores` lists the members of the scheduler.
// `additions` must outlive the program.
ServerProgram SchedulerProgram(const ServerAdditions& additions = ServerAdditions::None());

}  // namespace tinykv
