// CallRunner runs the handlers of the scheduler's services, and limits how many run at the same
// time.
//
// Thread-safety: safe.
#pragma once

#include <asio/co_spawn.hpp>
#include <asio/detached.hpp>
#include <exception>
#include <functional>
#include <utility>

#include "common/base/log.h"
#include "common/base/status.h"
#include "common/env/coroutine.h"
#include "common/server/request_gate.h"
#include "common/server/rpc.h"
#include "stage3-multiraft/scheduler/service/scheduler.h"

namespace tinykv {

// Returns the result of `answer`, or an error if it throws an exception.
template <typename Response>
scheduler::Answer<Response> WithoutExceptions(scheduler::Answer<Response> answer) {
  try {
    co_return co_await std::move(answer);
  } catch (const std::exception& error) {
    log::Error("a request to the scheduler failed", {{"exception", error.what()}});
    co_return Internal("the scheduler failed: ", error.what());
  }
}

class CallRunner {
 public:
  // `actor` must outlive this object. An open stream counts as one call.
  CallRunner(Executor& actor, uint64_t calls_max) : actor_(AsioExecutor(actor)), gate_(calls_max) {}

  template <typename Request, typename Response>
  using Handler = std::function<scheduler::Answer<Response>(const Request&)>;

  // Returns an rpc that runs `handler` on the actor, and sends its result to the client.
  template <typename Request, typename Response>
  Rpc::Unary Unary(Handler<Request, Response> handler) {
    return [this, handler = std::move(handler)](UnaryCall& call) {
      if (!Enter()) return call.Finish(TooManyCalls());
      StartCoroutine(actor_, Handle(handler, call));
    };
  }

  // Returns an rpc that only the leading scheduler answers.
  template <typename Request, typename Response>
  Rpc::Unary AtLeader(scheduler::Scheduler& scheduler,
                      scheduler::Answer<Response> (*call)(scheduler::Leadership&, const Request&)) {
    return Unary<Request, Response>(
        [&scheduler, call](const Request& request) { return scheduler.Serve(call, request); });
  }

  // Returns whether another call may run. If so, Leave() must follow at its end.
  bool Enter() { return gate_.Enter() == RequestGate::Verdict::kEntered; }
  void Leave() { gate_.Leave(); }
  static absl::Status TooManyCalls() { return ResourceExhausted("too many requests are running"); }

  const asio::any_io_executor& actor() const { return actor_; }

 private:
  // Running is a running request. Its destructor sends the answer, even if the coroutine is
  // destroyed while it waits for an actor that is gone.
  struct Running {
    ~Running() {
      runner.Leave();
      call.Finish(status);  // After this, the call and the service may be gone.
    }
    CallRunner& runner;
    UnaryCall& call;
    absl::Status status = Unavailable("the scheduler is shutting down");
  };

  template <typename Request, typename Response>
  asio::awaitable<void> Handle(const Handler<Request, Response>& handler, UnaryCall& call) {
    Running running{.runner = *this, .call = call};
    Request request;
    absl::Status parsed = call.Parse(request);
    if (parsed.ok() && !call.TryEnter(request)) parsed = co_await call.AwaitStart(request);
    if (!parsed.ok()) {
      running.status = std::move(parsed);
      co_return;
    }
    const absl::StatusOr<Response> result = co_await WithoutExceptions(handler(request));
    running.status = result.status();
    call.NoteAnswer(result.ok());
    if (result.ok()) call.SetResponse(*result);
  }

  const asio::any_io_executor actor_;
  RequestGate gate_;
};

}  // namespace tinykv
