#include "common/server/port.h"

#include <unistd.h>

#include <algorithm>
#include <limits>
#include <utility>

#include <grpcpp/ext/health_check_service_server_builder_option.h>
#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/health_check_service_interface.h>
#include <grpcpp/impl/server_builder_option.h>
#include <grpcpp/impl/service_type.h>
#include <grpcpp/resource_quota.h>
#include <grpcpp/server.h>
#include <grpcpp/server_builder.h>

#include "common/base/check.h"
#include "common/base/replaceable.h"
#include "common/base/status.h"
#include "common/security/accounts.h"
#include "common/security/guard.h"
#include "common/server/connection_acceptor.h"
#include "common/server/connection_watch.h"
#include "common/server/refused_stream.h"
#include "common/server/server.h"
#include "common/server/unknown_calls.h"
#include "common/transport/wire_bytes.h"

namespace tinykv {
namespace {

// gRPC closes connections whose pings arrive at shorter intervals than this. While a stream or a
// request is open, other stores and clients ping every 2 s (GrpcTransportOptions,
// ClientOptions). The limit is lower than 2 s to allow for jitter.
constexpr int kPingIntervalMillisMin = 1000;

// Clients use this name to check the health of the service TinyKv.
constexpr char kServiceName[] = "tinykvpb.TinyKv";

int AsGrpcLimit(uint64_t bytes) {
  return static_cast<int>(std::min<uint64_t>(bytes, std::numeric_limits<int>::max()));
}

void Configure(const ServerOptions& options, bool has_batches, grpc::ServerBuilder& builder) {
  const uint64_t arriving_bytes_max =
      std::max(options.buffer_bytes_max, 2 * options.message_bytes_max);
  // gRPC has one limit for all rpcs. UnaryCall::Admit() applies the limit for one request.
  builder.SetMaxReceiveMessageSize(
      AsGrpcLimit(has_batches ? arriving_bytes_max : options.message_bytes_max));
  builder.AddChannelArgument(GRPC_ARG_HTTP2_MIN_RECV_PING_INTERVAL_WITHOUT_DATA_MS,
                             kPingIntervalMillisMin);
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_PERMIT_WITHOUT_CALLS, 1);
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_TIME_MS,
                             static_cast<int>(options.keepalive_interval.count()));
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_TIMEOUT_MS,
                             static_cast<int>(options.keepalive_timeout.count()));
  builder.AddChannelArgument(GRPC_ARG_SERVER_HANDSHAKE_TIMEOUT_MS,
                             ToGrpcMillis(options.handshake_timeout));
  builder.AddChannelArgument(GRPC_ARG_MAX_CONCURRENT_STREAMS, kCallsPerConnectionMax);
  builder.SetResourceQuota(grpc::ResourceQuota().Resize(arriving_bytes_max));
  // Do not compress responses, because processor time usually limits the throughput.
  builder.AddChannelArgument(GRPC_ARG_ENABLE_PER_MESSAGE_COMPRESSION, 0);
  // gRPC must not expand requests, because it would check their size only afterwards.
  builder.AddChannelArgument(GRPC_ARG_ENABLE_PER_MESSAGE_DECOMPRESSION, 0);
  builder.SetCompressionAlgorithmSupportStatus(GRPC_COMPRESS_DEFLATE, false);
}

// WithoutReflection removes the plugins that gRPC adds to every server.
class WithoutReflection final : public grpc::ServerBuilderOption {
 public:
  void UpdateArguments(grpc::ChannelArguments*) override {}
  void UpdatePlugins(std::vector<std::unique_ptr<grpc::ServerBuilderPlugin>>* plugins) override {
    plugins->clear();
  }
};

// OtherAccountsCalls answers the calls of other accounts that belong to no rpc.
class OtherAccountsCalls final : public grpc::CallbackGenericService {
 public:
  explicit OtherAccountsCalls(const Guard& guard) : guard_(guard) {}

  grpc::ServerGenericBidiReactor* CreateReactor(grpc::GenericCallbackServerContext* call) override {
    if (guard_.HasCredentials(*call)) return CallbackGenericService::CreateReactor(call);
    return new RefusedStream<grpc::ServerGenericBidiReactor>(OtherAccountError());
  }

 private:
  const Guard& guard_;
};

// Entrance is a gRPC server that gets its connections from a port.
struct Entrance {
  void Open(grpc::ServerBuilder& builder, const Guard& guard) {
    using ConnectionType = grpc::ServerBuilder::experimental_type::ExternalConnectionType;
    connections = builder.experimental().AddExternalConnectionAcceptor(
        ConnectionType::FROM_FD, guard.MakeServerCredentials());
    for (const auto& service : services) builder.RegisterService(service.get());
    server = builder.BuildAndStart();
    TKV_CHECK(server != nullptr);
  }

  void Take(int socket) const {
    grpc::experimental::ExternalConnectionAcceptor::NewConnectionParameters connection;
    connection.fd = socket;
    connection.listener_fd = socket;  // Newer versions of gRPC refuse a connection without one.
    connections->HandleNewConnection(&connection);
  }

  std::vector<std::unique_ptr<grpc::Service>> services;
  std::unique_ptr<grpc::CallbackGenericService> other_calls;  // may be null
  std::unique_ptr<grpc::Server> server;                       // null before Open()
  std::unique_ptr<grpc::experimental::ExternalConnectionAcceptor> connections;
};

// GrpcPort passes the connections of other accounts to a second gRPC server, which asks for
// credentials. So the verdict belongs to the connection itself, and costs a request nothing.
class GrpcPort final : public Port {
 public:
  GrpcPort(std::string address, std::unique_ptr<ConnectionAcceptor> acceptor)
      : address_(std::move(address)), acceptor_(std::move(acceptor)) {}

  const std::string& address() const override { return address_; }

  void Serve(std::vector<Rpc> rpcs, const ServerOptions& options, CallRules& rules,
             ConnectionWatch& watch) override {
    if (rules.guard.checks_accounts()) OpenForOtherAccounts(rpcs, options, rules);
    grpc::ServerBuilder builder;
    Configure(options, std::ranges::any_of(rpcs, &Rpc::carries_batches), builder);
    main_.services = MakeServices(std::move(rpcs), rules);
    auto unknown_calls = std::make_unique<UnknownCalls>();
    unknown_calls->unavailable_reason = options.unavailable_reason;
    builder.RegisterCallbackGenericService(unknown_calls.get());
    main_.other_calls = std::move(unknown_calls);
    main_.Open(builder, rules.guard);
    main_.server->GetHealthCheckService()->SetServingStatus(kServiceName, true);
    const ConnectionLimits limits = {.connections_max = options.connections_max,
                                     .send_timeout = options.keepalive_timeout};
    acceptor_->Start(limits, [this, &watch](int socket) {
      if (!watch.Admits(socket)) return static_cast<void>(close(socket));
      const bool is_trusted = others_.server == nullptr || CheckAccount(socket).ok();
      (is_trusted ? main_ : others_).Take(socket);
    });
  }

  void SetServing(bool serving) override {
    main_.server->GetHealthCheckService()->SetServingStatus(serving);
  }
  void StopAccepting() override { acceptor_.reset(); }
  void Shutdown(std::chrono::system_clock::time_point deadline) override {
    main_.server->Shutdown(deadline);
    if (others_.server != nullptr) others_.server->Shutdown(deadline);
  }

 private:
  void OpenForOtherAccounts(const std::vector<Rpc>& rpcs, const ServerOptions& options,
                            CallRules& rules) {
    grpc::ServerBuilder builder;
    Configure(options, std::ranges::any_of(rpcs, &Rpc::carries_batches), builder);
    builder.SetOption(std::make_unique<grpc::HealthCheckServiceServerBuilderOption>(nullptr));
    builder.SetOption(std::make_unique<WithoutReflection>());
    others_.services = MakeServices(rpcs, rules, /*for_other_accounts=*/true);
    others_.other_calls = std::make_unique<OtherAccountsCalls>(rules.guard);
    builder.RegisterCallbackGenericService(others_.other_calls.get());
    others_.Open(builder, rules.guard);
  }

  const std::string address_;
  Entrance main_;
  Entrance others_;
  std::unique_ptr<ConnectionAcceptor> acceptor_;
};

}  // namespace

TKV_REPLACEABLE absl::StatusOr<std::unique_ptr<Port>> OpenPort(const std::string& address) {
  TKV_ASSIGN_OR_RETURN(Address actual, ParseAddress(address));
  TKV_ASSIGN_OR_RETURN(auto acceptor, ConnectionAcceptor::Listen(actual));
  actual.port = acceptor->port();
  return std::make_unique<GrpcPort>(actual.ToString(), std::move(acceptor));
}

TKV_REPLACEABLE absl::Status CheckPort(const std::string& address) {
  TKV_ASSIGN_OR_RETURN(const Address parsed, ParseAddress(address));
  return ConnectionAcceptor::Check(parsed);
}

}  // namespace tinykv
