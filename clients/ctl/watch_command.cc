#include "clients/ctl/watch_command.h"

#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "clients/ctl/cluster_time.h"
#include "clients/ctl/commands.h"
#include "common/base/status.h"
#include "common/client/txn/blocking.h"

namespace tinykv::ctl {
namespace {

constexpr Duration kCompleteInterval = std::chrono::seconds(1);

// Prints changes until the stream has reached `now`, or forever if the user wants to follow it.
absl::Status PrintChanges(Session& session, const Arguments& arguments, ChangeStream stream,
                          uint64_t now) {
  Duration next_mark = session.clock.Now();
  while (session.out && (arguments.follows || stream.timestamp() < now)) {
    const absl::StatusOr<std::vector<tinykv::Change>> changes = blocking::Next(stream);
    if (!changes.ok()) {
      const absl::Status& error = changes.status();
      const bool may_pass = absl::IsUnavailable(error) || absl::IsDeadlineExceeded(error);
      if (!arguments.follows || !may_pass) return error;
      session.err << "trying again: " << MessageOf(error) << '\n';
      continue;
    }
    for (const tinykv::Change& change : *changes) PrintChange(session, arguments, change);
    if (session.json && (!changes->empty() || session.clock.Now() >= next_mark)) {
      session.PrintJson({{"complete", Concat(stream.timestamp())}});
      next_mark = session.clock.Now() + kCompleteInterval;
    }
    session.out.flush();
  }
  return absl::OkStatus();
}

}  // namespace

void PrintChange(Session& session, const Arguments& arguments, const tinykv::Change& change) {
  if (session.json) {
    nlohmann::ordered_json object = {{"timestamp", Concat(change.timestamp)},
                                     {"key", session.Text(change.key)}};
    if (change.value) object["value"] = session.Text(*change.value);
    return session.PrintJson(object);
  }
  session.out << change.timestamp << (change.value ? "\tput\t" : "\tdelete\t")
              << session.KeyText(change.key, arguments.form());
  if (change.value) session.out << '\t' << session.Text(*change.value, arguments.form());
  session.out << '\n';
}

absl::Status RunWatch(Session& session, const Arguments& arguments) {
  TKV_ASSIGN_OR_RETURN(const KeySpan range, arguments.RangeFrom(arguments.start));
  TKV_ASSIGN_OR_RETURN(const bool has_versions, session.HasTransactions());
  if (!has_versions) {
    return FailedPrecondition("raw keys have no past; watch needs a cluster of stage 4");
  }
  TKV_ASSIGN_OR_RETURN(const auto database,
                       Database::Open(session.options, {.deadline = session.options.deadline,
                                                        .seed = session.options.seed}));
  TKV_ASSIGN_OR_RETURN(const blocking::Snapshot present, blocking::Read(*database));
  uint64_t after = present.timestamp();
  if (!arguments.moment.empty()) {
    TKV_ASSIGN_OR_RETURN(after,
                         ReadMoment(session.options, session.clock, arguments.moment, after));
  }
  // A stream that follows the changes reports each outage, and tries again.
  arguments.follows ? session.deadline.ForEachCall() : session.deadline.BeginJob();
  return PrintChanges(session, arguments, database->Watch(range.start, range.end, after),
                      present.timestamp());
}

}  // namespace tinykv::ctl
