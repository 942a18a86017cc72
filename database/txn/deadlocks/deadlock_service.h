#pragma once

#include <functional>

#include "common/env/clock.h"
#include "common/server/server.h"

namespace tinykv::control {

// Adds the service lockpb.Deadlocks to a member of the scheduler. `is_leader` is called on any
// thread. `clock` must outlive the server.
void ServeDeadlocks(Server& server, const Clock& clock, std::function<bool()> is_leader);

}  // namespace tinykv::control
