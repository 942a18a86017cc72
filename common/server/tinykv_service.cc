#include "common/server/tinykv_service.h"

#include <array>
#include <exception>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include <asio/co_spawn.hpp>
#include <asio/detached.hpp>

#include "common/base/log.h"
#include "common/base/status.h"
#include "common/base/your_code_here.h"
#include "common/env/coroutine.h"
#include "common/server/error_response.h"

namespace tinykv {
namespace {

constexpr char kPathPrefix[] = "/tinykvpb.TinyKv/";

constexpr char kRaw[] = "raw requests come with stage 1";
constexpr char kStatus[] = "the status of stores comes with stage 2";
constexpr char kBackup[] = "backups come with stage 2";
constexpr char kCheck[] = "checks of tables come with stage 2";
constexpr char kChangeRegion[] = "regions change from stage 3 on";
constexpr char kStoreToStore[] = "messages between stores come with stage 2";
constexpr char kTransactions[] = "transactions come with stage 4";
constexpr char kCoprocessor[] = "the coprocessor is the last part of stage 4";

// Outcome is how a request ended, as the metrics show it.
enum class Outcome { kOk, kError, kRegionError, kBusy, kClosed, kUnimplemented, kFailed };
constexpr std::array kOutcomeNames = {"ok",     "error",         "region_error", "busy",
                                      "closed", "unimplemented", "failed"};

absl::Status NotServedHere(const char* rpc, const char* comes_with) {
  return Unimplemented(rpc, " is not served here: ", comes_with);
}

// Method holds what all calls to one rpc share.
struct Method {
  Method(const char* rpc, const char* comes_with_text, RequestGate& request_gate, Metrics& metrics,
         Clock& server_clock)
      : name(rpc),
        comes_with(comes_with_text),
        gate(request_gate),
        clock(server_clock),
        latency(metrics.AddLatency("tinykv_request_seconds", "Time a handler took, by method.",
                                   {{"method", name}})) {
    for (size_t i = 0; i < outcomes.size(); ++i) {
      outcomes[i] =
          &metrics.AddCounter("tinykv_requests_total", "Requests answered, by method and outcome.",
                              {{"method", name}, {"outcome", kOutcomeNames[i]}});
    }
  }

  void Count(Outcome outcome) { outcomes[static_cast<size_t>(outcome)]->Add(); }

  const char* name;
  const char* comes_with;
  RequestGate& gate;
  Clock& clock;
  std::array<Counter*, kOutcomeNames.size()> outcomes;
  LatencyHistogram& latency;
};

// Running is a running request. Its destructor updates the metrics and sends the answer. So the
// client gets an answer even if the coroutine is destroyed while it waits for an actor that is
// gone.
struct Running {
  ~Running() {
    method.Count(outcome);
    method.latency.Observe(method.clock.Now() - start);
    method.gate.Leave();
    // This must be the last step. After it, the call and the service may be gone.
    call.Finish(status.has_value() ? *status : Internal("the handler was dropped before its end"));
  }

  Method& method;
  UnaryCall& call;
  const Duration start = method.clock.Now();
  Outcome outcome = Outcome::kFailed;
  std::optional<absl::Status> status = std::nullopt;
};

// These responses contain data, so they can be large. All others are small. A write must get its
// response in any case, because "server is busy" would mean that nothing was written.
template <typename Response>
constexpr bool kHasData = std::disjunction_v<std::is_same<Response, kvrpcpb::RawGetResponse>,
                                             std::is_same<Response, kvrpcpb::RawScanResponse>,
                                             std::is_same<Response, kvrpcpb::GetResponse>,
                                             std::is_same<Response, kvrpcpb::ScanResponse>,
                                             std::is_same<Response, kvrpcpb::BatchGetResponse>,
                                             std::is_same<Response, coprocessor::Response>>;

// Describes the current exception. REQUIRES: the caller is inside a catch clause.
std::string DescribeException() {
  try {
    throw;
  } catch (const std::exception& error) {
    return error.what();
  } catch (...) {
    return "an exception of an unknown type";
  }
}

// Stores a response or an error in the call, and returns the outcome.
template <typename Response>
Outcome Respond(UnaryCall& call, absl::StatusOr<Response> result) {
  if constexpr (kHasData<Response>) {
    absl::Status reserved = result.ok() ? call.ReserveFor(*result) : absl::OkStatus();
    if (!reserved.ok()) result = std::move(reserved);
  }
  if (!result.ok()) {
    Response response;
    SetError(response, call.WithoutPaths(result.status()));
    call.SetResponse(response);
    return response.has_region_error() ? Outcome::kRegionError : Outcome::kError;
  }
  if constexpr (std::is_same_v<Response, kvrpcpb::StoreStatusResponse>) {
    result->set_stopped(call.WithoutPaths(result->stopped()));
  }
  call.SetResponse(*result);
  return Outcome::kOk;
}

template <typename Request, typename Response>
asio::awaitable<void> Handle(Method& method, const Handler<Request, Response>& handler,
                             UnaryCall& call) {
  Running running{.method = method, .call = call};
  try {
    Request request;
    const absl::Status parsed = call.Parse(request);
    if (parsed.ok()) {
      running.outcome = Respond(call, co_await handler(request));
    } else if (absl::IsUnavailable(parsed)) {
      Respond<Response>(call, parsed);
      running.outcome = Outcome::kBusy;
    }
    running.status = absl::IsInvalidArgument(parsed) ? parsed : absl::OkStatus();
  } catch (const NotStarted& missing) {
    running.outcome = Outcome::kUnimplemented;
    running.status = Unimplemented(missing.what());
  } catch (...) {
    const std::string text = DescribeException();
    log::Error("handler failed", {{"method", method.name}, {"exception", text}});
    running.status = Internal(method.name, " failed: ", text);
  }
}

// Runs a handler. The path of a small request is short on purpose: pass the gate, run the handler
// on the gRPC thread, fill in the response, and count it. It takes no lock.
template <typename Request, typename Response>
void Run(Method& method, const Handler<Request, Response>& handler, UnaryCall& call) {
  if (!handler) {
    method.Count(Outcome::kUnimplemented);
    return call.Finish(NotServedHere(method.name, method.comes_with));
  }
  switch (method.gate.Enter()) {
    case RequestGate::Verdict::kEntered:
      // Run the handler on this thread until it first suspends.
      return asio::co_spawn(InlineExecutor(), Handle(method, handler, call), asio::detached);
    case RequestGate::Verdict::kFull:
      method.Count(Outcome::kBusy);
      Respond<Response>(call, ServerIsBusy("too many requests are running"));
      return call.Finish(absl::OkStatus());
    case RequestGate::Verdict::kClosed:
      method.Count(Outcome::kClosed);
      return call.Finish(Unavailable("the server is shutting down"));
  }
}

}  // namespace

std::vector<Rpc> TinyKvRpcs(const TinyKvHandlers& handlers, RequestGate& gate, Metrics& metrics,
                            Clock& clock) {
  std::vector<Rpc> rpcs;
  const auto add_choice = [&](const char* name, Role role, const char* comes_with, auto choose) {
    const auto method = std::make_shared<Method>(name, comes_with, gate, metrics, clock);
    const Rpc::Unary serve = [=](UnaryCall& call) { Run(*method, *choose(call), call); };
    rpcs.push_back({Concat(kPathPrefix, name), role, serve});
  };
  const auto add = [&](const char* name, Role role, const char* comes_with, const auto& handler) {
    add_choice(name, role, comes_with, [&handler](const UnaryCall&) { return &handler; });
  };
  using enum Role;
  add("RawGet", kRead, kRaw, handlers.raw_get);
  add("RawScan", kRead, kRaw, handlers.raw_scan);
  add("RawPut", kWrite, kRaw, handlers.raw_put);
  add("RawDelete", kWrite, kRaw, handlers.raw_delete);
  add("KvGet", kRead, kTransactions, handlers.kv_get);
  add("KvBatchGet", kRead, kTransactions, handlers.kv_batch_get);
  add("KvScan", kRead, kTransactions, handlers.kv_scan);
  add("KvScanLock", kRead, kTransactions, handlers.kv_scan_lock);
  add("Coprocessor", kRead, kCoprocessor, handlers.coprocessor);
  // A reader needs the next two calls to get past the locks of clients that have died.
  add("KvCheckTxnStatus", kRead, kTransactions, handlers.kv_check_txn_status);
  add_choice("KvResolveLock", kRead, kTransactions, [&handlers](const UnaryCall& call) {
    const bool is_trusted = call.CheckRole(kWrite).ok();
    return is_trusted ? &handlers.kv_resolve_lock : &handlers.kv_resolve_lock_for_reader;
  });
  add("KvPrewrite", kWrite, kTransactions, handlers.kv_prewrite);
  add("KvCommit", kWrite, kTransactions, handlers.kv_commit);
  add("KvBatchRollback", kWrite, kTransactions, handlers.kv_batch_rollback);
  add("KvTxnHeartBeat", kWrite, kTransactions, handlers.kv_txn_heart_beat);
  add("KvGC", kAdmin, kTransactions, handlers.kv_gc);
  add("StoreStatus", kRead, kStatus, handlers.store_status);
  add("Backup", kAdmin, kBackup, handlers.backup);
  add("Check", kAdmin, kCheck, handlers.check);
  add("ChangeRegion", kAdmin, kChangeRegion, handlers.change_region);
  return rpcs;
}

std::vector<Rpc> StoreRpcs(const StreamHandlers& handlers) {
  const auto upload = [](const char* name, Rpc::Upload serve) {
    if (!serve) serve = [name](const auto&) { return NotServedHere(name, kStoreToStore); };
    return Rpc{Concat(kPathPrefix, name), Role::kStore, std::move(serve)};
  };
  return {upload("Raft", handlers.raft), upload("RaftBatches", handlers.raft_batches),
          upload("Snapshot", handlers.snapshot)};
}

}  // namespace tinykv
