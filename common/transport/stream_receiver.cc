#include "common/transport/stream_receiver.h"

#include <atomic>
#include <utility>
#include <vector>

#include <grpcpp/impl/codegen/proto_utils.h>
#include <grpcpp/server_context.h>
#include <grpcpp/support/server_callback.h>

#include "common/base/check.h"
#include "common/base/log.h"
#include "common/base/status.h"
#include "common/transport/store_identity.h"
#include "common/transport/wire_bytes.h"
#include "proto/raft_serverpb.pb.h"

namespace tinykv {
namespace {

using Batches = grpc::SerializationTraits<raft_serverpb::RaftBatch>;

// On a port that also serves batches of requests, gRPC accepts larger messages than stores may
// send.
absl::Status CheckMessageSize(const grpc::ByteBuffer& message,
                              const GrpcTransportOptions& options) {
  if (message.Length() <= options.message_bytes_max) return absl::OkStatus();
  return ResourceExhausted("a message has ", message.Length(), " bytes; at most ",
                           options.message_bytes_max);
}

}  // namespace

// Presence is a member of every stream, so that StreamReceiver::streams_ counts the open streams.
class StreamReceiver::Presence {
 public:
  explicit Presence(StreamReceiver& receiver) : receiver_(receiver) {
    MutexLock lock(receiver_.mutex_);
    ++receiver_.streams_;
  }
  ~Presence() {
    MutexLock lock(receiver_.mutex_);
    --receiver_.streams_;
    receiver_.gone_.NotifyAll();
  }

  Presence(const Presence&) = delete;
  Presence& operator=(const Presence&) = delete;

 private:
  StreamReceiver& receiver_;
};

// RaftStream receives messages. It ends when a read fails: the sender has closed the stream, the
// stream is broken, or the server is shutting down.
class StreamReceiver::RaftStream final : public grpc::ServerReadReactor<grpc::ByteBuffer> {
 public:
  RaftStream(StreamReceiver& receiver, StoreId from, bool in_batches)
      : presence_(receiver), receiver_(receiver), from_(from), in_batches_(in_batches) {
    // This tells the sender that the stream was accepted.
    StartSendInitialMetadata();
    StartRead(&buffer_);
  }

  void OnReadDone(bool ok) override {
    if (!ok) {
      Finish(grpc::Status::OK);
      return;
    }
    if (const auto fits = CheckMessageSize(buffer_, receiver_.parts_.options); !fits.ok()) {
      Finish(ToGrpc(fits));
      return;
    }
    std::vector<std::string> messages;
    if (in_batches_) {
      raft_serverpb::RaftBatch batch;
      grpc::Status status = Batches::Deserialize(&buffer_, &batch);
      if (status.ok()) status = ToGrpc(JoinParts(batch));
      if (!status.ok()) {
        Finish(status);
        return;
      }
      messages.reserve(batch.messages_size());
      for (std::string& message : *batch.mutable_messages()) messages.push_back(std::move(message));
    } else {
      messages.push_back(ToString(buffer_));
    }
    Deliver(std::move(messages));
    buffer_.Clear();
    StartRead(&buffer_);
  }
  void OnDone() override { delete this; }

 private:
  // Keeps the part of `batch`. If that is the last one, adds the whole message to `batch`.
  absl::Status JoinParts(raft_serverpb::RaftBatch& batch) {
    if (parts_so_far_.size() + batch.part().size() > kSplitMessageBytesMax) {
      return ResourceExhausted("a message has more than ", kSplitMessageBytesMax, " bytes");
    }
    parts_so_far_ += batch.part();
    if (batch.is_last_part()) batch.add_messages(std::exchange(parts_so_far_, {}));
    return absl::OkStatus();
  }

  void Deliver(std::vector<std::string> messages) {
    uint64_t bytes = 0;
    for (const std::string& message : messages) bytes += message.size();
    receiver_.parts_.counters.messages_received.Add(messages.size());
    receiver_.parts_.counters.message_bytes_received.Add(bytes);
    receiver_.receiver_(from_, std::move(messages));
  }

  const Presence presence_;
  StreamReceiver& receiver_;
  const StoreId from_;
  const bool in_batches_;
  grpc::ByteBuffer buffer_;
  std::string parts_so_far_;
};

// SnapshotStream receives a transfer, in a sequence of steps as in TransferSender: read a chunk
// (gRPC), pass it to the sink (on the executor), read the next chunk, and so on. Only these steps
// use the sink. The timer and gRPC's report of a cancelled rpc run concurrently and may finish the
// rpc. The sequence then ends: a running read fails, and no new read starts.
class StreamReceiver::SnapshotStream final
    : public grpc::ServerReadReactor<grpc::ByteBuffer>,
      public std::enable_shared_from_this<StreamReceiver::SnapshotStream> {
 public:
  // REQUIRES: the caller has counted this transfer in StreamReceiver::transfers_.
  SnapshotStream(StreamReceiver& receiver, grpc::CallbackServerContext& context, StoreId from)
      : presence_(receiver),
        receiver_(receiver),
        parts_(receiver.parts_),
        context_(context),
        from_(from) {}

  void Start() {
    self_ = shared_from_this();
    NoteProgress();
    Watch(parts_.options.transfer_timeout);
    Post(&SnapshotStream::Accept);
  }

  void OnReadDone(bool ok) override {
    NoteProgress();
    // A read also fails after the last chunk. If the rpc was cancelled, IsCancelled() is true.
    Post(ok                       ? &SnapshotStream::Take
         : context_.IsCancelled() ? &SnapshotStream::Break
                                  : &SnapshotStream::FinishSink);
  }
  // Finishes the rpc at once, so that a server that stops does not wait for a slow sink.
  void OnCancel() override { FinishOnce(BrokenOff()); }
  void OnDone() override { const auto last = std::move(self_); }

 private:
  void Post(void (SnapshotStream::*step)()) {
    parts_.executor.Post([self = shared_from_this(), step] { (self.get()->*step)(); });
  }

  void Accept() {
    absl::StatusOr<std::unique_ptr<ChunkSink>> sink = receiver_.Accept(from_);
    if (!sink.ok()) {
      parts_.counters.streams_refused.Add();
      EndAs(TransportCounters::kRefused, sink.status());
      return;
    }
    sink_ = *std::move(sink);
    {
      MutexLock lock(mutex_);
      // This tells the sender that the transfer was accepted.
      if (!finished_) StartSendInitialMetadata();
    }
    ReadNext();
  }
  void Take() {
    if (const auto fits = CheckMessageSize(chunk_, parts_.options); !fits.ok()) {
      EndAs(TransportCounters::kFailed, fits);
      return;
    }
    std::string chunk = ToString(chunk_);
    chunk_.Clear();
    parts_.counters.transfer_bytes[TransportCounters::kIn]->Add(chunk.size());
    const absl::Status status = sink_->Take(std::move(chunk));
    NoteProgress();
    if (status.ok()) {
      ReadNext();
    } else {
      EndAs(TransportCounters::kFailed, status);
    }
  }
  void FinishSink() {
    // A read also fails if this side has finished the rpc early, for example after a timeout.
    if (finished()) {
      Break();
      return;
    }
    const absl::Status status = sink_->Finish();
    EndAs(status.ok() ? TransportCounters::kDone : TransportCounters::kFailed, status);
  }
  void Break() { EndAs(TransportCounters::kFailed, BrokenOff()); }
  static absl::Status BrokenOff() { return Unavailable("the transfer was broken off"); }

  void ReadNext() {
    {
      MutexLock lock(mutex_);
      if (!finished_) {
        StartRead(&chunk_);
        return;
      }
    }
    Break();
  }
  bool finished() {
    MutexLock lock(mutex_);
    return finished_;
  }

  // Ends the sequence of steps.
  void EndAs(TransportCounters::Outcome outcome, const absl::Status& status) {
    sink_ = nullptr;
    parts_.counters.transfers[TransportCounters::kIn][outcome]->Add();
    if (!status.ok()) log::Info("incoming transfer failed", {{"store", from_}, {"error", status}});
    // First decrease the number of running transfers, because the sender may start the next one as
    // soon as it gets the answer.
    receiver_.TransferEnded();
    FinishOnce(status);
  }
  void FinishOnce(const absl::Status& status) {
    MutexLock lock(mutex_);
    if (std::exchange(finished_, true)) return;
    Finish(ToGrpc(status));
  }

  void NoteProgress() { progress_.store(parts_.clock.Now().count(), std::memory_order_relaxed); }

  void Watch(Duration delay) {
    parts_.executor.PostAfter(delay, [weak = weak_from_this()] {
      const std::shared_ptr<SnapshotStream> stream = weak.lock();
      if (stream != nullptr) stream->CheckProgress();
    });
  }
  void CheckProgress() {
    const Duration timeout = parts_.options.transfer_timeout;
    const Duration idle = parts_.clock.Now() - Duration(progress_.load(std::memory_order_relaxed));
    if (idle < timeout) {
      Watch(timeout - idle);
    } else {
      FinishOnce(DeadlineExceeded("no chunk has come for too long"));
    }
  }

  const Presence presence_;  // must be destroyed last
  StreamReceiver& receiver_;
  const Parts& parts_;
  grpc::CallbackServerContext& context_;  // invalid after OnDone()
  const StoreId from_;
  std::shared_ptr<SnapshotStream> self_;  // set until OnDone()
  std::unique_ptr<ChunkSink> sink_;
  grpc::ByteBuffer chunk_;
  std::atomic<int64_t> progress_ = 0;  // the time of the last progress

  Mutex mutex_;
  bool finished_ ABSL_GUARDED_BY(mutex_) = false;
};

void StreamReceiver::SetReceiver(Transport::Receiver receiver) {
  TKV_CHECK(!receiver_ && "SetReceiver() is called once");
  receiver_ = std::move(receiver);
}

void StreamReceiver::SetAcceptor(Transport::Acceptor acceptor) {
  MutexLock lock(acceptor_mutex_);
  TKV_CHECK(!acceptor_ && "SetAcceptor() is called once");
  acceptor_ = std::move(acceptor);
  accepts_ = true;
}

StreamHandlers StreamReceiver::handlers() {
  return {
      .raft = [this](grpc::CallbackServerContext& context) { return OpenRaft(context, false); },
      .raft_batches =
          [this](grpc::CallbackServerContext& context) { return OpenRaft(context, true); },
      .snapshot = [this](grpc::CallbackServerContext& context) { return OpenSnapshot(context); }};
}

void StreamReceiver::Close() {
  MutexLock lock(mutex_);
  while (streams_ > 0) gone_.Wait(mutex_);
}

void StreamReceiver::Report(MetricSink& sink) const {
  MutexLock lock(mutex_);
  sink.Gauge("tinykv_transport_incoming_streams", "Streams from other stores.",
             static_cast<double>(streams_));
  sink.Gauge("tinykv_transport_incoming_transfers", "Transfers that are being received.",
             static_cast<double>(transfers_));
}

absl::StatusOr<StoreId> StreamReceiver::Check(const grpc::CallbackServerContext& context,
                                              bool wanted) {
  const GrpcTransportOptions& options = parts_.options;
  TKV_ASSIGN_OR_RETURN(const StoreIdentity sender, CheckIdentity({.cluster_id = options.cluster_id,
                                                                  .store_id = options.store_id},
                                                                 context.client_metadata()));
  const StoreId from = sender.store_id;
  if (from == 0 && !options.allow_anonymous) {
    return FailedPrecondition("the stream does not say which store sends it; store ",
                              options.store_id,
                              " accepts such streams only with cluster.allow_anonymous_stores");
  }
  if (from != 0 && options.stores_are_fixed && !options.addresses.contains(from)) {
    return FailedPrecondition("the stream is from store ", from, ", which is not in the cluster");
  }
  if (!wanted) return Unavailable("store ", options.store_id, " is not ready for it");
  parts_.on_stream(sender);
  return from;
}

absl::StatusOr<StreamReceiver::Reactor*> StreamReceiver::OpenRaft(
    grpc::CallbackServerContext& context, bool in_batches) {
  const absl::StatusOr<StoreId> from = Check(context, static_cast<bool>(receiver_));
  if (!from.ok()) return Refuse("Raft", from.status());
  return std::make_unique<RaftStream>(*this, *from, in_batches).release();
}

absl::StatusOr<StreamReceiver::Reactor*> StreamReceiver::OpenSnapshot(
    grpc::CallbackServerContext& context) {
  absl::StatusOr<StoreId> from = Check(context, accepts_);
  if (from.ok()) {
    MutexLock lock(mutex_);
    if (transfers_ < parts_.options.incoming_transfers_max) {
      ++transfers_;
    } else {
      from = ResourceExhausted("store ", parts_.options.store_id,
                               " receives as many transfers as it can");
    }
  }
  if (!from.ok()) {
    parts_.counters.transfers[TransportCounters::kIn][TransportCounters::kRefused]->Add();
    return Refuse("Snapshot", from.status());
  }
  const auto stream = std::make_shared<SnapshotStream>(*this, context, *from);
  stream->Start();
  return stream.get();
}

absl::Status StreamReceiver::Refuse(const char* rpc, absl::Status status) {
  parts_.counters.streams_refused.Add();
  log::Debug("stream refused", {{"method", rpc}, {"error", status}});
  return status;
}

absl::StatusOr<std::unique_ptr<ChunkSink>> StreamReceiver::Accept(StoreId from) {
  MutexLock lock(acceptor_mutex_);
  absl::StatusOr<std::unique_ptr<ChunkSink>> sink = acceptor_(from);
  TKV_CHECK(!sink.ok() || *sink != nullptr);
  return sink;
}

void StreamReceiver::TransferEnded() {
  MutexLock lock(mutex_);
  --transfers_;
}

}  // namespace tinykv
