// TinyKvRpcs() returns the rpcs of the service tinykvpb.TinyKv. Each rpc runs the handler that the
// stage has installed. An rpc without a handler answers UNIMPLEMENTED and names the stage that adds
// it.
#pragma once

#include <vector>

#include "common/server/rpc.h"
#include "common/server/server.h"

namespace tinykv {

// Returns the rpcs for clients. `runner` must outlive them.
std::vector<Rpc> TinyKvRpcs(const TinyKvHandlers& handlers, HandlerRunner& runner);

// Returns the rpcs with which stores send each other messages and snapshots.
std::vector<Rpc> StoreRpcs(const StreamHandlers& handlers);

}  // namespace tinykv
