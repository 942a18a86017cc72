// BatchCalls is the rpc with which the C++ library sends many small requests in one message.
#pragma once

#include <cstdint>
#include <vector>

#include "common/server/rpc.h"

namespace tinykv {

// Adds the rpc to `rpcs`, which must have those of tinykvpb.TinyKv. A request in a batch has the
// same role, limits and metrics as a single one. Adds nothing if a batch could exceed
// `message_bytes_max`; clients then make single calls.
void AddBatchCalls(uint64_t message_bytes_max, std::vector<Rpc>& rpcs);

}  // namespace tinykv
