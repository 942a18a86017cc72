// BatchStream serves a stream whose messages have many requests each. It runs the requests
// concurrently, and sends together the responses that are ready. It needs no thread, and deletes
// itself when gRPC has finished with it.
//
// At most one read and one write are in progress. The stream ends only after all its calls have
// ended, because they refer to it.
//
// A Protocol has the type Responses, a message, and these static functions:
//   Read(bytes, add)     calls add(id, method, request) for each request of a batch, or fails
//   CanAnswer(status)    returns false if this result of a call must end the stream
//   Add(answer, batch)   adds a BatchAnswer to the Responses
// If no call keeps a thread busy for long, it may also have the constant kHasShortCalls.
//
// Thread-safety: safe.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include <grpcpp/server_context.h>

#include "common/base/mutex.h"
#include "common/base/status.h"
#include "common/env/burst.h"
#include "common/server/gzip.h"
#include "common/server/rpc.h"
#include "common/transport/wire_bytes.h"

namespace tinykv {

// BatchedRpcs has the rpcs of a protocol, by their numbers.
using BatchedRpcs = std::map<int, Rpc::Unary>;

// While a stream has this many calls, it reads no more.
inline constexpr size_t kBatchedCallsMax = 1024;

struct BatchAnswer {
  uint64_t id;
  int method;
  const grpc::Status& status;
  const grpc::ByteBuffer& response;  // invalid after an error, or if the method is unknown
};

template <typename Protocol>
class BatchStream final : public Rpc::StreamReactor {
 public:
  BatchStream(const BatchedRpcs& rpcs, grpc::CallbackServerContext& context, CallRules& rules)
      : rpcs_(rpcs), context_(context), rules_(rules) {
    StartRead(&request_bytes_);
  }

  void OnReadDone(bool ok) override {
    Calls calls;
    const absl::Status parsed = ok ? ParseCalls(calls) : absl::OkStatus();
    Steps steps;
    bool reads_later = false;
    {
      MutexLock lock(mutex_);
      if (!end_ && (!ok || !parsed.ok())) end_ = ToGrpc(parsed);
      if (end_) calls.clear();
      calls_ += calls.size();
      // In gRPC 1.51, a read before the response would send a window update of its own.
      is_reading_ = reads_later = calls.size() == 1 && requires { Protocol::kHasShortCalls; };
      steps = NextSteps();
    }
    Take(steps);  // Another thread can start the next batch meanwhile.
    InBurst([&] {
      for (std::unique_ptr<Call>& call : calls) call.release()->Start();
    });
    if (reads_later) ReadOn();
  }

  void OnWriteDone(bool ok) override {
    const size_t sent = sending_.size();
    InBurst([this] { sending_.clear(); });  // The end of a call may start others that have waited.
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

  void OnDone() override { delete this; }

 private:
  // A larger batch of responses has only one of them.
  static constexpr size_t kResponseBatchBytes = 1 << 20;
  // A compressed batch may expand to the size of this many of the largest requests.
  static constexpr uint64_t kCompressedRequestsMax = 4;

  class Call;
  using Calls = std::vector<std::unique_ptr<Call>>;

  struct Steps {
    bool reads = false;
    bool writes = false;
    std::optional<grpc::Status> end = std::nullopt;
  };

  static void InBurst(const auto& work) {
#pragma GCC diagnostic push
#ifndef __clang__  // g++ does not see that ~Burst() clears the pointer to this object.
#pragma GCC diagnostic ignored "-Wdangling-pointer"
#endif
    const Burst burst;
#pragma GCC diagnostic pop
    work();
  }

  void ReadOn() {
    Steps steps;
    {
      MutexLock lock(mutex_);
      is_reading_ = false;
      steps = NextSteps();
    }
    Take(steps);
  }

  absl::Status ParseCalls(Calls& calls) {
    const auto add = [&](uint64_t id, int method, std::string_view request) {
      calls.push_back(std::make_unique<Call>(*this, id, method, request));
    };
    MemoryBudget::Reservation expanded;
    TKV_RETURN_IF_ERROR(Gunzip(request_bytes_, kCompressedRequestsMax * rules_.request_bytes_max,
                               rules_.requests, expanded));
    TKV_RETURN_IF_ERROR(Protocol::Read(request_bytes_, add));
    for (const std::unique_ptr<Call>& call : calls) {
      if (!call->Reserve()) return Unavailable("other requests use up the memory");
    }
    return absl::OkStatus();
  }

  void OnCallDone(std::unique_ptr<Call> call, const grpc::Status& status) {
    const bool is_answered = Protocol::CanAnswer(status);
    if (!is_answered) call.reset();
    Steps steps;
    {
      MutexLock lock(mutex_);
      if (is_answered) {
        ready_.push_back(std::move(call));
        // An empty write that lasts until the end of the burst holds the responses back.
        if (!is_writing_) is_writing_ = Burst::Defer([this] { OnWriteDone(true); });
      } else {
        --calls_;
        end_ = status;
      }
      steps = NextSteps();
    }
    // Without a step, another thread may have ended the stream already.
    if (steps.writes || steps.end) Take(steps);
  }

  // Returns the steps that have become possible, and counts them as started.
  Steps NextSteps() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    Steps steps;
    if (has_finished_) return steps;
    if (!is_writing_ && !ready_.empty()) {
      steps.writes = is_writing_ = true;
      for (size_t bytes = 0; !ready_.empty(); ready_.pop_front()) {
        bytes += ready_.front()->response_size();
        if (bytes > kResponseBatchBytes && !sending_.empty()) break;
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

  // Starts the steps. This needs no lock, because gRPC may call back at once. After this, the
  // stream may be gone.
  void Take(const Steps& steps) {
    if (steps.reads) StartRead(&request_bytes_);
    if (steps.end) Finish(*steps.end);
    if (!steps.writes) return;
    typename Protocol::Responses batch;
    for (const std::unique_ptr<Call>& call : sending_) call->MoveResponseTo(batch);
    SerializeMessage(batch, response_bytes_);
    StartWrite(&response_bytes_);
  }

  const BatchedRpcs& rpcs_;
  grpc::CallbackServerContext& context_;
  CallRules& rules_;
  grpc::ByteBuffer request_bytes_;   // belongs to the read in progress
  grpc::ByteBuffer response_bytes_;  // belongs to the write in progress, like the next member
  Calls sending_;

  Mutex mutex_;
  bool is_reading_ ABSL_GUARDED_BY(mutex_) = true;
  bool is_writing_ ABSL_GUARDED_BY(mutex_) = false;
  bool has_finished_ ABSL_GUARDED_BY(mutex_) = false;
  size_t calls_ ABSL_GUARDED_BY(mutex_) = 0;  // running, ready, or being sent
  std::deque<std::unique_ptr<Call>> ready_ ABSL_GUARDED_BY(mutex_);
  std::optional<grpc::Status> end_ ABSL_GUARDED_BY(mutex_);  // set as soon as the stream must end
};

// Call is one request of a batch. It owns itself while its handler runs.
template <typename Protocol>
class BatchStream<Protocol>::Call final : public UnaryCall {
 public:
  Call(BatchStream& stream, uint64_t id, int method, std::string_view request)
      : UnaryCall(stream.rules_), stream_(stream), id_(id), method_(method) {
    UnaryCall::context_ = &stream.context_;
    ToByteBuffer(request).Swap(&this->request_bytes_);
  }

  // Reserves the memory of the call itself and of a small response, which gRPC does not limit here.
  bool Reserve() {
    return stream_.rules_.responses.Reserve(MemoryBudget::kSmallBytes + 1,
                                            stream_.context_.c_call(), memory_);
  }

  void Start() {
    const auto rpc = stream_.rpcs_.find(method_);
    rpc == stream_.rpcs_.end() ? this->Finish(absl::OkStatus()) : rpc->second(*this);
  }

  size_t response_size() const { return this->response_bytes_.Length(); }

  void MoveResponseTo(typename Protocol::Responses& batch) {
    Protocol::Add({id_, method_, status_, this->response_bytes_}, batch);
    this->response_bytes_.Clear();
  }

 private:
  void Send(const grpc::Status& status) override {
    if (!status.ok()) status_ = status;
    stream_.OnCallDone(std::unique_ptr<Call>(this), status);
  }

  BatchStream& stream_;
  const uint64_t id_;
  const int method_;
  grpc::Status status_;
  MemoryBudget::Reservation memory_;
};

// Returns an rpc whose streams are BatchStreams.
template <typename Protocol>
Rpc::Stream ServeBatchStreams(BatchedRpcs rpcs) {
  return [rpcs = std::move(rpcs)](grpc::CallbackServerContext& context, CallRules& rules) {
    return new BatchStream<Protocol>(rpcs, context, rules);
  };
}

}  // namespace tinykv
