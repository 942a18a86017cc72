// SerializableExtension is what TxnHandlers needs for serializable transactions. Only the database
// implements it. Without one, their prewrites leave locks, and their commits fail.
//
// Thread-safety: safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <asio/awaitable.hpp>

#include "absl/status/statusor.h"
#include "common/env/clock.h"
#include "proto/kvrpcpb.pb.h"

namespace tinykv::txn {

class SerializableExtension {
 public:
  virtual ~SerializableExtension() = default;

  // Checks the reads of a one-phase commit at `commit`, and returns its conflict, if it has one.
  // After an error, the store cannot decide this alone. `context` is that of the prewrite's reader.
  virtual asio::awaitable<absl::StatusOr<std::optional<kvrpcpb::KeyError>>> CheckInCommit(
      const kvrpcpb::Context& context, const kvrpcpb::PrewriteRequest& request,
      uint64_t commit) = 0;

  virtual bool HasReservations() const = 0;
  // Waits until no older transaction than `start` has reserved one of `keys`, and returns 0. After
  // `timeout`, returns the start timestamp of such a transaction.
  // Errors: "server is busy" with a backoff, if too many requests wait.
  virtual asio::awaitable<absl::StatusOr<uint64_t>> AwaitReservations(std::vector<std::string> keys,
                                                                      uint64_t start,
                                                                      Duration timeout) = 0;
};

}  // namespace tinykv::txn
