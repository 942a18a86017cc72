// TiKV's Go client sends all its requests in batches, over a few streams.
#pragma once

#include "common/server/batch_stream.h"

namespace tinykv {

// This is the number of GetHealthFeedback in a batch.
inline constexpr int kHealthFeedbackField = 39;

// Returns the rpc BatchCommands. The numbers of `rpcs` are those of the fields of TiKV's commands.
// If one of them ends with UNAVAILABLE, its response is empty, which clients take for a failed
// call. After any other error of gRPC, the stream ends with this error.
Rpc::Stream ServeBatches(BatchedRpcs rpcs);

}  // namespace tinykv
