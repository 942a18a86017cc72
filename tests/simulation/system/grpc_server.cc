// This file replaces the ports of a server. They run the server's rpcs as gRPC does.
#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <grpcpp/server_context.h>
#include <grpcpp/support/server_callback.h>

#include "common/base/status.h"
#include "common/server/port.h"
#include "common/server/server.h"
#include "common/transport/wire_bytes.h"
#include "tests/simulation/system/call.h"

namespace tinykv::simulation {
namespace {

using grpc::ByteBuffer;

// ServerCall is a call at its server. The port counts it while it exists.
class ServerCall : public grpc::CallbackServerContext {
 public:
  ServerCall(std::shared_ptr<Call> call, int& count) : call_(std::move(call)), count_(count) {
    ++count_;
    // gRPC has no public way to fill in a context.
    auto& fields =
        const_cast<std::multimap<grpc::string_ref, grpc::string_ref>&>(client_metadata());
    fields.insert(call_->metadata().begin(), call_->metadata().end());
  }
  ~ServerCall() override { --count_; }

  bool is_cancelled() const { return is_cancelled_; }
  uint64_t connection_id() const { return call_->connection()->id(); }

 protected:
  Process& process() const { return *call_->server(); }

  const std::shared_ptr<Call> call_;
  bool is_cancelled_ = false;

 private:
  int& count_;
};

// ServedUnary is a call with one request. It deletes itself.
class ServedUnary final : public ServerCall, public UnaryCall {
 public:
  ServedUnary(std::shared_ptr<Call> call, int& count, CallRules& rules)
      : ServerCall(std::move(call), count), UnaryCall(rules) {
    UnaryCall::context_ = this;
  }

  void Start(const Rpc& rpc) {
    call_->OnCancel([this] { is_cancelled_ = true; });
    call_->Read(Connection::kServer, [this, &rpc](std::optional<std::string> request) {
      CallBackAfter(DrawDelay(), [this, &rpc, arrived = std::move(request)] {
        if (!arrived) return Send(grpc::Status::CANCELLED);
        request_bytes_ = ToByteBuffer(*arrived);
        const absl::Status admitted = Admit(rpc.role, rpc.kind);
        admitted.ok() ? std::get<Rpc::Unary>(rpc.serve)(*this) : Finish(admitted);
      });
    });
  }

 private:
  Duration DrawDelay() const {
    const auto& delay_of = process().network().delay_of;
    return delay_of ? delay_of(*call_) : Duration(0);
  }

  void CallBackAfter(Duration delay, std::function<void()> task) {
    if (delay == Duration(0)) return process().CallBack(std::move(task));
    process().network().world().After(
        delay, [&server = process(), late = std::move(task)] { server.CallBack(late); });
  }

  void Send(const grpc::Status& status) override {
    const Duration delay = DrawDelay();
    if (delay == Duration(0)) return SendNow(status);
    CallBackAfter(delay, [this, status] { SendNow(status); });
  }

  void SendNow(const grpc::Status& status) {
    if (status.ok()) call_->Write(Connection::kServer, ToString(response_bytes_), [](bool) {});
    call_->Finish(status);
    process().CallBack([this] { delete this; });
  }
};

// ServedStream connects a reactor to its call. It deletes itself after the reactor's last callback.
template <typename Stream, typename StreamReactor>
class ServedStream : public ServerCall, public Stream {
 public:
  using ServerCall::ServerCall;

  void Start(const absl::StatusOr<StreamReactor*>& reactor) {
    if (!reactor.ok()) {
      call_->Finish(ToGrpc(reactor.status()));
      delete this;
      return;
    }
    reactor_ = *reactor;
    call_->OnCancel([this] {
      is_cancelled_ = true;
      CallBack([this](bool) { reactor_->OnCancel(); })(true);
    });
    this->BindReactor(reactor_);
    Release();
  }

  void SendInitialMetadata() override {
    call_->Accept();
    CallBack([this](bool ok) { reactor_->OnSendInitialMetadataDone(ok); })(!is_cancelled_);
  }

  void Read(ByteBuffer* to) override {
    Call::Done done = CallBack([this](bool ok) { reactor_->OnReadDone(ok); });
    call_->Read(Connection::kServer,
                [to, done = std::move(done)](const std::optional<std::string>& message) {
                  if (message) *to = ToByteBuffer(*message);
                  done(message.has_value());
                });
  }

  void Finish(grpc::Status status) override {
    call_->Finish(status);
    Release();
  }

 protected:
  // Returns a function that runs `callback` on a thread of gRPC. It must be called once.
  Call::Done CallBack(Call::Done callback) {
    ++holds_;
    return [this, callback = std::move(callback)](bool ok) {
      process().CallBack([this, callback, ok] {
        callback(ok);
        Release();
      });
    };
  }

  StreamReactor* reactor_ = nullptr;

 private:
  grpc::internal::ServerReactor* reactor() override { return reactor_; }

  void CallOnDone() override {
    reactor_->OnDone();
    delete this;
  }

  void Release() {
    if (--holds_ == 0) process().CallBack([this] { CallOnDone(); });
  }

  int holds_ = 2;  // one until Start() has ended, one until Finish(), and one for each callback
};

class ServedUpload final : public ServedStream<grpc::ServerCallbackReader<ByteBuffer>,
                                               grpc::ServerReadReactor<ByteBuffer>> {
 public:
  using ServedStream::ServedStream;

  void Finish(grpc::Status status) override {
    if (status.ok()) call_->Write(Connection::kServer, "", [](bool) {});
    ServedStream::Finish(status);
  }
};

class ServedDialogue final
    : public ServedStream<grpc::ServerCallbackReaderWriter<ByteBuffer, ByteBuffer>,
                          Rpc::StreamReactor> {
 public:
  using ServedStream::ServedStream;

  void Write(const ByteBuffer* message, grpc::WriteOptions /*options*/) override {
    call_->Write(Connection::kServer, ToString(*message),
                 CallBack([this](bool ok) { reactor_->OnWriteDone(ok); }));
  }

  void WriteAndFinish(const ByteBuffer* message, grpc::WriteOptions /*options*/,
                      grpc::Status status) override {
    call_->Write(Connection::kServer, ToString(*message), [](bool) {});
    Finish(status);
  }
};

class SimulatedPort final : public Port {
 public:
  explicit SimulatedPort(std::string address) : address_(std::move(address)) {}

  const std::string& address() const override { return address_; }

  void Serve(std::vector<Rpc> rpcs, const ServerOptions& options, CallRules& rules,
             ConnectionWatch& /*watch*/) override {
    if (!options.unavailable_reason.empty())
      refusal_ = {grpc::StatusCode::UNAVAILABLE, options.unavailable_reason};
    for (Rpc& rpc : rpcs) {
      process_.network().on_method(rpc.path);
      TKV_CHECK(rpcs_.emplace(rpc.path, rpc).second);
    }
    const auto serve = [this, &rules](const std::shared_ptr<Call>& call) { Take(call, rules); };
    TKV_CHECK(process_.network().Listen(address_, {&process_, serve}));
    SetServing(true);
  }

  void SetServing(bool serving) override { process_.is_serving = serving; }
  void StopAccepting() override { process_.network().StopListening(address_); }

  void Shutdown(std::chrono::system_clock::time_point deadline) override {
    const std::chrono::milliseconds now(SystemClock().UnixMillis());
    const auto is_idle = [this] { return calls_ == 0; };
    Thread::Await(is_idle, deadline.time_since_epoch() - now);
    process_.network().CloseConnectionsTo(process_);
    Thread::Await(is_idle);
  }

 private:
  void Take(const std::shared_ptr<Call>& call, CallRules& rules) {
    const auto found = rpcs_.find(call->path());
    if (found == rpcs_.end()) return call->Finish(refusal_);
    const Rpc& rpc = found->second;
    if (const auto* upload = std::get_if<Rpc::Upload>(&rpc.serve)) {
      auto* const served = new ServedUpload(call, calls_);
      process_.CallBack([served, upload] { served->Start((*upload)(*served)); });
    } else if (const auto* stream = std::get_if<Rpc::Stream>(&rpc.serve)) {
      auto* const served = new ServedDialogue(call, calls_);
      process_.CallBack([served, stream, &rules] { served->Start((*stream)(*served, rules)); });
    } else {
      (new ServedUnary(call, calls_, rules))->Start(rpc);
    }
  }

  Process& process_ = Process::Current();
  const std::string address_;
  std::map<std::string, Rpc> rpcs_;
  grpc::Status refusal_{grpc::StatusCode::UNIMPLEMENTED, ""};  // for all other calls
  int calls_ = 0;
};

}  // namespace
}  // namespace tinykv::simulation

absl::StatusOr<std::unique_ptr<tinykv::Port>> tinykv::OpenPort(const std::string& address) {
  TKV_RETURN_IF_ERROR(CheckPort(address));
  return std::make_unique<simulation::SimulatedPort>(address);
}

absl::Status tinykv::CheckPort(const std::string& address) {
  if (!simulation::Process::Current().lacks_address) return absl::OkStatus();
  return NotFound("this machine lacks the address ", address);
}

bool grpc::ServerContextBase::IsCancelled() const {
  return static_cast<const tinykv::simulation::ServerCall*>(this)->is_cancelled();
}

std::string grpc::ServerContextBase::peer() const {
  return std::to_string(static_cast<const tinykv::simulation::ServerCall*>(this)->connection_id());
}
