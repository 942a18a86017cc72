// ReadLockWaits() finds out which transactions wait for locks. Only the memory of the stores has
// this, so all stores are asked.
#pragma once

#include <ostream>
#include <vector>

#include "common/client/client_options.h"
#include "proto/kvextpb.pb.h"

namespace tinykv::ctl {

// Returns the waits, those of each key in the order of its queue. Writes a line to `warnings` for
// each store that does not answer.
std::vector<kvextpb::LockWait> ReadLockWaits(const ClientOptions& options, std::ostream& warnings);

}  // namespace tinykv::ctl
