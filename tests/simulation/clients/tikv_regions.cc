#include "tests/simulation/clients/tikv_regions.h"

#include <algorithm>
#include <chrono>
#include <iterator>

#include "common/base/key_codec.h"
#include "common/client/key_at_bound.h"
#include "proto/pdpb.pb.h"
#include "proto/tikvpb.pb.h"

namespace tinykv::simulation {
namespace {

using google::protobuf::Message;

constexpr size_t kOldWritesMax = 16;

bool IsWriteOfTransaction(const std::string& name) {
  return name == "KvPrewrite" || name == "KvCommit" || name == "KvBatchRollback" ||
         name == "KvPessimisticLock" || name == "KVPessimisticRollback" ||
         name == "KvResolveLock" || name == "KvCheckTxnStatus";
}

// Returns a field that all requests or all responses have, or null if it is absent.
template <typename Field>
Field* FieldOf(Message& message, const char* name) {
  const auto* const field = message.GetDescriptor()->FindFieldByName(name);
  if (field == nullptr || !message.GetReflection()->HasField(message, field)) return nullptr;
  return static_cast<Field*>(message.GetReflection()->MutableMessage(&message, field));
}

// Returns whether a response to a write has no error of any kind.
bool HasNoErrors(const Message& response) {
  std::vector<const google::protobuf::FieldDescriptor*> fields;
  response.GetReflection()->ListFields(response, &fields);
  return std::ranges::none_of(fields,
                              [](auto* field) { return field->name().starts_with("error"); });
}

}  // namespace

absl::StatusOr<TikvRegions::Route> TikvRegions::Find(const std::string& key) {
  if (const auto after = routes_.upper_bound(key); after != routes_.begin()) {
    const Route& known = std::prev(after)->second;
    if (known.end.empty() || key < known.end) return known;
  }
  schedulerpb::GetRegionRequest lookup;
  lookup.set_region_key(EncodeBytes(key));
  schedulerpb::GetRegionResponse found;
  TKV_RETURN_IF_ERROR(
      WaitFor(InlineExecutor(), caller_.AskScheduler("/pdpb.PD/GetRegion", lookup, found)));
  if (!found.has_leader()) {
    Forget();
    return Unavailable("the region of ", Quote(key), " has no leader");
  }
  schedulerpb::GetStoreRequest question;
  question.set_store_id(found.leader().store_id());
  pdpb::GetStoreResponse answer;
  TKV_RETURN_IF_ERROR(
      WaitFor(InlineExecutor(), caller_.AskScheduler("/pdpb.PD/GetStore", question, answer)));
  Route route = {.start = KeyAtBound(found.region().start_key()).value(),
                 .end = KeyAtBound(found.region().end_key()).value(),
                 .context = {},
                 .address = answer.store().address()};
  route.context.set_region_id(found.region().id());
  *route.context.mutable_region_epoch() = found.region().region_epoch();
  *route.context.mutable_peer() = found.leader();
  return routes_[route.start] = route;
}

void TikvRegions::RepeatOldWrite() {
  if (old_writes_.empty()) return;
  const OldWrite& old = old_writes_[cluster_.random().Uniform(old_writes_.size())];
  const absl::StatusOr<Route> route = Find(old.key);
  if (!route.ok()) return;
  *FieldOf<kvrpcpb::Context>(*old.request, "context") = route->context;
  Call(*route, old.name, *old.request, *old.response).IgnoreError();
}

absl::Status TikvRegions::SendMessage(const Route& route, const std::string& name,
                                      const Message& request, Message& response) {
  absl::Status status = Call(route, name, request, response);
  if (const auto* error = FieldOf<errorpb::Error>(response, "region_error")) {
    status.Update(RegionErrorStatus(*error));
  }
  if (!status.ok()) {
    Forget();
  } else if (IsWriteOfTransaction(name) && HasNoErrors(response)) {
    if (old_writes_.size() == kOldWritesMax) old_writes_.erase(old_writes_.begin());
    old_writes_.push_back({route.start, name, std::unique_ptr<Message>(request.New()),
                           std::unique_ptr<Message>(response.New())});
    old_writes_.back().request->CopyFrom(request);
  }
  return status;
}

absl::Status TikvRegions::Call(const Route& route, const std::string& name, const Message& request,
                               Message& response) {
  const auto send = [&](const std::string& path, const Message& sent, Message& answer) {
    return WaitFor(InlineExecutor(),
                   caller_.Send(route.address, path, sent, answer, std::chrono::seconds(3)));
  };
  const auto* const field = tikvpb::Command::descriptor()->FindFieldByName(name);
  if (field == nullptr || !cluster_.random().OneIn(4)) {
    return send(name[0] == '/' ? name : "/tikvpb.Tikv/" + name, request, response);
  }
  // A stream with one request is like a unary call.
  const auto& fields = *tikvpb::Command::GetReflection();
  tikvpb::BatchCommandsRequest batch;
  batch.add_request_ids(cluster_.random().Next());
  fields.SetString(batch.add_requests(), field, request.SerializeAsString());
  tikvpb::BatchCommandsResponse answers;
  TKV_RETURN_IF_ERROR(send("/tikvpb.Tikv/BatchCommands", batch, answers));
  if (answers.responses().empty() || !fields.HasField(answers.responses(0), field)) {
    return Unavailable("a batch has no response to ", name);
  }
  if (!std::ranges::equal(answers.request_ids(), batch.request_ids()) ||
      !response.ParseFromString(fields.GetString(answers.responses(0), field))) {
    Found("a batch with ", name, " has the wrong answer ", answers.ShortDebugString());
  }
  return absl::OkStatus();
}

void TikvRegions::Forget() {
  routes_.clear();
  Thread::Sleep(std::chrono::milliseconds(200));
}

}  // namespace tinykv::simulation
