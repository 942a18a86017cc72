#include "database/tikv/tikv_service.h"

#include <memory>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include "common/base/check.h"
#include "common/base/status.h"
#include "common/storage/region_error.h"
#include "database/tikv/batch_commands.h"
#include "database/tikv/raw_port_mark.h"
#include "proto/tikvpb.pb.h"

namespace tinykv {
namespace {

namespace protobuf = google::protobuf;

// This is raft_entry_too_large in TiKV's errorpb.Error. No retry can help after it.
constexpr int kFinalErrorField = 9;

// Later versions of the API put a keyspace before each key, and encode the bounds of regions.
constexpr uint64_t kApiV1WithTtl = 1;

const protobuf::ServiceDescriptor& TikvDescriptor() {
  return *tikvpb::Command::descriptor()->file()->service(0);
}

std::string TikvPathOf(const std::string& name) { return Concat("/tikvpb.Tikv/", name); }

// Stores `text` in the field that this type of response has for errors.
void SetRefusal(protobuf::Message& response, const std::string& text) {
  const protobuf::Descriptor& type = *response.GetDescriptor();
  const protobuf::Reflection& fields = *response.GetReflection();
  const protobuf::FieldDescriptor* error = type.FindFieldByName("error");
  if (error == nullptr) error = type.FindFieldByName("errors");
  if (error == nullptr) {
    return fields.MutableMessage(&response, type.FindFieldByName("region_error"))
        ->CopyFrom(*RegionErrorOf(FinalRegionError(text)));
  }
  if (error->message_type() == nullptr) return fields.SetString(&response, error, text);
  protobuf::Message* const key_error = error->is_repeated()
                                           ? fields.AddMessage(&response, error)
                                           : fields.MutableMessage(&response, error);
  key_error->GetReflection()->SetString(key_error, error->message_type()->FindFieldByName("abort"),
                                        text);
}

// Answers a call of the rpc `name` with the error `text`.
void AnswerRefusal(const std::string& name, const std::string& text, UnaryCall& call) {
  const protobuf::Descriptor* const type = TikvDescriptor().FindMethodByName(name)->output_type();
  const std::unique_ptr<protobuf::Message> response(
      protobuf::MessageFactory::generated_factory()->GetPrototype(type)->New());
  SetRefusal(*response, text);
  call.SetResponse(*response);
  call.Finish(absl::OkStatus());
}

// Adds TiKV's own fields for an overload and a full disk. Clients pause for about a second after
// them, which would be too long for the other causes of "server is busy", such as a handover.
void AddTikvErrors(errorpb::Error& error) {
  constexpr int kServerIsBusyField = 6;
  constexpr int kDiskFullField = 15;
  const errorpb::ServerIsBusy& busy = error.server_is_busy();
  if (busy.backoff_ms() == 0 && !busy.is_disk_full()) return;
  protobuf::UnknownFieldSet& fields =
      *errorpb::Error::GetReflection()->MutableUnknownFields(&error);
  const auto add = [&](int field, int field_of_reason) {
    protobuf::UnknownFieldSet content;
    content.AddLengthDelimited(field_of_reason, error.message());
    std::string bytes;
    TKV_CHECK(content.SerializeToString(&bytes));
    fields.AddLengthDelimited(field, bytes);
  };
  // The Java client knows only the first field, and client-go prefers the second.
  add(kServerIsBusyField, 1);
  if (busy.is_disk_full()) add(kDiskFullField, 2);
}

// The clients that are built on the Rust crate give up after these errors, but repeat a request
// after an unknown one.
void AddTikvErrorsIfObeyed(const UnaryCall& call, errorpb::Error& error) {
  const std::string_view agent = call.user_agent();
  if (agent.contains("grpc-go/") || agent.contains("grpc-java")) AddTikvErrors(error);
}

}  // namespace

void TikvService::Add(const std::string& name, Role role, CallKind kind, Rpc::Unary serve) {
  TKV_CHECK(TikvDescriptor().FindMethodByName(name) != nullptr);
  TKV_CHECK(!calls_.contains(name));
  calls_[name] = {role, kind, std::move(serve)};
}

void TikvService::AddUnlisted(const std::string& name, int batch_field, CallKind kind,
                              const Rpc::Unary& serve) {
  TKV_CHECK(TikvDescriptor().FindMethodByName(name) == nullptr);
  TKV_CHECK(!calls_.contains(name));
  TKV_CHECK(!unlisted_.contains(batch_field));
  if (!name.empty()) calls_[name] = {Role::kRead, kind, serve};
  // In a batch, such a call does not get its request.
  TKV_CHECK(batch_field == 0 || kind == CallKind::kUrgent);
  if (batch_field != 0) unlisted_[batch_field] = serve;
}

void TikvService::Refuse(const std::string& name, const std::string& reason) {
  Add(name, Role::kRead, CallKind::kUrgent,
      [name, reason](UnaryCall& call) { AnswerRefusal(name, reason, call); });
}

void TikvService::Install(const std::string& reason) && {
  for (int i = 0; i < TikvDescriptor().method_count(); ++i) {
    const protobuf::MethodDescriptor& method = *TikvDescriptor().method(i);
    const std::string name(method.name());
    if (!method.client_streaming() && !calls_.contains(name)) Refuse(name, reason);
  }
  static const UnaryCall::Translation kInBatch = {
      .region_error = [](const UnaryCall&, errorpb::Error& error) { AddTikvErrors(error); }};
  static const UnaryCall::Translation kAlone = {.region_error = AddTikvErrorsIfObeyed};
  BatchedRpcs batched = std::move(unlisted_);
  for (const auto& [name, added] : calls_) {
    server_.AddRpc(
        {TikvPathOf(name), added.role, added.kind, [serve = added.serve](UnaryCall& call) {
           call.Translate(kAlone);
           serve(call);
         }});
    const auto* const field = tikvpb::Command::descriptor()->FindFieldByName(name);
    if (field == nullptr) continue;
    // A gRPC error would end the stream, and with it the calls that the client may make.
    batched[field->number()] = [name, added](UnaryCall& call) {
      call.Translate(kInBatch);
      const absl::Status admitted = call.Admit(added.role, added.kind);
      admitted.ok() ? added.serve(call)
                    : AnswerRefusal(name, std::string(MessageOf(admitted)), call);
    };
  }
  server_.AddRpc({.path = TikvPathOf("BatchCommands"),
                  .role = Role::kRead,
                  .kind = CallKind::kBatch,
                  .serve = ServeBatches(std::move(batched)),
                  .carries_batches = true});
}

absl::Status TikvService::CheckMainPort(const kvrpcpb::Context& context) {
  if (!IsFromRawPort(context)) return absl::OkStatus();
  return FailedPrecondition(
      "the scheduler's raw port is only for raw clients of stage4-server; use its main port");
}

absl::Status TikvService::CheckApiVersion(const kvrpcpb::Context& context) {
  const protobuf::UnknownFieldSet& fields = context.GetReflection()->GetUnknownFields(context);
  for (int i = 0; i < fields.field_count(); ++i) {
    const protobuf::UnknownField& field = fields.field(i);
    if (field.number() == tikvpb::ContextAdditions::kApiVersionFieldNumber &&
        field.type() == protobuf::UnknownField::TYPE_VARINT && field.varint() > kApiV1WithTtl) {
      return InvalidArgument("TinyKV has no keyspaces; set the client to API version 1");
    }
  }
  return absl::OkStatus();
}

absl::Status FinalRegionError(const std::string& text) {
  errorpb::Error error;
  error.set_message(text);
  errorpb::Error::GetReflection()->MutableUnknownFields(&error)->AddLengthDelimited(
      kFinalErrorField, "");
  return RegionErrorStatus(error);
}

bool IsFinal(const errorpb::Error& error) {
  const protobuf::UnknownFieldSet& fields = error.GetReflection()->GetUnknownFields(error);
  return !fields.empty() && fields.field(0).number() == kFinalErrorField;
}

}  // namespace tinykv
