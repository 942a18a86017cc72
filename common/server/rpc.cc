#include "common/server/rpc.h"

#include <deque>
#include <map>
#include <utility>

#include <google/protobuf/message.h>
#include <grpcpp/impl/codegen/proto_utils.h>
#include <grpcpp/impl/codegen/server_callback_handlers.h>
#include <grpcpp/impl/service_type.h>
#include <grpcpp/server_context.h>
#include <grpcpp/support/message_allocator.h>

#include "common/base/check.h"
#include "common/base/status.h"
#include "common/env/coroutine.h"
#include "common/security/accounts.h"
#include "common/security/guard.h"
#include "common/server/gzip.h"
#include "common/server/refused_stream.h"
#include "common/storage/region_error.h"
#include "common/transport/wire_bytes.h"
#include "proto/kvrpcpb.pb.h"

namespace tinykv {
namespace {

using Bytes = grpc::ByteBuffer;
using CallContext = grpc::CallbackServerContext;
using MessageTraits = grpc::SerializationTraits<google::protobuf::Message>;

// Returns OK unless the context of `request` names another cluster than `own`, or asks for it.
absl::Status CheckClusterOf(const google::protobuf::Message& request, uint64_t own) {
  const auto* const field = request.GetDescriptor()->FindFieldByName("context");
  if (field == nullptr || field->message_type() != kvrpcpb::Context::descriptor()) {
    return absl::OkStatus();
  }
  const auto& context =
      static_cast<const kvrpcpb::Context&>(request.GetReflection()->GetMessage(request, field));
  const uint64_t meant = context.cluster_id();
  if (meant == own || (meant == 0 && !context.asks_for_cluster())) return absl::OkStatus();
  return ForeignCluster({.meant = meant, .actual = own});
}

// GrpcCall is a unary call of gRPC, which releases it after the response is sent.
class GrpcCall final : public UnaryCall, public grpc::MessageHolder<Bytes, Bytes> {
 public:
  explicit GrpcCall(CallRules& rules) : UnaryCall(rules) {
    set_request(&request_bytes_);
    set_response(&response_bytes_);
  }

  // Connects the call to gRPC, before all other methods. Returns its reactor.
  grpc::ServerUnaryReactor* Begin(CallContext& context) {
    context_ = &context;
    return reactor_ = context.DefaultReactor();
  }

  absl::Status Expand(CallRules& rules) {
    return Gunzip(request_bytes_, rules.request_bytes_max, rules.requests, expanded_);
  }

  void Release() override { delete this; }

 private:
  void Send(const grpc::Status& status) override { reactor_->Finish(status); }

  grpc::ServerUnaryReactor* reactor_ = nullptr;
  MemoryBudget::Reservation expanded_;
};

// RpcService is a service that consists of Rpcs. It registers them in the same way as the code that
// gRPC generates.
class RpcService final : public grpc::Service, private grpc::MessageAllocator<Bytes, Bytes> {
 public:
  RpcService(CallRules& rules, bool for_other_accounts)
      : rules_(rules), for_other_accounts_(for_other_accounts) {}

  void Add(Rpc added) {
    const Rpc& rpc = rpcs_.emplace_back(std::move(added));
    std::visit([&](const auto& serve) { Register(rpc, serve); }, rpc.serve);
  }

 private:
  using Method = grpc::internal::RpcMethod;

  bool LacksCredentials(const CallContext& context) const {
    return for_other_accounts_ && !rules_.guard.HasCredentials(context);
  }

  absl::Status AdmitStream(const CallContext& context, Role role) const {
    return LacksCredentials(context) ? OtherAccountError() : rules_.guard.Check(context, role);
  }

  void Register(const Rpc& rpc, const Rpc::Unary& serve) {
    auto handler = std::make_unique<grpc::internal::CallbackUnaryHandler<Bytes, Bytes>>(
        [&, this](CallContext* context, const Bytes*, Bytes*) {
          auto& call = *static_cast<GrpcCall*>(context->GetRpcAllocatorState());
          grpc::ServerUnaryReactor* const reactor = call.Begin(*context);
          absl::Status admitted =
              LacksCredentials(*context) ? OtherAccountError() : call.Admit(rpc.role, rpc.kind);
          if (admitted.ok()) admitted = call.Expand(rules_);
          if (admitted.ok()) {
            serve(call);
          } else {
            call.Finish(admitted);
          }
          return reactor;
        });
    handler->SetMessageAllocator(this);
    AddHandler(rpc, Method::NORMAL_RPC, std::move(handler));
  }

  void Register(const Rpc& rpc, const Rpc::Upload& serve) {
    using Reactor = grpc::ServerReadReactor<Bytes>;
    const auto open = [&, this](CallContext* context, Bytes* response) -> Reactor* {
      *response = ToByteBuffer("");
      const absl::Status admitted = AdmitStream(*context, rpc.role);
      const absl::StatusOr<Reactor*> stream = admitted.ok() ? serve(*context) : admitted;
      return stream.ok() ? *stream : new RefusedStream<Reactor>(stream.status());
    };
    AddHandler(
        rpc, Method::CLIENT_STREAMING,
        std::make_unique<grpc::internal::CallbackClientStreamingHandler<Bytes, Bytes>>(open));
  }

  void Register(const Rpc& rpc, const Rpc::Stream& serve) {
    const auto open = [&, this](CallContext* context) -> Rpc::StreamReactor* {
      const absl::Status admitted = AdmitStream(*context, rpc.role);
      return admitted.ok() ? serve(*context, rules_)
                           : new RefusedStream<Rpc::StreamReactor>(admitted);
    };
    AddHandler(rpc, Method::BIDI_STREAMING,
               std::make_unique<grpc::internal::CallbackBidiHandler<Bytes, Bytes>>(open));
  }

  void AddHandler(const Rpc& rpc, Method::RpcType type,
                  std::unique_ptr<grpc::internal::MethodHandler> handler) {
    AddMethod(new grpc::internal::RpcServiceMethod(rpc.path.c_str(), type, nullptr));
    MarkMethodRawCallback(static_cast<int>(rpcs_.size() - 1), handler.release());
  }

  grpc::MessageHolder<Bytes, Bytes>* AllocateMessages() override { return new GrpcCall(rules_); }

  CallRules& rules_;
  const bool for_other_accounts_;
  std::deque<Rpc> rpcs_;  // Their addresses must not change.
};

}  // namespace

absl::Status UnaryCall::CheckRole(Role role) const { return rules_.guard.Check(*context_, role); }

absl::Status UnaryCall::Admit(Role role, CallKind kind) {
  ticket_.kind = kind;
  TKV_RETURN_IF_ERROR(CheckRole(role));
  if (request_bytes_.Length() <= rules_.request_bytes_max) return absl::OkStatus();
  // gRPC has the same text on a port without batches.
  return ResourceExhausted("Received message larger than max (", request_bytes_.Length(), " vs. ",
                           rules_.request_bytes_max, ")");
}

std::string_view UnaryCall::user_agent() const {
  const auto& metadata = context_->client_metadata();
  const auto found = metadata.find("user-agent");
  return found == metadata.end() ? ""
                                 : std::string_view(found->second.data(), found->second.size());
}

void UnaryCall::TranslateError(errorpb::Error& error) const {
  if (translation_ != nullptr && translation_->region_error)
    translation_->region_error(*this, error);
}

absl::Status UnaryCall::Parse(google::protobuf::Message& request) {
  const bool is_small = request_bytes_.Length() <= MemoryBudget::kSmallBytes;
  TKV_RETURN_IF_ERROR(ParseMessage(request_bytes_, request));
  if (rules_.cluster_id) TKV_RETURN_IF_ERROR(CheckClusterOf(request, *rules_.cluster_id));
  if (translation_ != nullptr && translation_->request) translation_->request(request);
  // A request with many short fields needs much more memory than its bytes.
  if (is_small || rules_.requests.Reserve(request.SpaceUsedLong(), nullptr, request_memory_)) {
    must_enter_ = ticket_.kind != CallKind::kUrgent;
    return absl::OkStatus();
  }
  return ServerIsBusy("other requests use up the memory");
}

bool UnaryCall::TryEnter(const google::protobuf::Message& request) {
  must_enter_ = false;
  return rules_.admission == nullptr || rules_.admission->TryEnter(request, ticket_);
}

asio::awaitable<absl::Status> UnaryCall::AwaitStart(const google::protobuf::Message& request) {
  return AwaitCallback<absl::Status>([this, &request](auto done) {
    rules_.admission->Wait(request, *context_, ticket_, std::move(done));
  });
}

absl::Status UnaryCall::ReserveFor(const google::protobuf::Message& response) {
  if (rules_.responses.Reserve(response.ByteSizeLong(), context_->c_call(), response_memory_)) {
    return absl::OkStatus();
  }
  return ServerIsBusy("the responses to other requests use up the memory");
}

void UnaryCall::SetResponse(const google::protobuf::Message& response) {
  if (translation_ == nullptr || !translation_->response) {
    return SerializeMessage(response, response_bytes_);
  }
  const std::unique_ptr<google::protobuf::Message> translated(response.New());
  translated->CopyFrom(response);
  translation_->response(*translated);
  SerializeMessage(*translated, response_bytes_);
}

void UnaryCall::Finish(const absl::Status& status) {
  TKV_CHECK(!must_enter_ && "only an urgent call may skip the admission");
  request_bytes_.Clear();
  request_memory_.Release();
  status.ok() ? Send(grpc::Status::OK) : Send(ToGrpc(WithoutPaths(status)));
}

std::string UnaryCall::WithoutPaths(std::string text) const {
  constexpr std::string_view kReplacement = "DATA";
  const std::string& path = rules_.data_directory;
  if (path.empty()) return text;
  for (size_t at = text.find(path); at != std::string::npos;
       at = text.find(path, at + kReplacement.size())) {
    text.replace(at, path.size(), kReplacement);
  }
  return text;
}

absl::Status UnaryCall::WithoutPaths(const absl::Status& status) const {
  if (MessageOf(status).find(rules_.data_directory) == std::string_view::npos) return status;
  std::optional<errorpb::Error> error = RegionErrorOf(status);
  if (!error) return WithMessage(status, WithoutPaths(std::string(MessageOf(status))));
  error->set_message(WithoutPaths(error->message()));
  if (error->has_server_is_busy()) {
    error->mutable_server_is_busy()->set_reason(WithoutPaths(error->server_is_busy().reason()));
  }
  return RegionErrorStatus(*error);
}

Rpc::Unary ByRole(Role role, Rpc::Unary trusted, Rpc::Unary other) {
  return [role, trusted = std::move(trusted), other = std::move(other)](UnaryCall& call) {
    call.CheckRole(role).ok() ? trusted(call) : other(call);
  };
}

absl::Status ParseMessage(grpc::ByteBuffer& bytes, google::protobuf::Message& message) {
  // Most requests arrive in one piece. Protobuf parses this faster than gRPC's stream of pieces.
  grpc::Slice whole;
  const bool is_valid = bytes.TrySingleSlice(&whole).ok()
                            ? message.ParseFromArray(whole.begin(), static_cast<int>(whole.size()))
                            : bytes.Valid() && MessageTraits::Deserialize(&bytes, &message).ok();
  bytes.Clear();
  if (is_valid) return absl::OkStatus();
  return InvalidArgument("the request is not a valid ", message.GetTypeName());
}

void SerializeMessage(const google::protobuf::Message& message, grpc::ByteBuffer& bytes) {
  grpc_slice piece = grpc_slice_malloc(message.ByteSizeLong());
  message.SerializeWithCachedSizesToArray(GRPC_SLICE_START_PTR(piece));
  const grpc::Slice whole(piece, grpc::Slice::STEAL_REF);
  grpc::ByteBuffer(&whole, 1).Swap(&bytes);
}

std::vector<std::unique_ptr<grpc::Service>> MakeServices(std::vector<Rpc> rpcs, CallRules& rules,
                                                         bool for_other_accounts) {
  std::map<std::string, std::unique_ptr<RpcService>> by_name;
  for (Rpc& rpc : rpcs) {
    auto& service = by_name[rpc.path.substr(0, rpc.path.rfind('/'))];
    if (service == nullptr) service = std::make_unique<RpcService>(rules, for_other_accounts);
    service->Add(std::move(rpc));
  }
  std::vector<std::unique_ptr<grpc::Service>> services;
  services.reserve(by_name.size());
  for (auto& [name, service] : by_name) services.push_back(std::move(service));
  return services;
}

}  // namespace tinykv
