// StreamReceiver is the receiving end of the streams between stores.
//
// It passes each batch of messages to the function of SetReceiver(), directly on gRPC's thread.
// This function posts the messages to an actor. StreamReceiver calls the sink of a transfer on the
// executor, and reads the next chunk only after the sink has processed the last one. So a slow sink
// slows down the sender and does not fill the memory.
//
// Thread-safety: safe.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/base/metrics.h"
#include "common/base/mutex.h"
#include "common/env/clock.h"
#include "common/env/executor.h"
#include "common/env/transport.h"
#include "common/transport/grpc_transport_options.h"
#include "common/transport/store_identity.h"
#include "common/transport/stream_handlers.h"
#include "common/transport/transport_counters.h"

namespace tinykv {

class StreamReceiver {
 public:
  // All of these must outlive the receiver.
  struct Parts {
    const GrpcTransportOptions& options;
    Executor& executor;  // runs the acceptor and the sinks
    Clock& clock;
    TransportCounters& counters;
    // Called for a store that has opened a stream.
    std::function<void(const StoreIdentity&)> on_stream;
  };
  explicit StreamReceiver(Parts parts) : parts_(std::move(parts)) {}

  StreamReceiver(const StreamReceiver&) = delete;
  StreamReceiver& operator=(const StreamReceiver&) = delete;

  // These implement the methods of Transport. REQUIRES: no stream has arrived yet.
  void SetReceiver(Transport::Receiver receiver);
  void SetAcceptor(Transport::Acceptor acceptor);

  StreamHandlers handlers();

  // Waits until all streams have ended. REQUIRES: the server that uses the handlers was shut down,
  // the executor is running, and Close() does not run on it.
  void Close();

  void Report(MetricSink& sink) const;

 private:
  using Reactor = grpc::ServerReadReactor<grpc::ByteBuffer>;
  class RaftStream;
  class SnapshotStream;
  class Presence;

  // Returns the sender of the stream, or 0 if the sender is anonymous and that is allowed. Errors:
  // the reason to refuse the stream; kUnavailable if no receiver or acceptor is set (`wanted`).
  absl::StatusOr<StoreId> Check(const grpc::CallbackServerContext& context, bool wanted);
  // Opens a stream of the rpc RaftBatches, or of the rpc Raft if `in_batches` is false.
  absl::StatusOr<Reactor*> OpenRaft(grpc::CallbackServerContext& context, bool in_batches);
  absl::StatusOr<Reactor*> OpenSnapshot(grpc::CallbackServerContext& context);
  // Counts and logs a refused stream. Returns `status`.
  absl::Status Refuse(const char* rpc, absl::Status status);
  absl::StatusOr<std::unique_ptr<ChunkSink>> Accept(StoreId from);
  void TransferEnded();

  const Parts parts_;
  Transport::Receiver receiver_;  // constant after the first stream

  Mutex acceptor_mutex_;  // allows one call of the acceptor at a time
  Transport::Acceptor acceptor_ ABSL_GUARDED_BY(acceptor_mutex_);
  bool accepts_ = false;  // constant after the first stream

  mutable Mutex mutex_;
  CondVar gone_;
  uint64_t streams_ ABSL_GUARDED_BY(mutex_) = 0;    // running streams of both rpcs
  uint64_t transfers_ ABSL_GUARDED_BY(mutex_) = 0;  // running transfers
};

}  // namespace tinykv
