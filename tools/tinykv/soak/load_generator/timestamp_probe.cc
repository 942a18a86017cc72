#include "tools/tinykv/soak/load_generator/timestamp_probe.h"

#include <chrono>

#include <grpcpp/channel.h>
#include <grpcpp/client_context.h>
#include <grpcpp/create_channel.h>
#include <grpcpp/security/credentials.h>
#include <grpcpp/support/client_callback.h>

#include "common/client/attempt.h"
#include "common/storage/timestamp.h"

namespace tinykv::soak {
namespace {

constexpr Duration kTimestampPause = std::chrono::milliseconds(50);
constexpr Duration kTimestampTimeout = std::chrono::seconds(30);
constexpr uint32_t kTimestampsPerRequest = 3;

}  // namespace

// Call is a stream with one request.
class TimestampProbe::Call final
    : public grpc::ClientBidiReactor<schedulerpb::TsoRequest, schedulerpb::TsoResponse> {
 public:
  explicit Call(TimestampProbe& probe) : probe_(probe), above_(probe.options_.checker->Begin()) {
    SetDeadline(context_, kTimestampTimeout);
    request_.mutable_header()->set_cluster_id(probe.options_.cluster_id);
    request_.set_count(kTimestampsPerRequest);
  }

  // OnDone() may destroy this object at any time after this has begun.
  void Start() {
    probe_.stub_->async()->Tso(&context_, this);
    StartWriteLast(&request_, grpc::WriteOptions());
    StartRead(&response_);
    StartCall();
  }
  void Cancel() { context_.TryCancel(); }

 private:
  void OnReadDone(bool ok) override {
    if (!ok) return;  // This scheduler does not lead, or does not answer.
    const Options& options = probe_.options_;
    const uint64_t last = ToNumber(response_.timestamp());
    options.on_answer(options.checker->End(
        above_, {.first = last - kTimestampsPerRequest + 1, .last = last}, options.address));
  }
  void OnDone(const grpc::Status&) override { probe_.End(this); }

  TimestampProbe& probe_;
  const uint64_t above_;
  grpc::ClientContext context_;
  schedulerpb::TsoRequest request_;
  schedulerpb::TsoResponse response_;
};

TimestampProbe::TimestampProbe(const Options& options)
    : options_(options),
      stub_(schedulerpb::Scheduler::NewStub(
          grpc::CreateChannel(options.address, grpc::InsecureChannelCredentials()))) {}

TimestampProbe::~TimestampProbe() {
  MutexLock lock(mutex_);
  for (Call& call : calls_) call.Cancel();
  while (!calls_.empty()) ended_.Wait(mutex_);
}

void TimestampProbe::Start(Executor& executor) {
  executor.PostAfter(kTimestampPause, [this, &executor] {
    Ask();
    Start(executor);
  });
}

void TimestampProbe::Ask() {
  Call* call = nullptr;
  {
    MutexLock lock(mutex_);
    call = &calls_.emplace_back(*this);
  }
  call->Start();
}

void TimestampProbe::End(const Call* call) {
  MutexLock lock(mutex_);
  // Erase the call before the destructor of the probe continues, which destroys the channel
  // (StoreProbe::End()).
  calls_.remove_if([call](const Call& other) { return &other == call; });
  ended_.NotifyAll();
}

}  // namespace tinykv::soak
