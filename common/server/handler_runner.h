// HandlerRunner turns handlers into rpcs. It limits how many requests run, counts them in the
// metrics, and puts the errors of handlers into their responses.
//
// A read begins on the thread that has received it, which Raft may need, too. If it uses up its
// ReadBudget there, its result is dropped, and its handler runs again in a small pool of threads.
// In the pool, it may go on for as long as its caller waits.
//
// Thread-safety: none, but the rpcs are safe.
#pragma once

#include <array>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include <asio/co_spawn.hpp>
#include <asio/detached.hpp>

#include "common/base/metrics.h"
#include "common/base/read_budget.h"
#include "common/env/clock.h"
#include "common/env/coroutine.h"
#include "common/server/error_response.h"
#include "common/server/request_gate.h"
#include "common/server/rpc.h"
#include "common/server/server.h"

namespace tinykv {

// A ResponseWithData carries keys or values, so it can be large.
template <typename Response>
concept ResponseWithData =
    (requires(Response r) { r.value(); }) || (requires(Response r) { r.data(); }) ||
    (requires(Response r) { r.kvs(); }) || (requires(Response r) { r.pairs(); }) ||
    (requires(Response r) { r.locks(); });

// Returns whether a request begins in the pool. The steps of a query do not show what it computes,
// and a scan of locks may also write. Many keys, with two seeks each, would use up their budget.
template <typename Request>
bool IsSurelyLong(const Request& request) {
  if constexpr (std::is_same_v<Request, kvrpcpb::BatchGetRequest>)
    return 2 * ReadBudget::kStepsOfSeek * request.keys_size() > ReadBudget::kSteps;
  return std::is_same_v<Request, coprocessor::Request> || requires { request.max_version(); };
}

class HandlerRunner {
 public:
  // All arguments must outlive this object, which must outlive its rpcs.
  HandlerRunner(RequestGate& gate, Metrics& metrics, Clock& clock)
      : gate_(gate), metrics_(metrics), clock_(clock) {}

  // Returns an rpc that runs `handler`. Rpcs with the same `name` share their metrics.
  template <typename Request, typename Response>
  Rpc::Unary Serve(const std::string& name, Handler<Request, Response> handler) {
    return [this, &method = MethodOf(name), handler = std::move(handler)](UnaryCall& call) {
      Run(method, handler, call);
    };
  }

  // Returns an rpc that answers UNIMPLEMENTED with `reason`.
  Rpc::Unary Refuse(const std::string& name, const std::string& reason);

  // Returns kUnavailable once the server shuts down. Long handlers call this, on any thread.
  absl::Status CheckOpen() const {
    return gate_.is_closed() ? Unavailable("the server is shutting down") : absl::OkStatus();
  }

  // Returns the threads for long reads.
  Executor& pool() { return *pool_; }

 private:
  // Outcome is how a request ended, as the metrics show it.
  enum class Outcome { kOk, kError, kRegionError, kBusy, kClosed, kUnimplemented, kFailed };

  // Method holds the metrics of one rpc.
  struct Method {
    Method(const std::string& rpc, Metrics& metrics);
    void Count(Outcome outcome) { outcomes[static_cast<size_t>(outcome)]->Add(); }

    const std::string name;
    std::array<Counter*, static_cast<size_t>(Outcome::kFailed) + 1> outcomes;
    LatencyHistogram& latency;
    LatencyHistogram& accepted_latency;
  };

  // Running is a running request. Its destructor updates the metrics and sends the answer. So the
  // client gets an answer even if the coroutine is destroyed while it waits for an actor that is
  // gone.
  struct Running {
    ~Running();
    // Ends the request with the current exception. REQUIRES: the caller is inside a catch clause.
    void Fail();
    // Ends the request without a response, because its result is unknown after `error`.
    void LeaveOpen(const absl::Status& error);

    HandlerRunner& runner;
    Method& method;
    UnaryCall& call;
    const Duration start = runner.clock_.Now();
    Outcome outcome = Outcome::kFailed;
    std::optional<absl::Status> status = std::nullopt;
    bool has_key_error = false;
  };

  Method& MethodOf(const std::string& name);
  // Runs `read` in the pool. Errors: "server is busy", and the result of `read` does not count.
  asio::awaitable<absl::Status> ReadInPool(UnaryCall& call,
                                           const google::protobuf::Message& request,
                                           asio::awaitable<void> read);

  template <typename T>
  static asio::awaitable<void> Assign(asio::awaitable<T> coroutine, T& result) {
    result = co_await std::move(coroutine);
  }

  // The path of a small request is short on purpose: pass the gate, run the handler on the gRPC
  // thread, fill in the response, and count it. It takes no lock.
  template <typename Request, typename Response>
  void Run(Method& method, const Handler<Request, Response>& handler, UnaryCall& call) {
    // The check of a transaction's reads is urgent, but only reads, too.
    const bool only_reads =
        call.kind() == CallKind::kReading || std::is_same_v<Request, kvextpb::RangesRequest>;
    switch (gate_.Enter()) {
      case RequestGate::Verdict::kEntered:
        // Run the handler on this thread until it first suspends.
        return StartCoroutine(InlineExecutor(only_reads ? &call.budget() : nullptr),
                              Handle(method, handler, call));
      case RequestGate::Verdict::kFull:
        method.Count(Outcome::kBusy);
        Respond<Response>(call, ServerIsBusy("too many requests are running"));
        return call.Finish(absl::OkStatus());
      case RequestGate::Verdict::kClosed:
        method.Count(Outcome::kClosed);
        return call.Finish(Unavailable("the server is shutting down"));
    }
  }

  template <typename Request, typename Response>
  asio::awaitable<void> Handle(Method& method, const Handler<Request, Response>& handler,
                               UnaryCall& call) {
    Running running{.runner = *this, .method = method, .call = call};
    try {
      Request request;
      absl::Status parsed = call.Parse(request);
      if (parsed.ok() && !call.TryEnter(request)) parsed = co_await call.AwaitStart(request);
      if (parsed.ok()) {
        absl::StatusOr<Response> result;
        const bool is_long = IsSurelyLong(request);
        if (!is_long) result = co_await handler(request);
        if (is_long || !call.budget().status().ok()) {
          result = absl::StatusOr<Response>();
          asio::awaitable<void> read = Assign(handler(request), result);
          const absl::Status ended = co_await ReadInPool(call, request, std::move(read));
          if (!ended.ok()) result = ended;
        }
        call.budget().ReleaseMemory();
        if (LeavesCommitOpen(request, result.status())) {
          running.LeaveOpen(result.status());
          co_return;
        }
        running.has_key_error = result.ok() && ReportsKeyError(*result);
        running.outcome = Respond(call, std::move(result));
      } else if (absl::IsUnavailable(parsed)) {
        Respond<Response>(call, parsed);
        running.outcome = IsForeignCluster(parsed) ? Outcome::kRegionError : Outcome::kBusy;
      }
      running.status = absl::IsInvalidArgument(parsed) ? parsed : absl::OkStatus();
    } catch (...) {
      running.Fail();
    }
  }

  // Stores a response or an error in the call, and returns the outcome.
  template <typename Response>
  static Outcome Respond(UnaryCall& call, absl::StatusOr<Response> result) {
    if (result.ok()) {
      absl::Status reserved = Reserve(call, *result);
      if (!reserved.ok()) result = std::move(reserved);
    }
    if (!result.ok()) {
      Response response;
      SetError(response, call.WithoutPaths(result.status()));
      if (response.has_region_error()) call.TranslateError(*response.mutable_region_error());
      call.SetResponse(response);
      return response.has_region_error() ? Outcome::kRegionError : Outcome::kError;
    }
    if constexpr (std::is_same_v<Response, kvrpcpb::StoreStatusResponse>) {
      result->set_stopped(call.WithoutPaths(result->stopped()));
    } else if constexpr (std::is_same_v<Response, kvrpcpb::BackupResponse>) {
      result->set_directory(call.WithoutPaths(result->directory()));
    }
    call.SetResponse(*result);
    return Outcome::kOk;
  }

  // Reserves memory for a response with data, which can be large. A write must get its response in
  // any case, because "server is busy" would mean that nothing was written.
  template <typename Response>
  static absl::Status Reserve(UnaryCall& call, Response& response) {
    if constexpr (requires { response.succeed(); }) {
      absl::Status reserved = call.ReserveFor(response);
      if (reserved.ok() || !response.succeed()) return reserved;
      response.clear_previous_value();  // The client of a successful swap knows this value.
    } else if constexpr (ResponseWithData<Response>) {
      return call.ReserveFor(response);
    }
    return absl::OkStatus();
  }

  RequestGate& gate_;
  Metrics& metrics_;
  Clock& clock_;
  std::map<std::string, Method> methods_;
  const std::unique_ptr<Executor> pool_ = MakeThreadExecutor({.threads = 2, .name = "long-reads"});
};

}  // namespace tinykv
