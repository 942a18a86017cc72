// AskScheduler() makes a call to the scheduler for a command.
#pragma once

#include <utility>

#include "absl/status/statusor.h"
#include "clients/ctl/session.h"
#include "common/base/status.h"
#include "common/client/scheduler_connection.h"
#include "common/env/wait_for.h"

namespace tinykv::ctl {

using SchedulerRpcs = SchedulerConnection::Rpcs;

// Returns `status`. If the cluster has no scheduler, explains this.
inline absl::Status ExplainError(const Session& session, const absl::Status& status) {
  if (!absl::IsUnimplemented(status)) return status;
  return Unimplemented("the cluster at ", session.options.address,
                       " has no scheduler; ./tinykv up --stage 3 starts a cluster with one");
}

// Waits until the scheduler has a leader. Errors: those of AskScheduler(), except for a refusal.
inline absl::Status WaitForLeader(const Session& session, SchedulerConnection& scheduler) {
  const auto answer =
      WaitFor(InlineExecutor(),
              scheduler.Call(&SchedulerRpcs::IsBootstrapped, schedulerpb::IsBootstrappedRequest()));
  return ExplainError(session, answer.status());
}

// Finds the scheduler with the addresses of the session, and returns its response. Errors: those of
// SchedulerConnection::Call(); kFailedPrecondition if the scheduler refuses the request;
// kUnimplemented if the cluster has no scheduler.
template <typename Request, typename Response>
absl::StatusOr<Response> AskScheduler(const Session& session,
                                      SchedulerConnection::Method<Request, Response> method,
                                      Request request = {}) {
  TKV_ASSIGN_OR_RETURN(const auto scheduler, SchedulerConnection::Open(session.options));
  absl::StatusOr<Response> response =
      WaitFor(InlineExecutor(), scheduler->Call(method, std::move(request)));
  TKV_RETURN_IF_ERROR(ExplainError(session, response.status()));
  TKV_RETURN_IF_ERROR(StatusOfHeader(response->header()));
  return response;
}

}  // namespace tinykv::ctl
