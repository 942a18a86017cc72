#include "common/server/handler_runner.h"

#include <exception>

#include "common/base/log.h"
#include "common/base/your_code_here.h"

namespace tinykv {
namespace {

constexpr std::array kOutcomeNames = {"ok",     "error",         "region_error", "busy",
                                      "closed", "unimplemented", "failed"};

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

HandlerRunner::Method& HandlerRunner::MethodOf(const std::string& name) {
  return methods_.try_emplace(name, name, metrics_).first->second;
}

}  // namespace tinykv
