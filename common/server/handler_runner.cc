#include "common/server/handler_runner.h"

#include <chrono>
#include <exception>

#include <grpcpp/server_context.h>

#include "common/base/log.h"
#include "common/base/your_code_here.h"

namespace tinykv {
namespace {

constexpr std::array kOutcomeNames = {"ok",     "error",         "region_error", "busy",
                                      "closed", "unimplemented", "failed"};

// A read that began later than this would seldom end before its caller tries again.
constexpr Duration kPoolWaitMax = std::chrono::seconds(1);
constexpr std::chrono::milliseconds kPoolBackoff(250);

asio::awaitable<absl::Status> ReadUnlessLate(const Clock& clock, Duration latest,
                                             asio::awaitable<void> read) {
  if (clock.Now() > latest) co_return ServerIsOverloaded("too many long reads wait", kPoolBackoff);
  co_await std::move(read);
  co_return ReadBudget::Current()->status();
}

}  // namespace

Rpc::Unary HandlerRunner::Refuse(const std::string& name, const std::string& reason) {
  return [&method = MethodOf(name), reason](UnaryCall& call) {
    method.Count(Outcome::kUnimplemented);
    call.Finish(Unimplemented(reason));
  };
}

HandlerRunner::Method::Method(const std::string& rpc, Metrics& metrics)
    : name(rpc),
      latency(metrics.AddLatency("tinykv_request_seconds", "Time a handler took, by method.",
                                 {{"method", name}})),
      accepted_latency(metrics.AddLatency(
          "tinykv_accepted_request_seconds",
          "Time of the requests without an error, a conflict or a lock in their way.",
          {{"method", name}})) {
  for (size_t i = 0; i < outcomes.size(); ++i) {
    outcomes[i] =
        &metrics.AddCounter("tinykv_requests_total", "Requests answered, by method and outcome.",
                            {{"method", name}, {"outcome", kOutcomeNames.at(i)}});
  }
}

HandlerRunner::Running::~Running() {
  method.Count(outcome);
  const Duration time = runner.clock_.Now() - start;
  method.latency.Observe(time);
  const bool is_accepted = outcome == Outcome::kOk && !has_key_error;
  if (is_accepted) method.accepted_latency.Observe(time);
  call.NoteAnswer(is_accepted);
  runner.gate_.Leave();
  // This must be the last step. After it, the call and the service may be gone.
  call.Finish(status.has_value() ? *status : Internal("the handler was dropped before its end"));
}

void HandlerRunner::Running::Fail() {
  std::string text = "an exception of an unknown type";
  try {
    throw;
  } catch (const NotStarted& missing) {
    outcome = Outcome::kUnimplemented;
    status = Unimplemented(missing.what());
    return;
  } catch (const std::exception& error) {
    text = error.what();
  } catch (...) {  // NOLINT(bugprone-empty-catch): `text` describes it
  }
  log::Error("handler failed", {{"method", method.name}, {"exception", text}});
  status = Internal(method.name, " failed: ", text);
}

void HandlerRunner::Running::LeaveOpen(const absl::Status& error) {
  outcome = RegionErrorOf(error) ? Outcome::kRegionError : Outcome::kError;
  status = Unavailable("the result is unknown: ", MessageOf(error));
}

asio::awaitable<absl::Status> HandlerRunner::ReadInPool(UnaryCall& call,
                                                        const google::protobuf::Message& request,
                                                        asio::awaitable<void> read) {
  const Duration now = clock_.Now();
  call.budget().Lift([this, &call, end = now + CallerTimeout(request, call.caller())] {
    const bool has_gone = call.caller().IsCancelled() || clock_.Now() > end;
    return has_gone ? ServerIsBusy("the read takes longer than its caller waits")
                    : absl::OkStatus();
  });
  return asio::co_spawn(AsioExecutor(*pool_, &call.budget()),
                        ReadUnlessLate(clock_, now + kPoolWaitMax, std::move(read)),
                        asio::use_awaitable);
}

HandlerRunner::Method& HandlerRunner::MethodOf(const std::string& name) {
  return methods_.try_emplace(name, name, metrics_).first->second;
}

}  // namespace tinykv
