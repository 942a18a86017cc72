// RaftSender sends the Raft messages of this store to one other store.
//
// The messages wait in a bounded queue. One stream of the rpc RaftBatches sends them. It opens when
// there is a message and stays open. If it breaks, the sender opens the next one after a pause,
// which grows with each failure. Messages that become too old in the meantime are dropped.
//
// Stores may have different limits for a request. So a large message is sent in parts, except to
// the original TinyKV, which has no RaftBatches.
//
// Invariants:
//   1. There is at most one stream. After a stream breaks, no message is written, and no other
//      stream is opened until gRPC reports its end.
//   2. At most one batch is being written. The queue and its limits do not include it.
//
// Thread-safety: safe.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string>

#include <grpcpp/support/status.h>

#include "absl/status/status.h"
#include "common/base/metrics.h"
#include "common/base/mutex.h"
#include "common/base/random.h"
#include "common/env/clock.h"
#include "common/env/executor.h"
#include "common/env/transport.h"
#include "common/transport/grpc_transport_options.h"
#include "common/transport/transport_counters.h"
#include "proto/raft_serverpb.pb.h"

namespace tinykv {

class RaftSender : public std::enable_shared_from_this<RaftSender> {
 public:
  // All of these must be valid until Close() returns.
  struct Parts {
    const GrpcTransportOptions& options;
    Executor& executor;  // for timers, and for work that must not run on gRPC's threads
    Clock& clock;
    TransportCounters& counters;
  };
  RaftSender(StoreId to, std::string address, Random random, const Parts& parts);
  ~RaftSender();

  RaftSender(const RaftSender&) = delete;
  RaftSender& operator=(const RaftSender&) = delete;

  // These implement the methods of Transport.
  absl::Status Send(std::string message);
  void Flush();

  // Changes the address of the other store. Cancels a stream to the old address, and connects to
  // the new one without a pause. Does nothing if the address is the same.
  void SetAddress(std::string address);
  std::string address() const;
  // Returns the address for streams. It differs from address() if the store has cluster.listen.
  std::string stream_address() const;

  // Returns whether the last stream has broken, and no later one was accepted.
  bool IsBroken() const;
  // Returns why a message, a stream or a transfer has last failed, if that was recently.
  absl::Status LastError() const;
  // Returns the time since the last stream was opened.
  Duration StreamAge() const;
  void NoteTransfer(const absl::Status& outcome);

  // Cancels the stream and waits for its end. Later messages are rejected.
  // REQUIRES: the executor is running, and Close() does not run on it.
  void Close();

  void Report(MetricSink& sink) const;

 private:
  enum class State {
    kIdle,        // no stream and nothing to send
    kConnecting,  // The stream exists, but is not accepted yet.
    kOpen,
    kWaiting,  // no stream, because the last one broke recently
  };
  static constexpr const char* kStateNames[] = {"idle", "connecting", "open", "waiting"};

  struct Queued {
    std::string message;
    Duration since;
  };
  class Stream;

  // The stream calls these methods.
  void OnAccepted();
  void OnWritten(bool ok);
  void OnBroken();
  void OnStreamDone(const grpc::Status& status);

  // Takes the next possible step: connects, or writes the next batch.
  void Pump() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Connect() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Break() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void DropOld() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool GoesInParts(const std::string& message) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Removes the messages of the next write. REQUIRES: the queue is not empty.
  raft_serverpb::RaftBatch PopBatch() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  std::string PopFront() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Learns from the end of a stream where the next one should go. Returns whether it was
  // redirected.
  bool FollowRedirection(const std::string& named) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void LogEnd(const grpc::Status& status) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  Duration NextDelay() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void WaitFor(Duration delay) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status Note(absl::Status error) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Count(TransportCounters::Drop reason) { parts_.counters.dropped[reason]->Add(); }

  const StoreId to_;
  const Parts parts_;

  mutable Mutex mutex_;
  CondVar stream_gone_;
  std::string address_ ABSL_GUARDED_BY(mutex_);
  std::string stream_address_ ABSL_GUARDED_BY(mutex_);
  Random random_ ABSL_GUARDED_BY(mutex_);
  std::deque<Queued> queue_ ABSL_GUARDED_BY(mutex_);
  uint64_t queue_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  State state_ ABSL_GUARDED_BY(mutex_) = State::kIdle;
  bool in_batches_ ABSL_GUARDED_BY(mutex_) = true;  // whether to use the rpc RaftBatches
  bool closed_ ABSL_GUARDED_BY(mutex_) = false;
  uint64_t streams_opened_ ABSL_GUARDED_BY(mutex_) = 0;
  int streams_alive_ ABSL_GUARDED_BY(mutex_) = 0;
  int failures_ ABSL_GUARDED_BY(mutex_) = 0;  // failed streams in a row
  Duration backoff_ ABSL_GUARDED_BY(mutex_) = {};
  absl::Status last_error_ ABSL_GUARDED_BY(mutex_);
  Duration failed_at_ ABSL_GUARDED_BY(mutex_) = {};

  // These describe the current stream.
  std::unique_ptr<Stream> stream_ ABSL_GUARDED_BY(mutex_);
  Duration opened_ ABSL_GUARDED_BY(mutex_) = {};
  bool writing_ ABSL_GUARDED_BY(mutex_) = false;
  bool broken_ ABSL_GUARDED_BY(mutex_) = false;
  bool moved_ ABSL_GUARDED_BY(mutex_) = false;  // SetAddress() has changed the address.
};

}  // namespace tinykv
