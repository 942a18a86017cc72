#include "common/server/server.h"

#include <unistd.h>

#include <algorithm>
#include <limits>
#include <utility>
#include <vector>

#include <grpcpp/ext/proto_server_reflection_plugin.h>
#include <grpcpp/health_check_service_interface.h>
#include <grpcpp/impl/service_type.h>
#include <grpcpp/resource_quota.h>
#include <grpcpp/server.h>
#include <grpcpp/server_builder.h>

#include "common/base/check.h"
#include "common/base/log.h"
#include "common/base/status.h"
#include "common/security/guard.h"
#include "common/server/connection_acceptor.h"
#include "common/server/connection_watch.h"
#include "common/server/descriptor_limit.h"
#include "common/server/handler_runner.h"
#include "common/server/library_logs.h"
#include "common/server/request_gate.h"
#include "common/server/rpc.h"
#include "common/server/tinykv_service.h"
#include "common/transport/store_identity.h"
#include "common/transport/wire_bytes.h"
#ifdef TINYKV_PRODUCT
#include "common/server/product/batch_calls.h"
#include "common/server/product/unknown_calls.h"
#endif

namespace tinykv {
namespace {

// gRPC closes connections whose pings arrive at shorter intervals than this. While a stream or a
// request is open, other stores ping every 2 s (GrpcTransportOptions), and clients every 10 s
// (ClientOptions). The limit is lower than 2 s to allow for jitter.
constexpr int kPingIntervalMillisMin = 1000;

// After the handlers have ended, Shutdown() allows this time for sending their last responses. It
// then cancels the remaining streams, because some never end by themselves (health watches, Raft).
constexpr std::chrono::milliseconds kShutdownGrace{200};

// Clients use this name to check the health of the service TinyKv.
constexpr char kServiceName[] = "tinykvpb.TinyKv";

// A connection may have this many calls at a time. Its client holds back further ones.
constexpr int kCallsPerConnectionMax = 1024;

// Returns the limit for all open calls. It allows a stream on each connection, the running
// requests, and two full connections whose requests are still arriving.
int64_t OpenCallsMax(const ServerOptions& options) {
  return static_cast<int64_t>(options.connections_max + options.requests_in_flight_max) +
         int64_t{2} * kCallsPerConnectionMax;
}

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
#ifndef TINYKV_PRODUCT
  builder.SetCompressionAlgorithmSupportStatus(GRPC_COMPRESS_GZIP, false);
#endif
}

// Port is a gRPC server on one address. Each port has its own limits for connections and for
// arriving requests, so clients cannot use up those of the stores.
class Port {
 public:
  static absl::StatusOr<std::unique_ptr<Port>> Listen(const std::string& text) {
    TKV_ASSIGN_OR_RETURN(Address address, ParseAddress(text));
    auto port = std::make_unique<Port>();
    TKV_ASSIGN_OR_RETURN(port->acceptor_, ConnectionAcceptor::Listen(address));
    address.port = port->acceptor_->port();
    port->address_ = address.ToString();
    return port;
  }

  absl::StatusOr<std::unique_ptr<Port>> ListenAbove(uint64_t offset) const {
    TKV_ASSIGN_OR_RETURN(Address address, ParseAddress(address_));
    if (address.port + offset > std::numeric_limits<uint16_t>::max()) {
      return InvalidArgument("there is no port ", offset, " above ", address_);
    }
    address.port += offset;
    return Listen(address.ToString());
  }

  void Serve(std::vector<Rpc> rpcs, const ServerOptions& options, CallRules& rules,
             ConnectionWatch& watch) {
    grpc::ServerBuilder builder;
    Configure(options, std::ranges::any_of(rpcs, &Rpc::carries_batches), builder);
    using ConnectionType = grpc::ServerBuilder::experimental_type::ExternalConnectionType;
    auto connections = builder.experimental().AddExternalConnectionAcceptor(
        ConnectionType::FROM_FD, rules.guard.MakeServerCredentials());
    services_ = MakeServices(std::move(rpcs), rules);
    for (const auto& service : services_) builder.RegisterService(service.get());
#ifdef TINYKV_PRODUCT
    builder.RegisterCallbackGenericService(&unknown_calls_);
#endif
    server_ = builder.BuildAndStart();
    TKV_CHECK(server_ != nullptr);
    server_->GetHealthCheckService()->SetServingStatus(kServiceName, true);
    const ConnectionLimits limits = {.connections_max = options.connections_max,
                                     .send_timeout = options.keepalive_timeout};
    acceptor_->Start(limits, [&watch, connections = std::move(connections)](int socket) {
      if (!watch.Admits(socket)) return static_cast<void>(close(socket));
      grpc::experimental::ExternalConnectionAcceptor::NewConnectionParameters connection;
      connection.fd = socket;
      connection.listener_fd = socket;  // Newer versions of gRPC refuse a connection without one.
      connections->HandleNewConnection(&connection);
    });
  }

  const std::string& address() const { return address_; }
  void SetServing(bool serving) { server_->GetHealthCheckService()->SetServingStatus(serving); }
  void StopAccepting() { acceptor_.reset(); }
  // Waits until `deadline`, cancels the remaining calls, and returns when no handler is running.
  void Shutdown(std::chrono::system_clock::time_point deadline) { server_->Shutdown(deadline); }

 private:
  std::string address_;
  std::vector<std::unique_ptr<grpc::Service>> services_;
#ifdef TINYKV_PRODUCT
  UnknownCalls unknown_calls_;
#endif
  std::unique_ptr<grpc::Server> server_;
  std::unique_ptr<ConnectionAcceptor> acceptor_;
};

// Returns handlers that refuse each stream, and tell the sender to use `cluster_address`.
StreamHandlers Redirections(const std::string& cluster_address) {
  const StreamHandlers::Handler redirect = [cluster_address](grpc::CallbackServerContext& context) {
    context.AddTrailingMetadata(kClusterAddressKey, cluster_address);
    return FailedPrecondition("this port is for clients; stores use ", cluster_address);
  };
  return {.raft = redirect, .raft_batches = redirect, .snapshot = redirect};
}

}  // namespace

struct Server::State {
  State(const ServerOptions& server_options, Metrics& server_metrics, Clock& server_clock)
      : options(server_options),
        metrics(server_metrics),
        clock(server_clock),
        guard(options.guard != nullptr ? options.guard : std::make_shared<Guard>()),
        rules{.guard = *guard,
              .requests = {options.buffer_bytes_max, options.response_timeout, clock},
              .responses = {options.buffer_bytes_max, options.response_timeout, clock},
              .data_directory = options.data_directory,
              .request_bytes_max = options.message_bytes_max},
        gate(options.requests_in_flight_max),
        collector(metrics.AddCollector([this](MetricSink& sink) { Collect(sink); })) {}

  void Collect(MetricSink& sink) const {
    sink.Gauge("tinykv_requests_in_flight", "Requests whose handlers are running.",
               static_cast<double>(gate.running()));
    sink.Gauge("tinykv_unsent_response_bytes", "Memory of large responses that are being sent.",
               static_cast<double>(rules.responses.reserved_bytes()));
    sink.Gauge("tinykv_refuses_connections",
               "1 if too few file descriptors are left for new connections.",
               HasDescriptorForConnection() ? 0 : 1);
    sink.Gauge("tinykv_security_files_invalid",
               "1 if a changed file of [security] is invalid; /status says which.",
               guard->problem().ok() ? 0 : 1);
  }

  const ServerOptions options;
  Metrics& metrics;
  Clock& clock;
  const std::shared_ptr<const Guard> guard;
  CallRules rules;
  RequestGate gate;
  HandlerRunner runner{gate, metrics, clock};
  const std::unique_ptr<Metrics::Registration> collector;
  TinyKvHandlers handlers;
  StreamHandlers stream_handlers;
  std::vector<Rpc> added_rpcs;
  std::vector<std::pair<uint64_t, std::function<bool(Rpc&)>>> added_ports;
  std::unique_ptr<ConnectionWatch> watch;
  std::vector<std::unique_ptr<Port>> ports;  // empty before Start() and after Shutdown()
  std::string address;
  std::string cluster_address;
};

Server::Server(const ServerOptions& options, Metrics& metrics, Clock& clock)
    : state_(std::make_unique<State>(options, metrics, clock)) {}

Server::~Server() { Shutdown(Duration::zero()); }

TinyKvHandlers& Server::handlers() { return state_->handlers; }

StreamHandlers& Server::stream_handlers() { return state_->stream_handlers; }

void Server::AddRpc(Rpc rpc) { state_->added_rpcs.push_back(std::move(rpc)); }

HandlerRunner& Server::runner() { return state_->runner; }

void Server::AddPort(uint64_t offset, std::function<bool(Rpc&)> adapt) {
  state_->added_ports.emplace_back(offset, std::move(adapt));
}

const std::shared_ptr<const Credentials>& Server::credentials() const {
  return state_->guard->own_credentials();
}

Monitor& Server::monitor() const { return *state_->options.monitor; }

absl::Status Server::Start() {
  State& state = *state_;
  TKV_CHECK(state.address.empty() && "a server is started once");
  grpc::EnableDefaultHealthCheckService(true);
  grpc::reflection::InitProtoReflectionServerBuilderPlugin();
  ForwardLibraryLogs();
  state.watch = std::make_unique<ConnectionWatch>(ConnectionWatch::Limits{
      .open_calls_max = OpenCallsMax(state.options), .idle_timeout = state.options.idle_timeout});

  TKV_ASSIGN_OR_RETURN(auto clients, Port::Listen(state.options.listen));
  for (const auto& [offset, adapt] : state.added_ports) {
    TKV_ASSIGN_OR_RETURN(auto port, clients->ListenAbove(offset));
    std::vector<Rpc> adapted;
    for (Rpc rpc : state.added_rpcs) {
      if (adapt(rpc)) adapted.push_back(std::move(rpc));
    }
    port->Serve(std::move(adapted), state.options, state.rules, *state.watch);
    state.ports.push_back(std::move(port));
  }
  std::vector<Rpc> rpcs = StoreRpcs(state.stream_handlers);
  if (!state.options.cluster_listen.empty()) {
    TKV_ASSIGN_OR_RETURN(auto stores, Port::Listen(state.options.cluster_listen));
    state.cluster_address = stores->address();
    stores->Serve(std::exchange(rpcs, StoreRpcs(Redirections(state.cluster_address))),
                  state.options, state.rules, *state.watch);
    state.ports.push_back(std::move(stores));
  }
  std::ranges::move(TinyKvRpcs(state.handlers, state.runner), std::back_inserter(rpcs));
#ifdef TINYKV_PRODUCT
  AddBatchCalls(state.options.message_bytes_max, rpcs);
#endif
  std::ranges::move(state.added_rpcs, std::back_inserter(rpcs));
  state.address = clients->address();
  clients->Serve(std::move(rpcs), state.options, state.rules, *state.watch);
  state.ports.push_back(std::move(clients));
  state.watch->Start();
  return absl::OkStatus();
}

const std::string& Server::address() const { return state_->address; }

const std::string& Server::cluster_address() const { return state_->cluster_address; }

void Server::SetServing(bool serving) {
  for (const auto& port : state_->ports) port->SetServing(serving);
}

uint64_t Server::requests_in_flight() const { return state_->gate.running(); }

void Server::Shutdown(Duration timeout) {
  if (state_->ports.empty()) return;
  SetServing(false);
  for (const auto& port : state_->ports) port->StopAccepting();
  state_->gate.Close(timeout);
  state_->watch.reset();  // It reads the statistics of gRPC, which ends with its last server.
  const std::chrono::milliseconds now(state_->clock.UnixMillis());
  const std::chrono::system_clock::time_point deadline(now + kShutdownGrace);
  for (const auto& port : state_->ports) port->Shutdown(deadline);
  state_->ports.clear();
}

}  // namespace tinykv
