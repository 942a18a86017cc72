// Gunzip() expands compressed requests. gRPC could do this, too, but it would check their size only
// afterwards.
#pragma once

#include <cstdint>

#include <grpcpp/support/byte_buffer.h>

#include "absl/status/status.h"
#include "common/server/memory_budget.h"

namespace tinykv {

// Expands `bytes` if they are compressed with gzip, and reserves their memory in `memory`.
// Errors: kResourceExhausted if the result would exceed `bytes_max`; kUnavailable if `budget` is
// used up; kInvalidArgument if the bytes are damaged.
absl::Status Gunzip(grpc::ByteBuffer& bytes, uint64_t bytes_max, MemoryBudget& budget,
                    MemoryBudget::Reservation& memory);

}  // namespace tinykv
