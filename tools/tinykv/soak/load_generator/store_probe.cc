#include "tools/tinykv/soak/load_generator/store_probe.h"

#include <chrono>
#include <utility>

#include <grpcpp/channel.h>
#include <grpcpp/client_context.h>
#include <grpcpp/create_channel.h>
#include <grpcpp/security/credentials.h>

#include "common/client/attempt.h"
#include "tools/tinykv/soak/load_generator/soak_values.h"

namespace tinykv::soak {
namespace {

constexpr Duration kPause = std::chrono::milliseconds(50);
// Most faults are shorter than this. Reads change nothing, so a long wait is harmless.
constexpr Duration kTimeout = std::chrono::seconds(30);
// This limit is never reached: with this pause and timeout, at most about 600 calls are open.
constexpr size_t kCallsMax = 1000;
// The probe asks for the regions of the store once in this many turns.
constexpr uint64_t kTurnsPerReport = 10;

}  // namespace

StoreProbe::StoreProbe(const Options& options)
    : options_(options),
      stub_(tinykvpb::TinyKv::NewStub(
          grpc::CreateChannel(options.address, grpc::InsecureChannelCredentials()))),
      random_(options.seed) {}

StoreProbe::~StoreProbe() {
  MutexLock lock(mutex_);
  for (Call& call : calls_) call.context.TryCancel();
  while (!calls_.empty()) ended_.Wait(mutex_);
}

void StoreProbe::Start(Executor& executor) {
  executor.PostAfter(kPause, [this, &executor] {
    if (turns_++ % kTurnsPerReport == 0) AskForRegions();
    Read();
    Start(executor);
  });
}

std::optional<StoreProbe::Calls::iterator> StoreProbe::Begin() {
  MutexLock lock(mutex_);
  if (calls_.size() >= kCallsMax) return std::nullopt;
  const auto call = calls_.emplace(calls_.end());
  SetDeadline(call->context, kTimeout);
  return call;
}

void StoreProbe::End(Calls::iterator call) {
  MutexLock lock(mutex_);
  // gRPC runs this code on one of its own threads. This thread must not destroy the last channel of
  // the process, because gRPC would then wait for this same thread. So erase the call, which refers
  // to the channel, before the destructor of the probe continues.
  calls_.erase(call);
  // Notify while the lock is held, because the destructor may return as soon as the lock is free.
  ended_.NotifyAll();
}

void StoreProbe::AskForRegions() {
  const auto call = Begin();
  if (!call) return;
  stub_->async()->StoreStatus(&(*call)->context, &kvrpcpb::StoreStatusRequest::default_instance(),
                              &(*call)->status, [this, call = *call](const grpc::Status& status) {
                                if (status.ok()) {
                                  MutexLock lock(mutex_);
                                  regions_ = {};
                                  for (const auto& peer : call->status.peers())
                                    regions_.Learn(peer.region(), nullptr);
                                }
                                End(call);
                              });
}

void StoreProbe::Read() {
  const auto key = static_cast<uint32_t>(random_.Uniform(options_.keys));
  const auto begun = Begin();
  if (!begun) return;
  const Calls::iterator call = *begun;
  call->request.set_key(KeyOf(key));
  call->request.set_cf("default");
  {
    MutexLock lock(mutex_);
    const auto route = regions_.Find(call->request.key());
    if (route) {
      kvrpcpb::Context& context = *call->request.mutable_context();
      context.set_region_id(route->region.id());
      *context.mutable_region_epoch() = route->region.region_epoch();
    }
  }
  call->read = options_.checker->BeginRead(key);
  stub_->async()->RawGet(&call->context, &call->request, &call->response,
                         [this, call](const grpc::Status& status) {
                           if (status.ok()) OnRead(*call);
                           End(call);
                         });
}

void StoreProbe::OnRead(const Call& call) {
  const kvrpcpb::RawGetResponse& response = call.response;
  if (response.has_region_error() || !response.error().empty()) return;
  std::optional<std::string> value;
  if (!response.not_found()) value = response.value();
  options_.on_answer(call.read, value);
}

}  // namespace tinykv::soak
