// These commands of tinykv-ctl are for operators. commands.h has the others, and the rules for all.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "clients/ctl/arguments.h"
#include "clients/ctl/ask_scheduler.h"
#include "common/client/cluster_status.h"
#include "database/check_in/control_client.h"

namespace tinykv::ctl {

// Prints {"problem":"…","remedy":"…","is_outage":true,"server":"store 4","cause":"slow_disk"} for
// each problem, the worst ones first. Returns kNotFound if there is one.
absl::StatusOr<ExitCode> RunDoctor(Session& session, const Arguments& arguments);
// Prints {"can_stop":false,"servers":["store 4"],"reasons":["…"]}. Returns kNotFound for a no.
absl::StatusOr<ExitCode> RunCanStop(Session& session, const Arguments& arguments);
// Returns the worst problem if it makes requests fail, and otherwise "".
std::string ExplainOutage(const Session& session);

// Returns whether the user wants to continue. Asks, unless the arguments say it.
absl::StatusOr<bool> Confirm(Session& session, const Arguments& arguments);

// Without a last moment, prints the bursts of changes in a range:
//   {"burst":"deletions","changes":2001,"from":"4668…","to":"4669…"}
// Otherwise, prints {"key":"a","fate":"returns","now":null,"before":"1"} for some or all keys, then
// {"from":"4668…","to":"4669…","returns":1,…,"is_atomic":true}, and asks. It then prints
// {"left_alone":"b"} for each such key, and {"undone":1,…}. Returns kNotFound after a no.
ExitCode RunUndo(Session& session, const Arguments& arguments);
// Prints the changes in a continuous backup as RunWatch() does, or their bursts. Fails afterwards
// if the backup lacks some of them.
absl::Status RunWatchBackup(Session& session, const Arguments& arguments);

// Show what they would do and ask, unless the user has confirmed it. Return kNotFound after a no.
ExitCode RunRecoverScheduler(Session& session, const Arguments& arguments);
ExitCode RunRecoverStores(Session& session, const Arguments& arguments);

// These commands read the directory of a stopped store. Verify returns kNotFound for damage.
ExitCode RunDirectoryShow(Session& session, const Arguments& arguments);
ExitCode RunDirectoryVerify(Session& session, const Arguments& arguments);
ExitCode RunDirectoryDump(Session& session, const Arguments& arguments);

// Makes a backup in a folder, and prints an object like this, with "seconds" at its end:
//   {"folder":"monday","id":"9f3c…","base":"","has_transactions":true,"timestamp":"4668…",
//    "records":3,"deletions":0,"bytes":30,"file_bytes":250}
// With a NAME instead of a folder, calls RunBackup(), and explains the limits of its result.
ExitCode RunAnyBackup(Session& session, const Arguments& arguments);
// Prints {"records":3,"bytes":30,"seconds":0.1}.
ExitCode RunRestore(Session& session, const Arguments& arguments);
// Prints an object as above for each backup of the chain, {"problem":"…"} for each problem, and
// then {"ok":true}. Returns kNotFound if there is a problem.
ExitCode RunVerifyBackup(Session& session, const Arguments& arguments);
// Prints the end of that output. `consequence` is the last line if there are problems.
ExitCode ReportProblems(Session& session, const std::vector<absl::Status>& problems,
                        std::string_view consequence);
// Does the same as RunDump() with the data of a backup.
ExitCode RunDumpOfBackup(Session& session, const Arguments& arguments);

// Prints {"store":1,"address":"…","compacted":true,"bytes_before":900,"bytes":80} for each store.
// Returns kNotFound if a store was not compacted.
absl::StatusOr<ExitCode> RunCompact(Session& session, const Arguments& arguments);

// These print the state of the garbage collection, after their change:
//   {"safe_point":"4668…","holds":[{"name":"a","timestamp":"4668…","blocks":true,"ttl_seconds":9}]}
absl::Status RunGcShow(Session& session, const Arguments& arguments);
absl::Status RunGcHold(Session& session, const Arguments& arguments);
absl::Status RunGcRelease(Session& session, const Arguments& arguments);
absl::Status RunGcRun(Session& session, const Arguments& arguments);
// Returns whether a restore is running, or has been interrupted.
absl::StatusOr<bool> HasUnfinishedRestore(const Session& session);
// Returns an error in that case, because a copy of the cluster would lack keys.
absl::Status CheckNoUnfinishedRestore(Session& session);
// Returns a sentence about the named hold that keeps the safe point from rising, or "".
std::string DescribeBlockingHold(const Session& session);
// Returns a sentence about each continuous backup that is behind, or whose full backups keep
// failing, by the name of the backup.
absl::StatusOr<std::map<std::string, std::string>> DescribeLateBackups(const Session& session);
// Returns a sentence about each other problem of a continuous backup, with its remedy.
absl::StatusOr<std::map<std::string, std::string>> DescribeFaultyBackups(const Session& session);

// Prints the script for a shell, or the words that may follow the typed ones.
ExitCode RunCompletion(Session& session, const Arguments& arguments);

// Makes a call of carepb.proto to the leading scheduler. Errors: those of AskScheduler().
template <typename Request, typename Response>
absl::StatusOr<Response> AskRegistrar(const Session& session,
                                      control::ControlClient::Method<Request, Response> method,
                                      const Request& request = {}) {
  TKV_ASSIGN_OR_RETURN(const auto scheduler, SchedulerConnection::Open(session.options));
  TKV_RETURN_IF_ERROR(WaitForLeader(session, *scheduler));
  return control::ControlClient(session.options).Ask(*scheduler, method, request);
}

}  // namespace tinykv::ctl
