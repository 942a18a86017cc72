// The raw port is a second port of the scheduler, for TiKV's raw clients in a cluster with
// transactions. They expect plain bounds of regions, while transactional clients expect encoded
// ones, and a lookup does not say which kind of client asks.
//
// The port has the same calls of PD as the main port. It encodes the keys in their requests. In
// their responses, it converts the regions (tikv/raw_port_mark.h) and names the members' raw ports.
#pragma once

#include <cstdint>

#include "stage3-multiraft/server/hooks.h"

namespace tinykv::control {

// Adds the raw port, `offset` above the main one. All members must have the same offset.
void AddRawPort(const SchedulerHooks::Parts& parts, uint64_t offset);

}  // namespace tinykv::control
