// This file implements `tinykv-ctl check`.
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "clients/ctl/commands.h"
#include "common/base/status.h"
#include "common/client/cluster_status.h"
#include "common/client/connection.h"

namespace tinykv::ctl {
namespace {

// StoreCheck is the check of one store.
struct StoreCheck {
  const StoreCondition& store;
  absl::StatusOr<kvrpcpb::CheckResponse> answer;
  std::unique_ptr<Connection> connection = nullptr;

  void Ask(const Session& session, bool begin) {
    session.deadline.RepeatWhileSilent([&] {
      answer = AskOnce(session.options, begin);
      return answer.status();
    });
    if (answer.ok() && !answer->error().empty()) answer = Internal(answer->error());
  }

  absl::StatusOr<kvrpcpb::CheckResponse> AskOnce(ClientOptions options, bool begin) {
    options.address = store.address;
    options.attempts_max = 1;  // Another attempt could go to another store.
    options.time_limit = nullptr;
    if (connection == nullptr || !answer.ok()) {
      TKV_ASSIGN_OR_RETURN(connection, Connection::Open(options));
    }
    kvrpcpb::CheckRequest request;
    request.set_begin(begin);
    return connection->Call(&Connection::Rpcs::Check, std::move(request));
  }
};

void PrintCheckAsJson(Session& session, const StoreCheck& check) {
  nlohmann::ordered_json object = {{"store", check.store.store_id},
                                   {"address", check.store.address},
                                   {"checked", check.answer.ok()}};
  if (!check.answer.ok()) {
    object["error"] = std::string(MessageOf(check.answer.status()));
    object["code"] = absl::StatusCodeToString(check.answer.status().code());
    return session.PrintJson(object);
  }
  object["bytes"] = check.answer->bytes();
  object["damaged"] = nlohmann::ordered_json::array();
  for (const kvrpcpb::DamagedTable& table : check.answer->damaged()) {
    object["damaged"].push_back(
        {{"file", table.file()}, {"what", table.what()}, {"repaired", table.is_repaired()}});
  }
  session.PrintJson(object);
}

void PrintCheckAsText(Session& session, const StoreCheck& check) {
  const uint64_t id = check.store.store_id;
  session.out << "store " << (id == 0 ? "?" : std::to_string(id)) << " at " << check.store.address;
  if (!check.answer.ok()) {
    session.out << ": not checked: " << MessageOf(check.answer.status()) << '\n';
    return;
  }
  const auto damaged = static_cast<uint64_t>(check.answer->damaged_size());
  session.out << ": " << check.answer->bytes() << " bytes checked, "
              << (damaged == 0 ? "no damage" : Counted(damaged, "damaged table")) << '\n';
  for (const kvrpcpb::DamagedTable& table : check.answer->damaged()) {
    session.out << "  " << table.file() << ": " << table.what()
                << (table.is_repaired() ? " (repaired)\n" : " (not repaired yet)\n");
  }
}

}  // namespace

absl::StatusOr<ExitCode> RunCheck(Session& session, const Arguments& /*arguments*/) {
  TKV_ASSIGN_OR_RETURN(const auto cluster, ReadClusterStatus(session.options));
  session.deadline.BeginJob();
  std::vector<StoreCheck> checks;
  for (const StoreCondition& store : cluster.stores) {
    checks.push_back({store, absl::StatusOr<kvrpcpb::CheckResponse>()});
    if (absl::IsDeadlineExceeded(store.error) || absl::IsUnavailable(store.error)) {
      checks.back().answer = store.error;  // Do not wait for it again.
    } else {
      checks.back().Ask(session, /*begin=*/true);
    }
  }
  bool is_intact = true;
  for (StoreCheck& check : checks) {
    // The store delays its answer while the check runs, so this loop does not spin.
    while (check.answer.ok() && check.answer->is_running()) check.Ask(session, /*begin=*/false);
    is_intact = is_intact && check.answer.ok() && check.answer->damaged().empty();
    (session.json ? PrintCheckAsJson : PrintCheckAsText)(session, check);
  }
  return is_intact ? ExitCode::kOk : ExitCode::kNotFound;
}

}  // namespace tinykv::ctl
