// ReadLockWaits() finds out which transactions wait for locks, and which have reserved keys. Only
// the memory of the stores has this, so all stores are asked.
#pragma once

#include <ostream>

#include "common/client/client_options.h"
#include "proto/kvextpb.pb.h"

namespace tinykv::ctl {

// Returns the answers of all stores as one. The waits of each key are in the order of its queue.
// Writes a line to `warnings` for each store that does not answer.
kvextpb::LockWaitsResponse ReadLockWaits(const ClientOptions& options, std::ostream& warnings);

}  // namespace tinykv::ctl
