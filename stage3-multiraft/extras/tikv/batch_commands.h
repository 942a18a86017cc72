// TiKV's Go client sends all its requests in batches, over a few streams. The store runs the
// requests concurrently, and sends together the responses that are ready. A stream needs no thread.
#pragma once

#include <map>

#include "common/server/rpc.h"

namespace tinykv {

// BatchedRpcs has the rpcs for the fields of tikvpb.Command, by field number.
using BatchedRpcs = std::map<int, Rpc::Unary>;

// Returns the rpc BatchCommands. If one of `rpcs` ends with UNAVAILABLE, its response is empty,
// which clients take for a failed call. After any other error of gRPC, the stream ends with this
// error.
Rpc::Stream ServeBatches(BatchedRpcs rpcs);

}  // namespace tinykv
