#include "database/raw/raw_port.h"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include "common/base/address.h"
#include "database/tikv/raw_port_mark.h"
#include "stage3-multiraft/scheduler/service/pd_calls.h"
#include "stage3-multiraft/server/bidi_stream.h"

namespace tinykv::control {
namespace {

using ProtoField = google::protobuf::FieldDescriptor;
using ProtoMessage = google::protobuf::Message;

std::vector<const ProtoField*> PresentFields(const ProtoMessage& message) {
  std::vector<const ProtoField*> fields;
  message.GetReflection()->ListFields(message, &fields);
  return fields;
}

void ChangeStrings(ProtoMessage& message, const ProtoField* field,
                   const std::function<std::string(const std::string&)>& change) {
  const auto& access = *message.GetReflection();
  if (!field->is_repeated()) {
    return access.SetString(&message, field, change(access.GetString(message, field)));
  }
  for (int i = 0; i < access.FieldSize(message, field); ++i) {
    access.SetRepeatedString(&message, field, i,
                             change(access.GetRepeatedString(message, field, i)));
  }
}

// An empty key stands for the beginning or the end of all keys.
std::string BoundOfRawKey(const std::string& key) { return key.empty() ? key : EncodeBytes(key); }

void EncodeRequestKeys(ProtoMessage& request) {
  for (const ProtoField* field : PresentFields(request)) {
    const std::string name(field->name());
    if (field->type() == ProtoField::TYPE_BYTES &&
        (name.ends_with("_key") || name.ends_with("keys"))) {
      ChangeStrings(request, field, BoundOfRawKey);
    }
  }
}

std::string RawPortUrl(uint64_t offset, const std::string& url) {
  const absl::StatusOr<Address> address = ParseAddress(AddressInUrl(url));
  return address.ok() ? Concat(url.substr(0, url.rfind(':') + 1), address->port + offset) : url;
}

void ConvertResponse(uint64_t offset, ProtoMessage& message) {
  if (auto* const region = dynamic_cast<metapb::Region*>(&message))
    return ConvertForRawPort(*region);
  const auto& access = *message.GetReflection();
  for (const ProtoField* field : PresentFields(message)) {
    if (field->name() == "client_urls") {
      ChangeStrings(message, field, std::bind_front(RawPortUrl, offset));
    }
    if (field->message_type() == nullptr) continue;
    if (!field->is_repeated()) {
      ConvertResponse(offset, *access.MutableMessage(&message, field));
      continue;
    }
    for (int i = 0; i < access.FieldSize(message, field); ++i) {
      ConvertResponse(offset, *access.MutableRepeatedMessage(&message, field, i));
    }
  }
}

scheduler::Answer<std::optional<pdpb::QueryRegionResponse>> QueryRawRegions(
    scheduler::Scheduler& scheduler, const pdpb::QueryRegionRequest& plain) {
  pdpb::QueryRegionRequest request = plain;
  EncodeRequestKeys(request);
  TKV_CO_ASSIGN_OR_RETURN(auto response,
                          co_await scheduler.Serve(scheduler::QueryPdRegions, request));
  for (auto& found : *response.mutable_regions_by_id()) {
    ConvertForRawPort(*found.second.mutable_region());
  }
  co_return response;
}

}  // namespace

void AddRawPort(const SchedulerHooks::Parts& parts, uint64_t offset) {
  const auto translation = std::make_shared<UnaryCall::Translation>();
  translation->request = EncodeRequestKeys;
  translation->response = std::bind_front(ConvertResponse, offset);
  parts.server.AddPort(
      offset, [translation, &runner = parts.runner, &scheduler = parts.scheduler](Rpc& rpc) {
        if (rpc.path == "/pdpb.PD/QueryRegion") {
          rpc = BidiRpc<pdpb::QueryRegionRequest, pdpb::QueryRegionResponse>(
              rpc.path, rpc.role, rpc.kind, runner, runner.actor(),
              std::bind_front(QueryRawRegions, std::ref(scheduler)));
        }
        if (auto* const unary = std::get_if<Rpc::Unary>(&rpc.serve)) {
          *unary = [translation, serve = *unary](UnaryCall& call) {
            call.Translate(*translation);
            serve(call);
          };
        }
        return rpc.path.starts_with("/pdpb.PD/") || rpc.path.starts_with("/etcdserverpb.") ||
               rpc.path.starts_with("/meta_storagepb.");
      });
}

}  // namespace tinykv::control
