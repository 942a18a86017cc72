#include "stage3-multiraft/extras/tikv/batch_commands.h"

#include <deque>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include <grpcpp/server_context.h>

#include "common/base/mutex.h"
#include "common/base/status.h"
#include "common/transport/wire_bytes.h"
#include "proto/tikvpb.pb.h"

namespace tinykv {
namespace {

// A batch has at most this many requests. While a stream has this many calls, it reads no more.
constexpr size_t kBatchedCallsMax = 1024;
// A batch of responses ends after this size.
constexpr size_t kResponseBatchBytes = 1 << 20;

const google::protobuf::FieldDescriptor* CommandField(int number) {
  return tikvpb::Command::descriptor()->FindFieldByNumber(number);
}

// BatchStream is one stream. It deletes itself when gRPC has finished with it.
//
// At most one read and one write are in progress. The stream ends only after all its calls have
// ended, because they refer to it.
//
// Thread-safety: safe.
class BatchStream final : public Rpc::StreamReactor {
 public:
  BatchStream(const BatchedRpcs& rpcs, grpc::CallbackServerContext& context, CallRules& rules)
      : rpcs_(rpcs), context_(context), rules_(rules) {
    StartRead(&request_bytes_);
  }

  void OnReadDone(bool ok) override;
  void OnWriteDone(bool ok) override;
  void OnDone() override { delete this; }

 private:
  class Call;
  using Calls = std::vector<std::unique_ptr<Call>>;

  struct Steps {
    bool reads = false;
    bool writes = false;
    std::optional<grpc::Status> end = std::nullopt;
  };

  absl::Status StartCalls();
  void OnCallDone(std::unique_ptr<Call> call, const grpc::Status& status);
  // Returns the steps that have become possible, and counts them as started.
  Steps NextSteps() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Starts the steps. This needs no lock, because gRPC may call back at once. After this, the
  // stream may be gone.
  void Take(const Steps& steps);

  const BatchedRpcs& rpcs_;
  grpc::CallbackServerContext& context_;
  CallRules& rules_;
  grpc::ByteBuffer request_bytes_;   // belongs to the read in progress
  grpc::ByteBuffer response_bytes_;  // belongs to the write in progress, like the next member
  Calls sending_;

  Mutex mutex_;
  bool is_reading_ ABSL_GUARDED_BY(mutex_) = true;
  bool is_starting_ ABSL_GUARDED_BY(mutex_) = false;  // the calls of a batch
  bool is_writing_ ABSL_GUARDED_BY(mutex_) = false;
  bool has_finished_ ABSL_GUARDED_BY(mutex_) = false;
  size_t calls_ ABSL_GUARDED_BY(mutex_) = 0;  // running, ready, or being sent
  std::deque<std::unique_ptr<Call>> ready_ ABSL_GUARDED_BY(mutex_);
  std::optional<grpc::Status> end_ ABSL_GUARDED_BY(mutex_);  // set as soon as the stream must end
};

// Call is one request of a batch. It owns itself while its handler runs.
class BatchStream::Call final : public UnaryCall {
 public:
  Call(BatchStream& stream, uint64_t id, const tikvpb::Command& request)
      : UnaryCall(stream.rules_), stream_(stream), id_(id), field_(request.call_case()) {
    context_ = &stream.context_;
    if (field_ == 0) return;
    std::string unused;
    request_bytes_ = ToByteBuffer(tikvpb::Command::GetReflection()->GetStringReference(
        request, CommandField(field_), &unused));
  }

  // Reserves the memory of the call itself and of a small response, which gRPC does not limit here.
  bool Reserve() {
    return stream_.rules_.responses.Reserve(MemoryBudget::kSmallBytes + 1, context_->c_call(),
                                            memory_);
  }

  void Start() {
    const auto rpc = stream_.rpcs_.find(field_);
    rpc == stream_.rpcs_.end() ? Finish(absl::OkStatus()) : rpc->second(*this);
  }

  size_t response_size() const { return response_bytes_.Length(); }

  void MoveResponseTo(tikvpb::BatchCommandsResponse& batch) {
    batch.add_request_ids(id_);
    tikvpb::Command* const response = batch.add_responses();
    if (!response_bytes_.Valid()) return;
    tikvpb::Command::GetReflection()->SetString(response, CommandField(field_),
                                                ToString(response_bytes_));
    response_bytes_.Clear();
  }

 private:
  void Send(const grpc::Status& status) override {
    stream_.OnCallDone(std::unique_ptr<Call>(this), status);
  }

  BatchStream& stream_;
  const uint64_t id_;
  const int field_;  // 0 if it is unknown
  MemoryBudget::Reservation memory_;
};

void BatchStream::OnReadDone(bool ok) {
  const absl::Status started = ok ? StartCalls() : absl::OkStatus();
  Steps steps;
  {
    MutexLock lock(mutex_);
    is_reading_ = is_starting_ = false;
    if (!end_ && (!ok || !started.ok())) end_ = ToGrpc(started);
    steps = NextSteps();
  }
  Take(steps);
}

void BatchStream::OnWriteDone(bool ok) {
  const size_t sent = std::exchange(sending_, Calls()).size();
  response_bytes_.Clear();
  Steps steps;
  {
    MutexLock lock(mutex_);
    is_writing_ = false;
    calls_ -= sent;
    if (!ok) end_ = grpc::Status::CANCELLED;
    steps = NextSteps();
  }
  Take(steps);
}

absl::Status BatchStream::StartCalls() {
  tikvpb::BatchCommandsRequest batch;
  TKV_RETURN_IF_ERROR(ParseMessage(request_bytes_, batch));
  const int count = batch.requests_size();
  if (count != batch.request_ids_size() || std::cmp_greater(count, kBatchedCallsMax)) {
    return InvalidArgument("a batch has ", count, " requests and ", batch.request_ids_size(),
                           " ids; it needs one id for each of at most ", kBatchedCallsMax,
                           " requests");
  }
  Calls calls;
  for (int i = 0; i < count; ++i) {
    calls.push_back(std::make_unique<Call>(*this, batch.request_ids(i), batch.requests(i)));
    if (!calls.back()->Reserve()) return Unavailable("other requests use up the memory");
  }
  {
    MutexLock lock(mutex_);
    if (end_) return absl::OkStatus();
    calls_ += calls.size();
    is_starting_ = true;
  }
  for (std::unique_ptr<Call>& call : calls) call.release()->Start();
  return absl::OkStatus();
}

void BatchStream::OnCallDone(std::unique_ptr<Call> call, const grpc::Status& status) {
  const bool is_answered = status.ok() || status.error_code() == grpc::StatusCode::UNAVAILABLE;
  if (!is_answered) call.reset();
  Steps steps;
  {
    MutexLock lock(mutex_);
    if (is_answered) {
      ready_.push_back(std::move(call));
    } else {
      --calls_;
      end_ = status;
    }
    steps = NextSteps();
  }
  // Without a step, another thread may have ended the stream already.
  if (steps.writes || steps.end) Take(steps);
}

void BatchStream::Take(const Steps& steps) {
  if (steps.reads) StartRead(&request_bytes_);
  if (steps.end) Finish(*steps.end);
  if (!steps.writes) return;
  tikvpb::BatchCommandsResponse batch;
  for (const std::unique_ptr<Call>& call : sending_) call->MoveResponseTo(batch);
  SerializeMessage(batch, response_bytes_);
  StartWrite(&response_bytes_);
}

BatchStream::Steps BatchStream::NextSteps() {
  Steps steps;
  // The handlers that end at once send their responses together.
  if (is_starting_ || has_finished_) return steps;
  if (!is_writing_ && !ready_.empty()) {
    steps.writes = is_writing_ = true;
    for (size_t bytes = 0; !ready_.empty() && bytes < kResponseBatchBytes; ready_.pop_front()) {
      bytes += ready_.front()->response_size();
      sending_.push_back(std::move(ready_.front()));
    }
  }
  if (!end_ && !is_reading_ && calls_ < kBatchedCallsMax) steps.reads = is_reading_ = true;
  if (end_ && calls_ == 0) {
    steps.end = end_;
    has_finished_ = true;
  }
  return steps;
}

}  // namespace

Rpc::Stream ServeBatches(BatchedRpcs rpcs) {
  return [rpcs = std::move(rpcs)](grpc::CallbackServerContext& context, CallRules& rules) {
    return new BatchStream(rpcs, context, rules);
  };
}

}  // namespace tinykv
