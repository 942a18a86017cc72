#include "tests/simulation/watches/traffic.h"

#include "common/base/strings.h"
#include "proto/kvextpb.pb.h"
#include "proto/tikvpb.pb.h"
#include "tests/simulation/system/call.h"

namespace tinykv::simulation {

bool Exchange::has_succeeded() const {
  constexpr char kTagOfFirstField = '\x0a';  // A store has its region error there.
  const bool is_of_store = path.starts_with("/tinykvpb.") || path.starts_with("/tikvpb.");
  return stage == Stage::kAnswered && !(is_of_store && response.starts_with(kTagOfFirstField));
}

Traffic::Traffic(Network& network, Coverage& coverage) : network_(network), coverage_(coverage) {
  network.on_method = [this](const std::string& path) { counts_[path] = &coverage_.CallsOf(path); };
  network.on_message = std::bind_front(&Traffic::OnMessage, this);
}

void Traffic::OnMessage(Call& call, Stage stage, uint64_t number, const std::string& message) {
  const std::string_view path = call.path();
  const std::string_view name = path.substr(path.rfind('/') + 1);
  if (name.starts_with("Raft") || name == "RegionHeartbeat") return Count(path);
  if (name == "Snapshot" && number > 0) return;  // The answer belongs to the first chunk.
  if (name != "BatchCalls" && name != "BatchCommands") {
    return Show(call, stage, number, path, message);
  }
  if (stage == Stage::kAnswered) Count(path);
  name == "BatchCalls" ? OnOurBatch(call, stage, message) : OnTikvBatch(call, stage, message);
}

void Traffic::OnOurBatch(Call& call, Stage stage, const std::string& message) {
  using kvextpb::CallBatch;
  const auto batch = Parsed<CallBatch>(message);
  std::string_view bodies = batch.bodies();
  for (int i = 0; i < batch.ids_size(); ++i) {
    const std::string_view body = bodies.substr(0, batch.sizes(i));
    bodies.remove_prefix(body.size());
    if (stage != Stage::kRequested) {
      if (batch.codes(i) == grpc::StatusCode::OK) Show(call, stage, batch.ids(i), "", body);
    } else if (batch.codes(i) != CallBatch::Ping) {
      const auto method = static_cast<CallBatch::Method>(batch.codes(i));
      Show(call, stage, batch.ids(i), Concat("/tinykvpb.TinyKv/", CallBatch::Method_Name(method)),
           body);
    }
  }
}

void Traffic::OnTikvBatch(Call& call, Stage stage, const std::string& message) {
  const auto batch = Parsed<tikvpb::BatchCommandsRequest>(message);  // A response has its fields.
  for (int i = 0; i < batch.requests_size(); ++i) {
    const tikvpb::Command& command = batch.requests(i);
    const auto* const field = tikvpb::Command::descriptor()->FindFieldByNumber(command.call_case());
    if (field == nullptr) continue;
    Show(call, stage, batch.request_ids(i), Concat("/tikvpb.Tikv/", field->name()),
         tikvpb::Command::GetReflection()->GetString(command, field));
  }
}

void Traffic::Show(Call& call, Stage stage, uint64_t id, std::string_view path,
                   std::string_view message) {
  const Duration now = network_.world().clock().Now();
  const std::pair key(call.id(), id);
  if (stage == Stage::kRequested) requests_[key] = {std::string(path), now, std::string(message)};
  const auto found = requests_.find(key);
  if (found == requests_.end()) return;
  const Request& request = found->second;
  const Exchange exchange = {.stage = stage,
                             .path = request.path,
                             .client = call.client(),
                             .server = call.server(),
                             .began = request.began,
                             .now = now,
                             .request = request.bytes,
                             .response = stage == Stage::kRequested ? "" : message};
  if (exchange.has_succeeded()) Count(exchange.path);
  for (const Watcher& watcher : watchers_) watcher(exchange);
  if (stage == Stage::kDelivered) requests_.erase(found);
}

void Traffic::Count(std::string_view path) {
  const auto found = counts_.find(absl::string_view(path.data(), path.size()));
  if (found != counts_.end()) ++*found->second;
}

}  // namespace tinykv::simulation
