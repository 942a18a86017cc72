#include "common/transport/raft_sender.h"

#include <algorithm>
#include <iterator>
#include <string_view>
#include <utility>

#include <grpcpp/client_context.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/impl/codegen/proto_utils.h>
#include <grpcpp/support/client_callback.h>

#include "common/base/address.h"
#include "common/base/log.h"
#include "common/base/status.h"
#include "common/transport/store_channel.h"
#include "common/transport/store_identity.h"
#include "common/transport/wire_bytes.h"
#include "proto/raft_serverpb.pb.h"

namespace tinykv {
namespace {

constexpr char kRaftMethod[] = "/tinykvpb.TinyKv/Raft";
constexpr char kBatchesMethod[] = "/tinykvpb.TinyKv/RaftBatches";

// A batch with several messages has at most this size.
constexpr uint64_t kBatchBytesMax = 1 << 20;
// A batch needs at most this many bytes for the type and length of a message.
constexpr uint64_t kBatchOverheadBytes = 16;
constexpr Duration kErrorAgeMax = std::chrono::seconds(30);

}  // namespace

// Stream is one call of the rpc Raft. The sender opens it in both directions, because gRPC supports
// raw bytes only for such streams; the receiver sees no difference. A read is always active: if
// there is nothing to write, its failure is the first sign of a broken stream.
//
// AddHold() keeps the rpc usable for writes that start outside gRPC's callbacks, until LetGo().
class RaftSender::Stream final
    : public grpc::ClientBidiReactor<grpc::ByteBuffer, grpc::ByteBuffer> {
 public:
  Stream(std::shared_ptr<RaftSender> sender, const std::string& address, bool in_batches)
      : sender_(std::move(sender)),
        stub_(MakeStoreChannel(address, sender_->parts_.options)),
        in_batches_(in_batches) {
    const GrpcTransportOptions& options = sender_->parts_.options;
    AddIdentity({.cluster_id = options.cluster_id,
                 .store_id = options.store_id,
                 .address = options.own_address},
                sender_->to_, context_);
  }

  void Start() {
    stub_.PrepareBidiStreamingCall(&context_, in_batches_ ? kBatchesMethod : kRaftMethod,
                                   grpc::StubOptions(), this);
    AddHold();
    StartRead(&answer_);
    StartCall();
  }

  // Writes a batch. It has only one message if the stream does not support batches.
  void Write(const raft_serverpb::RaftBatch& batch) {
    written_ = batch.messages_size() + (batch.is_last_part() ? 1 : 0);
    written_bytes_ = batch.part().size();
    for (const std::string& message : batch.messages()) written_bytes_ += message.size();
    buffer_.Clear();
    if (in_batches_) {
      bool is_owner = false;
      grpc::SerializationTraits<raft_serverpb::RaftBatch>::Serialize(batch, &buffer_, &is_owner);
    } else {
      buffer_ = ToByteBuffer(batch.messages(0));
    }
    StartWrite(&buffer_);
  }
  // Makes the next calls of WritePart() write this message.
  void Split(std::string message) { split_ = std::move(message); }
  bool has_parts() const { return !split_.empty(); }
  void WritePart() {
    raft_serverpb::RaftBatch batch;
    batch.set_part(split_.substr(split_offset_, kMessagePartBytes));
    split_offset_ += batch.part().size();
    if (split_offset_ == split_.size()) {
      batch.set_is_last_part(true);
      std::string().swap(split_);
      split_offset_ = 0;
    }
    Write(batch);
  }
  uint64_t written() const { return written_; }
  uint64_t written_bytes() const { return written_bytes_; }

  // Returns the address that the other store has named in its refusal, or "". REQUIRES: ended.
  std::string Redirection() const {
    const auto& metadata = context_.GetServerTrailingMetadata();
    const auto found = metadata.find(kClusterAddressKey);
    return found == metadata.end() ? "" : std::string(found->second.data(), found->second.size());
  }

  void Cancel() { context_.TryCancel(); }
  void LetGo() { RemoveHold(); }

  void OnReadInitialMetadataDone(bool ok) override {
    if (ok) sender_->OnAccepted();
  }
  void OnWriteDone(bool ok) override { sender_->OnWritten(ok); }
  void OnReadDone(bool ok) override {
    if (ok) {
      StartRead(&answer_);  // The store has sent Done early. The stream ends soon.
    } else {
      sender_->OnBroken();
    }
  }
  void OnDone(const grpc::Status& status) override { sender_->OnStreamDone(status); }

 private:
  const std::shared_ptr<RaftSender> sender_;
  grpc::GenericStub stub_;
  const bool in_batches_;
  grpc::ClientContext context_;
  grpc::ByteBuffer buffer_;
  grpc::ByteBuffer answer_;
  std::string split_;
  size_t split_offset_ = 0;  // The bytes before it are written.
  // These describe the last batch.
  uint64_t written_ = 0;
  uint64_t written_bytes_ = 0;
};

RaftSender::RaftSender(StoreId to, std::string address, Random random, const Parts& parts)
    : to_(to),
      parts_(parts),
      address_(std::move(address)),
      stream_address_(address_),
      random_(random) {}

RaftSender::~RaftSender() = default;

absl::Status RaftSender::Send(std::string message) {
  const GrpcTransportOptions& options = parts_.options;
  MutexLock lock(mutex_);
  if (message.size() + kBatchOverheadBytes > options.message_bytes_max && !GoesInParts(message)) {
    Count(TransportCounters::kTooLarge);
    return Note(ResourceExhausted("a message of ", Counted(message.size(), "byte"), " to store ",
                                  to_, " does not fit into a request of ",
                                  options.message_bytes_max));
  }
  if (closed_) return Unavailable("the transport is closed");
  if (state_ == State::kWaiting) DropOld();
  // The last message may exceed the limit. Otherwise a large one could never be sent.
  if (queue_.size() >= options.queue_messages_max || queue_bytes_ >= options.queue_bytes_max) {
    Count(TransportCounters::kFull);
    return Note(ResourceExhausted("the queue to store ", to_, " is full"));
  }
  queue_bytes_ += message.size();
  queue_.push_back({std::move(message), parts_.clock.Now()});
  // Do not let the messages of many regions fill the queue before the next Flush().
  if (queue_.size() > options.queue_messages_max / 2) Pump();
  return absl::OkStatus();
}

void RaftSender::Flush() {
  MutexLock lock(mutex_);
  Pump();
}

void RaftSender::SetAddress(std::string address) {
  MutexLock lock(mutex_);
  if (address == address_) return;
  address_ = std::move(address);
  stream_address_ = address_;
  failures_ = 0;
  backoff_ = {};
  if (stream_ != nullptr) {
    moved_ = true;
    stream_->Cancel();
  } else if (state_ == State::kWaiting) {
    state_ = State::kIdle;
    Pump();
  }
}

std::string RaftSender::address() const {
  MutexLock lock(mutex_);
  return address_;
}

std::string RaftSender::stream_address() const {
  MutexLock lock(mutex_);
  return stream_address_;
}

bool RaftSender::IsBroken() const {
  MutexLock lock(mutex_);
  return failures_ > 0 && state_ != State::kOpen;
}

absl::Status RaftSender::LastError() const {
  MutexLock lock(mutex_);
  return parts_.clock.Now() - failed_at_ < kErrorAgeMax ? last_error_ : absl::OkStatus();
}

Duration RaftSender::StreamAge() const {
  MutexLock lock(mutex_);
  return parts_.clock.Now() - opened_;
}

void RaftSender::NoteTransfer(const absl::Status& outcome) {
  MutexLock lock(mutex_);
  if (!closed_) Note(outcome).IgnoreError();
}

absl::Status RaftSender::Note(absl::Status error) {
  failed_at_ = parts_.clock.Now();
  return last_error_ = std::move(error);
}

void RaftSender::Close() {
  MutexLock lock(mutex_);
  closed_ = true;
  if (stream_ != nullptr) stream_->Cancel();
  while (streams_alive_ > 0) stream_gone_.Wait(mutex_);
}

void RaftSender::Report(MetricSink& sink) const {
  MutexLock lock(mutex_);
  const MetricSink::Labels labels = {{"store", std::to_string(to_)}};
  sink.Gauge("tinykv_transport_queue_messages", "Raft messages that wait, by target.",
             static_cast<double>(queue_.size()), labels);
  sink.Gauge("tinykv_transport_queue_bytes", "Bytes of the Raft messages that wait, by target.",
             static_cast<double>(queue_bytes_), labels);
  for (size_t i = 0; i < std::size(kStateNames); ++i) {
    sink.Gauge("tinykv_transport_stream_state", "1 for the state of the Raft stream, by target.",
               static_cast<size_t>(state_) == i ? 1 : 0,
               {{"store", std::to_string(to_)}, {"state", kStateNames[i]}});
  }
}

void RaftSender::OnAccepted() {
  MutexLock lock(mutex_);
  state_ = State::kOpen;
  if (failures_ > 0) log::Info("raft stream open again", {{"store", to_}, {"address", address_}});
}

void RaftSender::OnWritten(bool ok) {
  MutexLock lock(mutex_);
  writing_ = false;
  if (ok) {
    parts_.counters.messages_sent.Add(stream_->written());
    parts_.counters.message_bytes_sent.Add(stream_->written_bytes());
    parts_.counters.writes.Add();
    // Stores of the original TinyKV do not confirm a stream. So a stream also counts as accepted if
    // it lasts long enough.
    if (parts_.clock.Now() - opened_ >= parts_.options.backoff_max) state_ = State::kOpen;
    Pump();
  } else {
    parts_.counters.dropped[TransportCounters::kBroken]->Add(stream_->written());
    Break();
  }
}

void RaftSender::OnBroken() {
  MutexLock lock(mutex_);
  Break();
}

void RaftSender::OnStreamDone(const grpc::Status& status) {
  MutexLock lock(mutex_);
  const std::string redirection = stream_->Redirection();
  // The stream may own the last channel of the process. To destroy that channel, gRPC 1.51 joins
  // its callback threads, but this thread is one of them. So destroy the stream on the executor.
  parts_.executor.Post([self = shared_from_this(), gone = std::move(stream_)]() mutable {
    gone = nullptr;
    MutexLock relock(self->mutex_);
    --self->streams_alive_;
    self->stream_gone_.NotifyAll();
  });
  if (closed_) return;
  // Stores of the original TinyKV know only the rpc Raft, so try the other rpc next.
  if (status.error_code() == grpc::StatusCode::UNIMPLEMENTED) in_batches_ = !in_batches_;
  if (FollowRedirection(redirection)) return WaitFor(Duration::zero());
  LogEnd(status);
  // Ask at the port for clients again, because the store may have another port after a restart.
  if (state_ != State::kOpen) stream_address_ = address_;
  WaitFor(NextDelay());
}

void RaftSender::Pump() {
  if (closed_) return;
  if (state_ == State::kIdle) {
    DropOld();
    if (queue_.empty()) return;
    Connect();
  }
  if (stream_ == nullptr || broken_ || writing_) return;
  if (!stream_->has_parts() && queue_.empty()) return;
  writing_ = true;
  if (!stream_->has_parts() && GoesInParts(queue_.front().message)) stream_->Split(PopFront());
  stream_->has_parts() ? stream_->WritePart() : stream_->Write(PopBatch());
}

bool RaftSender::GoesInParts(const std::string& message) const {
  return in_batches_ && message.size() > kMessagePartBytes &&
         message.size() <= kSplitMessageBytesMax;
}

void RaftSender::Connect() {
  state_ = State::kConnecting;
  broken_ = false;
  moved_ = false;
  opened_ = parts_.clock.Now();
  if (++streams_opened_ > 1) parts_.counters.reconnects.Add();
  ++streams_alive_;
  stream_ = std::make_unique<Stream>(shared_from_this(), stream_address_, in_batches_);
  stream_->Start();
}

void RaftSender::Break() {
  // Call LetGo() only once, even if both the write and the read fail.
  if (std::exchange(broken_, true)) return;
  stream_->LetGo();
}

void RaftSender::DropOld() {
  const Duration oldest = parts_.clock.Now() - parts_.options.message_age_max;
  while (!queue_.empty() && queue_.front().since < oldest) {
    PopFront();
    Count(TransportCounters::kTooOld);
  }
}

std::string RaftSender::PopFront() {
  std::string message = std::move(queue_.front().message);
  queue_.pop_front();
  queue_bytes_ -= message.size();
  return message;
}

raft_serverpb::RaftBatch RaftSender::PopBatch() {
  raft_serverpb::RaftBatch batch;
  uint64_t bytes = 0;
  do {
    bytes += queue_.front().message.size();
    batch.add_messages(PopFront());
  } while (in_batches_ && !queue_.empty() &&
           bytes + queue_.front().message.size() <= kBatchBytesMax);
  return batch;
}

bool RaftSender::FollowRedirection(const std::string& named) {
  // Follow only one redirection in a row, so that wrong settings cannot cause a busy loop.
  if (named.empty() || moved_ || stream_address_ != address_) return false;
  absl::StatusOr<Address> next = ParseAddress(named);
  const absl::StatusOr<Address> asked = ParseAddress(address_);
  if (!next.ok() || !asked.ok()) return false;
  if (next->IsWildcard()) next->host = asked->host;
  stream_address_ = next->ToString();
  return stream_address_ != address_;
}

void RaftSender::LogEnd(const grpc::Status& status) {
  if (state_ == State::kOpen) {
    failures_ = 0;
    backoff_ = {};
  }
  ++failures_;
  const absl::Status reason = Note(FromGrpc(status));
  const bool refused = absl::IsFailedPrecondition(reason) || absl::IsUnimplemented(reason) ||
                       absl::IsUnauthenticated(reason) || absl::IsPermissionDenied(reason);
  if (refused) {
    // A setting is probably wrong. An operator must correct it, so log every attempt.
    parts_.counters.streams_refused_by_others.Add();
    log::Warning("raft stream refused",
                 {{"store", to_}, {"address", stream_address_}, {"error", reason}});
  } else if (failures_ == 1 && !moved_) {
    log::Info("raft stream broken",
              {{"store", to_}, {"address", stream_address_}, {"error", reason}});
  }
}

Duration RaftSender::NextDelay() {
  if (moved_) return Duration::zero();
  const GrpcTransportOptions& options = parts_.options;
  backoff_ = std::clamp(2 * backoff_, options.backoff_min, options.backoff_max);
  const auto half = static_cast<uint64_t>(backoff_.count() / 2);
  return backoff_ - Duration(random_.Uniform(half + 1));
}

void RaftSender::WaitFor(Duration delay) {
  state_ = State::kWaiting;
  parts_.executor.PostAfter(delay, [weak = weak_from_this(), streams = streams_opened_] {
    const std::shared_ptr<RaftSender> sender = weak.lock();
    if (sender == nullptr) return;
    MutexLock lock(sender->mutex_);
    // SetAddress() may have ended the pause. A later stream may have caused another pause since,
    // which has its own timer.
    if (sender->state_ != State::kWaiting || sender->streams_opened_ != streams) return;
    sender->state_ = State::kIdle;
    sender->Pump();
  });
}

}  // namespace tinykv
