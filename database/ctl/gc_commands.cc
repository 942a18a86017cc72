// These commands show and move the safe point and its holds.
#include <algorithm>
#include <limits>

#include <nlohmann/json.hpp>

#include "clients/ctl/cluster_time.h"
#include "clients/ctl/table.h"
#include "common/client/txn/blocking.h"
#include "common/storage/timestamp.h"
#include "database/backup/continuous_commands.h"
#include "database/backup/job_hold.h"
#include "database/client/cluster_caller.h"
#include "database/ctl/operator_commands.h"
#include "database/history/backup_marks.h"

namespace tinykv::ctl {
namespace {

// The hold of a running job is normal. At this age, the job probably hangs.
constexpr std::chrono::milliseconds kJobHoldAgeMax = std::chrono::hours(24);
// The doctor reports a continuous backup that is further behind.
constexpr std::chrono::seconds kBackupLagMax{60};

template <typename Response, typename Request>
absl::StatusOr<Response> AskHistory(const Session& session, const char* name, Request request) {
  ranges::ClusterCaller caller(session.options);
  const std::string path = Concat("/rangepb.History/", name);
  Response response;
  TKV_RETURN_IF_ERROR(
      WaitFor(InlineExecutor(), caller.AskScheduler(path.c_str(), request, response)));
  return response;
}

absl::StatusOr<bool> HasRestoreKey(const Session& session) {
  TKV_ASSIGN_OR_RETURN(const auto mark,
                       session.client.Get(ranges::kRestoreKey, ColumnFamily::kLock));
  return mark.has_value();
}

// Returns the state with all holds, the oldest one first.
absl::StatusOr<rangepb::GetGCStateResponse::State> ReadHolds(const Session& session) {
  TKV_ASSIGN_OR_RETURN(auto response, AskHistory<rangepb::GetGCStateResponse>(
                                          session, "GetGCState", rangepb::GetGCStateRequest()));
  auto& holds = *response.mutable_state()->mutable_barriers();
  for (const uint64_t timestamp : response.unnamed_holds()) holds.Add()->set_timestamp(timestamp);
  std::stable_sort(holds.begin(), holds.end(),
                   [](const auto& a, const auto& b) { return a.timestamp() < b.timestamp(); });
  return response.state();
}

std::optional<ranges::BackupMark> AsFailureMark(const rangepb::Barrier& hold) {
  return ranges::AsBackupMark(hold.name(), hold.timestamp(), ranges::kFailureSuffix);
}

bool IsMarkOfJob(const rangepb::Barrier& hold) {
  return hold.name().starts_with(JobHold::kNamePrefix) && hold.timestamp() >= ranges::kMarkOffset;
}

absl::Status CheckHasVersions(Session& session) {
  TKV_ASSIGN_OR_RETURN(const bool has_versions, session.HasTransactions());
  if (has_versions) return absl::OkStatus();
  return FailedPrecondition("raw keys have no old versions; gc needs a cluster of stage 4");
}

absl::Status PrintHolds(Session& session) {
  TKV_ASSIGN_OR_RETURN(const auto state, ReadHolds(session));
  const uint64_t safe_point = state.txn_safe_point();
  auto objects = nlohmann::ordered_json::array();
  std::vector<TableRow> rows = {{"hold", "keeps the data of", "blocks", "expires"}};
  nlohmann::ordered_json result = {{"safe_point", std::to_string(safe_point)}, {"holds", nullptr}};
  std::string backups;
  for (const rangepb::Barrier& hold : state.barriers()) {
    if (const auto mark = ranges::AsBackupMark(hold.name(), hold.timestamp())) {
      const std::string name = session.Text(mark->backup);
      result["backups"].push_back({{"name", name}, {"reached", std::to_string(mark->reached)}});
      backups += Concat("the backup ", name, " has reached ", DateText(mark->reached), '\n');
      continue;
    }
    if (IsMarkOfJob(hold)) continue;  // It keeps no versions, and the doctor reports problems.
    if (hold.name() == ranges::kRestoreMark) continue;  // The same is true of this one.
    const bool blocks = hold.timestamp() <= safe_point;
    TableRow& row = rows.emplace_back(TableRow{
        session.Text(hold.name()), DateText(hold.timestamp()), blocks ? "yes" : "no", "never"});
    objects.push_back({{"name", row.front()},
                       {"timestamp", std::to_string(hold.timestamp())},
                       {"blocks", blocks},
                       {"ttl_seconds", nullptr}});
    if (hold.name().empty()) {
      row.front() = "(backup or reader)";
      row.back() = "unless it is renewed";
    } else if (hold.ttl_seconds() < std::numeric_limits<int64_t>::max()) {
      row.back() = Concat("in ", hold.ttl_seconds(), " s");
      objects.back()["ttl_seconds"] = hold.ttl_seconds();
    }
  }
  if (session.json) {
    result["holds"] = objects;
    session.PrintJson(result);
  } else {
    session.out << "safe point: "
                << (safe_point == 0 ? "none" : Concat(DateText(safe_point), " (", safe_point, ")"))
                << '\n'
                << (objects.empty() ? "no holds\n" : TableText(rows)) << backups;
  }
  return absl::OkStatus();
}

// Tells the user if a hold has kept the safe point below `wanted`.
absl::Status NoteBlocker(Session& session, uint64_t wanted) {
  TKV_ASSIGN_OR_RETURN(const auto state, ReadHolds(session));
  const uint64_t reached = state.txn_safe_point();
  if (reached >= wanted) return absl::OkStatus();
  std::string blocker = "a hold that has ended since";
  if (!state.barriers().empty() && state.barriers(0).timestamp() <= reached) {
    const std::string& name = state.barriers(0).name();
    blocker = name.empty() ? "the hold of a backup or reader" : "the hold " + session.Text(name);
  }
  session.err << "tinykv-ctl: the collection has stopped at " << DateText(reached) << " because of "
              << blocker << '\n';
  return absl::OkStatus();
}

// Calls `change` with the timestamp that the user has named, and shows the result.
absl::Status ChangeAtMoment(Session& session, const Arguments& arguments,
                            absl::FunctionRef<absl::Status(Database&, uint64_t)> change) {
  TKV_RETURN_IF_ERROR(CheckHasVersions(session));
  TKV_ASSIGN_OR_RETURN(const auto database,
                       Database::Open(session.options, {.deadline = session.options.deadline}));
  TKV_ASSIGN_OR_RETURN(const blocking::Snapshot present, blocking::Read(*database));
  uint64_t timestamp = present.timestamp();
  if (!arguments.moment.empty()) {
    TKV_ASSIGN_OR_RETURN(timestamp,
                         ReadMoment(session.options, session.clock, arguments.moment, timestamp));
  }
  TKV_RETURN_IF_ERROR(change(*database, timestamp));
  return PrintHolds(session);
}

absl::StatusOr<rangepb::BarrierResponse> ChangeHold(const Session& session, const char* call,
                                                    const Arguments& arguments,
                                                    uint64_t timestamp) {
  rangepb::BarrierRequest request;
  TKV_ASSIGN_OR_RETURN(*request.mutable_name(), BytesOfText(arguments.key, arguments.form()));
  request.set_timestamp(timestamp);
  request.set_ttl_seconds(arguments.ttl_seconds().count());
  return AskHistory<rangepb::BarrierResponse>(session, call, request);
}

}  // namespace

absl::Status RunGcShow(Session& session, const Arguments& /*arguments*/) {
  TKV_RETURN_IF_ERROR(CheckHasVersions(session));
  return PrintHolds(session);
}

absl::Status RunGcHold(Session& session, const Arguments& arguments) {
  return ChangeAtMoment(session, arguments, [&](Database&, uint64_t timestamp) {
    return ChangeHold(session, "SetGCBarrier", arguments, timestamp).status();
  });
}

absl::Status RunGcRelease(Session& session, const Arguments& arguments) {
  if (arguments.key == ranges::kRestoreMark) {  // Clusters without versions have this hold, too.
    absl::Status status = ChangeHold(session, "DeleteGCBarrier", arguments, 0).status();
    const absl::StatusOr<bool> has_transactions = session.HasTransactions();
    if (!has_transactions.value_or(true) && !absl::IsUnavailable(status)) {
      status = session.client.Delete(ranges::kRestoreKey, ColumnFamily::kLock);
    }
    status.Update(has_transactions.status());
    TKV_RETURN_IF_ERROR(status);
    session.json ? session.PrintJson({{"ok", true}}) : void(session.out << "ok\n");
    return absl::OkStatus();
  }
  return ChangeAtMoment(session, arguments, [&](Database&, uint64_t) -> absl::Status {
    TKV_ASSIGN_OR_RETURN(const auto deleted, ChangeHold(session, "DeleteGCBarrier", arguments, 0));
    bool has_ended = deleted.has_barrier();
    TKV_ASSIGN_OR_RETURN(const auto state, ReadHolds(session));
    for (const rangepb::Barrier& hold : state.barriers()) {  // A continuous backup also has marks.
      const std::string owner = hold.name().substr(0, hold.name().rfind('/'));
      if (!IsMarkOfJob(hold) || owner != arguments.key) continue;
      Arguments mark = arguments;
      mark.key = hold.name();
      TKV_RETURN_IF_ERROR(ChangeHold(session, "DeleteGCBarrier", mark, 0).status());
      has_ended = true;
    }
    if (has_ended) return absl::OkStatus();
    return NotFound("there is no hold ", Quote(arguments.key), "; gc show lists all");
  });
}

absl::Status RunGcRun(Session& session, const Arguments& arguments) {
  return ChangeAtMoment(session, arguments, [&](Database& database, uint64_t timestamp) {
    session.deadline.BeginJob();
    TKV_RETURN_IF_ERROR(WaitFor(InlineExecutor(), database.CollectGarbage(timestamp)));
    return session.json ? absl::OkStatus() : NoteBlocker(session, timestamp);
  });
}

absl::StatusOr<bool> HasUnfinishedRestore(const Session& session) {
  const auto state = ReadHolds(session);
  if (absl::IsUnimplemented(state.status())) return false;  // The scheduler has no named holds.
  TKV_RETURN_IF_ERROR(state.status());
  return std::ranges::contains(state->barriers(), ranges::kRestoreMark, &rangepb::Barrier::name);
}

absl::Status CheckNoUnfinishedRestore(Session& session) {
  TKV_ASSIGN_OR_RETURN(const bool has_transactions, session.HasTransactions());
  TKV_ASSIGN_OR_RETURN(const bool is_unfinished,
                       has_transactions ? HasUnfinishedRestore(session) : HasRestoreKey(session));
  if (!is_unfinished) return absl::OkStatus();
  return FailedPrecondition(
      "a restore is unfinished, so the cluster lacks keys; finish it with restore --resume, or "
      "accept this with gc release ",
      ranges::kRestoreMark);
}

std::string DescribeBlockingHold(const Session& session) {
  const auto state = ReadHolds(session);
  if (!state.ok()) return "";
  for (const rangepb::Barrier& hold : state->barriers()) {
    if (hold.name().empty() || hold.timestamp() > state->txn_safe_point()) continue;
    const bool is_of_job = hold.name().starts_with(JobHold::kNamePrefix);
    const int64_t age_ms =
        session.clock.UnixMillis() - static_cast<int64_t>(MillisecondsOf(hold.timestamp()));
    if (is_of_job && age_ms < kJobHoldAgeMax.count()) continue;
    return Concat("the hold ", Quote(hold.name()), " keeps all versions since ",
                  DateText(hold.timestamp()), is_of_job ? ", until its command ends" : "");
  }
  return "";
}

absl::StatusOr<std::map<std::string, std::string>> DescribeLateBackups(const Session& session) {
  std::map<std::string, std::string> late;
  const auto state = ReadHolds(session);
  if (absl::IsUnimplemented(state.status())) return late;  // The scheduler has no named holds.
  TKV_RETURN_IF_ERROR(state.status());
  uint64_t now = 0;
  std::map<std::string, uint64_t> last_fulls;  // of the backups whose full backups fail
  for (const rangepb::Barrier& hold : state->barriers()) {
    if (const auto failure = AsFailureMark(hold)) last_fulls[failure->backup] = failure->reached;
  }
  for (const rangepb::Barrier& hold : state->barriers()) {
    const auto mark = ranges::AsBackupMark(hold.name(), hold.timestamp());
    if (!mark) continue;
    if (now == 0) {  // The date of this machine may be wrong.
      TKV_ASSIGN_OR_RETURN(const auto database,
                           Database::Open(session.options, {.deadline = session.options.deadline}));
      TKV_ASSIGN_OR_RETURN(const blocking::Snapshot present, blocking::Read(*database));
      now = present.timestamp();
    }
    const std::chrono::milliseconds lag(MillisecondsOf(now) - MillisecondsOf(mark->reached));
    const std::string name = session.Text(mark->backup);
    if (lag > kBackupLagMax) {
      late[name] = Concat("the continuous backup ", name, " has nothing after ",
                          MomentText(mark->reached, {.now = now}));
    } else if (const auto full = last_fulls.find(mark->backup); full != last_fulls.end()) {
      late[name] = Concat("the continuous backup ", name,
                          " has the newest changes, but its full backups keep failing; the last "
                          "one is of ",
                          MomentText(full->second, {.now = now}));
    }
  }
  return late;
}

absl::StatusOr<std::map<std::string, std::string>> DescribeFaultyBackups(const Session& session) {
  std::map<std::string, std::string> remedies;
  const auto state = ReadHolds(session);
  if (absl::IsUnimplemented(state.status())) return remedies;  // The scheduler has no named holds.
  TKV_RETURN_IF_ERROR(state.status());
  for (const rangepb::Barrier& hold : state->barriers()) {
    const auto with = [&](std::string_view suffix) {
      return ranges::AsBackupMark(hold.name(), hold.timestamp(), suffix);
    };
    if (const auto mark = with(ranges::kCorruptionSuffix)) {
      remedies[Concat("the continuous backup ", session.Text(mark->backup),
                      " has a corrupted or missing file of ", DateText(mark->reached))] =
          "check its disk. verify-backup names the file; copy it back from a copy, or wait until "
          "it is too old. The backup makes a new full backup by itself if it needs one";
    }
    if (const auto mark = with(ranges::kRawKeysSuffix)) {
      remedies[Concat("the continuous backup ", session.Text(mark->backup),
                      " lacks the changes of the cluster's raw keys")] =
          "if that is acceptable, start backup --follow with --without raw-changes; otherwise, "
          "write these keys in transactions";
    }
  }
  return remedies;
}

}  // namespace tinykv::ctl
