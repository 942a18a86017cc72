// These commands of tinykv-ctl are for operators. commands.h has the others, and the rules for all.
#pragma once

#include <optional>
#include <string>

#include "common/client/cluster_status.h"
#include "stage3-multiraft/extras/care/care_client.h"
#include "tools/ctl/arguments.h"
#include "tools/ctl/ask_scheduler.h"

namespace tinykv::ctl {

// Prints {"problem":"…","remedy":"…","is_outage":true} for each problem, the worst ones first.
// Returns kNotFound if there is one.
ExitCode RunDoctor(Session& session, const Arguments& arguments);
// Returns the worst problem if it makes requests fail, and otherwise "".
std::string ExplainOutage(const Session& session);

// Show what they would do and ask, unless the user has confirmed it. Return kNotFound after a no.
ExitCode RunRecoverScheduler(Session& session, const Arguments& arguments);
ExitCode RunRecoverStores(Session& session, const Arguments& arguments);

// These commands read the directory of a stopped store. Verify returns kNotFound for damage.
ExitCode RunDirectoryShow(Session& session, const Arguments& arguments);
ExitCode RunDirectoryVerify(Session& session, const Arguments& arguments);
ExitCode RunDirectoryDump(Session& session, const Arguments& arguments);

// Prints the script for a shell, or the words that may follow the typed ones.
ExitCode RunCompletion(Session& session, const Arguments& arguments);

// Makes a call of carepb.proto to the leading scheduler. Errors: those of AskScheduler().
template <typename Request, typename Response>
absl::StatusOr<Response> AskRegistrar(const Session& session,
                                      care::CareClient::Method<Request, Response> method,
                                      const Request& request) {
  TKV_ASSIGN_OR_RETURN(const auto scheduler, SchedulerConnection::Open(session.options));
  // This call is repeated until it has found the leader.
  const auto found = WaitFor(
      InlineExecutor(),
      scheduler->Call(&SchedulerRpcs::IsBootstrapped, schedulerpb::IsBootstrappedRequest()));
  TKV_RETURN_IF_ERROR(ExplainError(session, found.status()));
  return care::CareClient(session.options).Ask(*scheduler, method, request);
}

}  // namespace tinykv::ctl
