#include "tests/simulation/operations.h"

#include <algorithm>
#include <chrono>
#include <sstream>
#include <utility>

#include "absl/strings/match.h"
#include "clients/ctl/repl.h"
#include "database/client/cluster_caller.h"
#include "database/ctl/additions.h"

namespace tinykv::simulation {

void Insist(Cluster& cluster, const std::string& goal, absl::FunctionRef<absl::Status()> attempt,
            Duration pause) {
  constexpr std::chrono::seconds kPatience{300};
  const Duration began = cluster.Now();
  for (absl::Status status = attempt(); !status.ok(); status = attempt()) {
    if (cluster.Now() - began > kPatience) {
      Found("cannot ", goal, " within ", kPatience.count(), " s: ", MessageOf(status));
    }
    Thread::Sleep(pause);
  }
  cluster.Log("could " + goal);
}

absl::Status RunCtl(Cluster& cluster, const std::string& command, Duration time, bool json) {
  const CtlResult result = RunCtlForOutput(cluster, command, time, json);
  return result.is_ok ? absl::OkStatus() : Unavailable(result.output);
}

CtlResult RunCtlForOutput(Cluster& cluster, const std::string& command, Duration time, bool json) {
  std::ostringstream output;
  ClientOptions options = cluster.OptionsOfClient();
  const bool is_chosen = time != Duration(0);
  if (is_chosen) options.deadline = time;
  ctl::CommandDeadline deadline(SystemClock(), options.deadline, is_chosen, output);
  options.time_limit = &deadline.limit();
  options.on_attempt = [&deadline](const std::string&, const absl::Status& status) {
    deadline.NoteAttempt(status);
  };
  const std::unique_ptr<RawClient> client = RawClient::Open(options).value();
  ctl::Session session = {
      ctl::kDatabaseAdditions, *client, options, SystemClock(), deadline, output, output, json};
  cluster.Log("tinykv-ctl " + command);
  const ctl::ExitCode code = ctl::RunWords(session, ctl::SplitLine(command).value());
  cluster.Log(Concat("tinykv-ctl ", command, " has ended:\n", output.str()));
  return {.is_ok = code == ctl::ExitCode::kOk, .output = output.str()};
}

absl::StatusOr<Pairs> ReadRange(const blocking::Snapshot& snapshot, const std::string& start,
                                const std::string& end) {
  TKV_ASSIGN_OR_RETURN(std::vector<KeyValue> found, snapshot.Scan(start, end));
  Pairs pairs;
  for (KeyValue& pair : found)
    pairs.emplace_hint(pairs.end(), std::move(pair.key), std::move(pair.value));
  return pairs;
}

absl::StatusOr<Pairs> ReadRawKeys(RawClient& client, ColumnFamily family) {
  Pairs pairs;
  while (true) {
    const std::string start = pairs.empty() ? "" : pairs.rbegin()->first + '\0';
    TKV_ASSIGN_OR_RETURN(const std::vector<KeyValue> page,
                         client.Scan(start, /*limit=*/20, family));
    if (page.empty()) return pairs;
    for (const KeyValue& pair : page) pairs.emplace(pair.key, pair.value);
  }
}

bool IsHistoryLost(const absl::Status& status) {
  return absl::StrContains(status.message(), "deleted") ||
         absl::StrContains(status.message(), "restore");
}

std::optional<std::string> FirstDifference(const Pairs& one, const Pairs& other) {
  const auto [in_one, in_other] = std::ranges::mismatch(one, other);
  if (in_one == one.end() && in_other == other.end()) return std::nullopt;
  if (in_one == one.end()) return in_other->first;
  return in_other == other.end() ? in_one->first : std::min(in_one->first, in_other->first);
}

absl::Status DeleteRange(Cluster& cluster, const std::string& start, const std::string& end) {
  ClientOptions options = cluster.OptionsOfClient();
  options.deadline = std::chrono::seconds(30);
  ranges::ClusterCaller caller(options);
  rangepb::DeleteRangeRequest request;
  request.set_start_key(start);
  request.set_end_key(end);
  rangepb::PlainResponse response;
  const Duration began = cluster.Now();
  const Host& store = *cluster.stores()[cluster.random().Uniform(cluster.stores().size())];
  absl::Status status =
      WaitFor(InlineExecutor(), caller.Send(store.address(), "/tikvpb.Tikv/UnsafeDestroyRange",
                                            request, response, options.deadline));
  if (!response.error().empty()) status.Update(Unavailable(response.error()));
  if (response.has_region_error()) status.Update(RegionErrorStatus(response.region_error()));
  cluster.Log(Concat("deletion of the range from ", Quote(start), ": ", status.ToString()));
  if (status.ok()) cluster.Note(Feature::kRangeDeletion, began);
  return status;
}

}  // namespace tinykv::simulation
