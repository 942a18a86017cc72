#include "common/server/server.h"

#include <algorithm>
#include <limits>
#include <utility>
#include <vector>

#include <grpcpp/ext/proto_server_reflection_plugin.h>
#include <grpcpp/health_check_service_interface.h>
#include <grpcpp/server_context.h>

#include "common/base/address.h"
#include "common/base/check.h"
#include "common/base/log.h"
#include "common/base/status.h"
#include "common/security/guard.h"
#include "common/server/batch_calls.h"
#include "common/server/connection_watch.h"
#include "common/server/descriptor_limit.h"
#include "common/server/handler_runner.h"
#include "common/server/library_logs.h"
#include "common/server/port.h"
#include "common/server/request_gate.h"
#include "common/server/rpc.h"
#include "common/server/tinykv_service.h"
#include "common/transport/store_identity.h"

namespace tinykv {
namespace {

// After the handlers have ended, Shutdown() allows this time for sending their last responses. It
// then cancels the remaining streams, because some never end by themselves (health watches, Raft).
constexpr std::chrono::milliseconds kShutdownGrace{200};

// Returns the limit for all open calls. It allows a stream on each connection, the running
// requests, and two full connections whose requests are still arriving.
int64_t OpenCallsMax(const ServerOptions& options) {
  return static_cast<int64_t>(options.connections_max + options.requests_in_flight_max) +
         int64_t{2} * kCallsPerConnectionMax;
}

absl::StatusOr<std::unique_ptr<Port>> OpenPortAbove(const Port& port, uint64_t offset) {
  TKV_ASSIGN_OR_RETURN(Address address, ParseAddress(port.address()));
  if (address.port + offset > std::numeric_limits<uint16_t>::max()) {
    return InvalidArgument("there is no port ", offset, " above ", port.address());
  }
  address.port += offset;
  return OpenPort(address.ToString());
}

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
        collector(metrics.AddCollector([this](MetricSink& sink) { Collect(sink); })) {
    admission = Admission::Make(gate, metrics, clock);
    rules.admission = admission.get();
  }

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
  std::unique_ptr<Admission> admission;  // null in a hand-out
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

void Server::AddRpc(Rpc rpc) {
  const auto same = std::ranges::count(state_->added_rpcs, rpc.path, &Rpc::path);
  TKV_CHECK(same == 0 && "each rpc has one handler");
  state_->added_rpcs.push_back(std::move(rpc));
}

HandlerRunner& Server::runner() { return state_->runner; }

void Server::AddPort(uint64_t offset, std::function<bool(Rpc&)> adapt) {
  state_->added_ports.emplace_back(offset, std::move(adapt));
}

const std::shared_ptr<const Credentials>& Server::credentials() const {
  return state_->guard->own_credentials();
}

void Server::SetCluster(uint64_t id) { state_->rules.cluster_id = id; }

const ServerOptions& Server::options() const { return state_->options; }

Monitor& Server::monitor() const { return *state_->options.monitor; }

absl::Status Server::Start() {
  State& state = *state_;
  TKV_CHECK(state.address.empty() && "a server is started once");
  grpc::EnableDefaultHealthCheckService(true);
  grpc::reflection::InitProtoReflectionServerBuilderPlugin();
  ForwardLibraryLogs();
  state.watch = std::make_unique<ConnectionWatch>(ConnectionWatch::Limits{
      .open_calls_max = OpenCallsMax(state.options), .idle_timeout = state.options.idle_timeout});

  TKV_ASSIGN_OR_RETURN(auto clients, OpenPort(state.options.listen));
  for (const auto& [offset, adapt] : state.added_ports) {
    TKV_ASSIGN_OR_RETURN(auto port, OpenPortAbove(*clients, offset));
    std::vector<Rpc> adapted;
    for (Rpc rpc : state.added_rpcs) {
      if (adapt(rpc)) adapted.push_back(std::move(rpc));
    }
    port->Serve(std::move(adapted), state.options, state.rules, *state.watch);
    state.ports.push_back(std::move(port));
  }
  std::vector<Rpc> rpcs = StoreRpcs(state.stream_handlers);
  if (!state.options.cluster_listen.empty()) {
    TKV_ASSIGN_OR_RETURN(auto stores, OpenPort(state.options.cluster_listen));
    state.cluster_address = stores->address();
    stores->Serve(std::exchange(rpcs, StoreRpcs(Redirections(state.cluster_address))),
                  state.options, state.rules, *state.watch);
    state.ports.push_back(std::move(stores));
  }
  std::ranges::move(TinyKvRpcs(state.handlers, state.runner), std::back_inserter(rpcs));
  std::ranges::move(state.added_rpcs, std::back_inserter(rpcs));
  AddBatchCalls(state.options.message_bytes_max, rpcs);
  if (!state.options.unavailable_reason.empty()) {
    std::erase_if(rpcs, [](const Rpc& rpc) { return !rpc.path.ends_with("/StoreStatus"); });
  }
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

Duration Server::OverloadWait() const {
  return state_->admission != nullptr ? state_->admission->OverloadWait() : Duration::zero();
}

void Server::Shutdown(Duration timeout, const std::function<void()>& give_up) {
  if (state_->ports.empty()) return;
  SetServing(false);
  for (const auto& port : state_->ports) port->StopAccepting();
  if (!state_->gate.Close(timeout + kShutdownGrace) && give_up) give_up();
  state_->watch.reset();  // It reads the statistics of gRPC, which ends with its last server.
  const std::chrono::milliseconds now(state_->clock.UnixMillis());
  const std::chrono::system_clock::time_point deadline(now + kShutdownGrace);
  for (const auto& port : state_->ports) port->Shutdown(deadline);
  state_->ports.clear();
}

}  // namespace tinykv
