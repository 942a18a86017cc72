// A region error tells a client that this store cannot serve the request now. The client should
// look up the region again or retry later.
//
// The storage returns it as a Status with an errorpb.Error as payload, and handlers pass it on. The
// server moves it into the region_error field of the response, where clients look for it. The gRPC
// status stays OK, because clients treat any other status as a failed store.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string_view>

#include "absl/status/status.h"
#include "proto/errorpb.pb.h"

namespace tinykv {

// Returns a Status that carries `error`. Its code is kUnavailable, and its message is
// error.message().
absl::Status RegionErrorStatus(const errorpb::Error& error);

// Returns a region error that says "server is busy". Use it when a queue is full and nothing was
// done.
absl::Status ServerIsBusy(std::string_view reason);

// Returns "server is busy" for a request that needs disk space which a store lacks.
absl::Status DiskIsFull(std::string_view reason);
bool IsDiskFull(const absl::Status& status);

// Returns "server is busy" for a store that works, but has more requests than it can finish.
// The client pauses for `backoff`, or for a quarter of a second if that is longer.
absl::Status ServerIsOverloaded(std::string_view reason, std::chrono::milliseconds backoff = {});
// Returns the pause that an overloaded store has asked for, or zero after any other result.
std::chrono::milliseconds BackoffOf(const absl::Status& status);

// These bits of a cluster id have the number that operators see. A program may set the remaining
// bit, so that its servers and those of other programs refuse each other's messages and data.
inline constexpr uint64_t kClusterNumberBits = ~uint64_t{0} >> 1;

struct ClusterIds {
  uint64_t meant = 0;   // by the client
  uint64_t actual = 0;  // of the server
};
// Returns "store not match" for a request that does not name the cluster of its server.
absl::Status ForeignCluster(ClusterIds ids);
bool IsForeignCluster(const absl::Status& status);

// Returns the region error that `status` carries, if any.
std::optional<errorpb::Error> RegionErrorOf(const absl::Status& status);

}  // namespace tinykv
