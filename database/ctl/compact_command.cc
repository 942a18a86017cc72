// This file implements `tinykv-ctl compact`.
#include <deque>
#include <string>

#include <nlohmann/json.hpp>

#include "common/client/cluster_binding.h"
#include "common/env/coroutine.h"
#include "database/ctl/operator_commands.h"

namespace tinykv::ctl {
namespace {

// StoreCompaction is the compaction of one store. It ends at the first error.
struct StoreCompaction {
  const StoreCondition& store;
  control::ControlClient client;
  absl::StatusOr<carepb::CompactResponse> answer = carepb::CompactResponse();
  uint64_t bytes_before = 0;

  void Ask(const Session& session, carepb::CompactRequest request) {
    if (!answer.ok()) return;
    request.mutable_context()->set_cluster_id(WithBinding(session.options).cluster->id());
    session.deadline.RepeatWhileSilent([&] {
      answer = client.Ask(store.address, &control::ControlClient::Stub::Compact, request);
      return answer.status();
    });
    if (!absl::IsUnimplemented(answer.status())) return;
    answer =
        absl::UnimplementedError("the server is a student's, or is not a store with a scheduler");
  }
};

void PrintCompaction(Session& session, const StoreCompaction& compaction) {
  const auto& [store, client, answer, bytes_before] = compaction;
  nlohmann::ordered_json object = {
      {"store", store.store_id}, {"address", store.address}, {"compacted", answer.ok()}};
  std::string text;
  if (answer.ok()) {
    object["bytes_before"] = bytes_before;
    object["bytes"] = answer->bytes();
    text = Concat("compacted from ", bytes_before, " to ", answer->bytes(), " bytes");
  } else {
    object["error"] = std::string(MessageOf(answer.status()));
    object["code"] = absl::StatusCodeToString(answer.status().code());
    text = Concat("not compacted: ", MessageOf(answer.status()));
  }
  if (session.json) return session.PrintJson(object);
  session.out << "store " << (store.store_id == 0 ? "?" : std::to_string(store.store_id)) << " at "
              << store.address << ": " << text << '\n';
}

}  // namespace

absl::StatusOr<ExitCode> RunCompact(Session& session, const Arguments& /*arguments*/) {
  TKV_ASSIGN_OR_RETURN(const auto cluster, ReadClusterStatus(session.options));
  session.deadline.BeginJob();
  const auto timers = MakeThreadExecutor({.name = "compact"});
  const auto pause = [&timers](Duration time) {
    WaitFor(InlineExecutor(), SleepFor(*timers, time));
  };
  carepb::CompactRequest logs;
  logs.set_begins_logs(true);
  std::deque<StoreCompaction> compactions;
  for (const StoreCondition& store : cluster.stores) {
    compactions.push_back({store, control::ControlClient(session.options)});
    StoreCompaction& compaction = compactions.back();
    if (absl::IsDeadlineExceeded(store.error) || absl::IsUnavailable(store.error)) {
      compaction.answer = store.error;  // Do not wait for it again.
    }
    compaction.Ask(session, logs);
    if (compaction.answer.ok()) compaction.bytes_before = compaction.answer->bytes();
  }
  // Followers delete their entries after the next heartbeat.
  if (std::ranges::any_of(compactions, [](const auto& one) { return one.answer.ok(); })) {
    pause(std::chrono::seconds(1));
  }
  carepb::CompactRequest tables;
  tables.set_begins_tables(true);
  for (StoreCompaction& compaction : compactions) compaction.Ask(session, tables);
  bool is_complete = true;
  for (StoreCompaction& compaction : compactions) {
    while (compaction.answer.ok() && compaction.answer->is_running()) {
      pause(std::chrono::milliseconds(200));
      compaction.Ask(session, {});
    }
    is_complete = is_complete && compaction.answer.ok();
    PrintCompaction(session, compaction);
  }
  return is_complete ? ExitCode::kOk : ExitCode::kNotFound;
}

}  // namespace tinykv::ctl
