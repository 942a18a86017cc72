// Transport connects a store to other stores. It carries Raft messages and snapshots, but not
// client requests: these use gRPC, or plain calls in a simulation.
//
// Messages are small and frequent. Any message may be lost, and Raft repeats it if necessary. A
// transfer sends a large snapshot in chunks. The chunks arrive in order, and the transfer arrives
// either completely or not at all.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/env/clock.h"

namespace tinykv {

using StoreId = uint64_t;

// ChunkSource produces the chunks of a transfer. The transport requests the next chunk only when it
// can send it, so only a few chunks are in memory.
//
// Thread-safety: none. The transport makes one call at a time, on its executor for sources.
class ChunkSource {
 public:
  virtual ~ChunkSource() = default;
  // Returns the delay before the next call of Next(). A source that limits its rate returns a
  // positive value. The transport then calls Wait() again after the delay, or earlier.
  virtual Duration Wait() { return Duration::zero(); }
  // Returns the next chunk, or nullopt after the last one. An error aborts the transfer.
  virtual absl::StatusOr<std::optional<std::string>> Next() = 0;
};

// ChunkSink receives the chunks of a transfer. If it is destroyed without Finish(), the transfer
// was aborted, and the received chunks are useless.
//
// Thread-safety: none. The transport makes one call at a time, on its executor for sinks.
class ChunkSink {
 public:
  virtual ~ChunkSink() = default;
  // Receives one chunk. An error aborts the transfer.
  virtual absl::Status Take(std::string chunk) = 0;
  // Ends the transfer after the last chunk. The sender learns from the result whether the transfer
  // succeeded.
  virtual absl::Status Finish() = 0;
};

// Thread-safety: safe.
class Transport {
 public:
  // Receives the messages that have arrived together. `from` is 0 if the sender is anonymous. In
  // production, gRPC's threads call this concurrently, so it must be thread-safe and must not
  // block.
  using Receiver = absl::AnyInvocable<void(StoreId from, std::vector<std::string> messages)>;
  // Creates a sink for each transfer that arrives. It is called on the executor for sinks. An error
  // rejects the transfer.
  using Acceptor = absl::AnyInvocable<absl::StatusOr<std::unique_ptr<ChunkSink>>(StoreId from)>;
  using TransferDone = absl::AnyInvocable<void(absl::Status)>;

  virtual ~Transport() = default;

  // Queues `message`, a serialized raft_serverpb.RaftMessage, for the store `to` and returns
  // immediately. The message may wait for the next Flush(), and may be lost. In a simulation, it
  // may also arrive twice, or after later messages to the same store.
  // Errors: kResourceExhausted if the queue for `to` is full, and the message is dropped; kNotFound
  // if the address of `to` is unknown.
  virtual absl::Status Send(StoreId to, std::string message) = 0;
  // Sends the queued messages. The caller calls this once after several messages, because it costs
  // less to send them together.
  virtual void Flush() {}

  // Transfers the chunks of `source`, which are serialized raft_serverpb.SnapshotChunk messages, to
  // a sink of the store `to`. Destroys `source` and then calls `done` exactly once, later, on the
  // executor for sources. The argument is OK if the sink's Finish() returned OK, and an error
  // otherwise. `done` is called within a limited time, even if `to` no longer answers.
  virtual void Transfer(StoreId to, std::unique_ptr<ChunkSource> source, TransferDone done) = 0;

  // Set the functions that handle arriving messages and transfers. Call each once, before anything
  // arrives. Without a receiver messages are dropped, and without an acceptor transfers are
  // rejected.
  virtual void SetReceiver(Receiver receiver) = 0;
  virtual void SetAcceptor(Acceptor acceptor) = 0;
};

// Returns a receiver that calls `receive` for each message.
inline Transport::Receiver OneByOne(absl::AnyInvocable<void(StoreId, std::string)> receive) {
  return [receive = std::move(receive)](StoreId from, std::vector<std::string> messages) mutable {
    for (std::string& message : messages) receive(from, std::move(message));
  };
}

}  // namespace tinykv
