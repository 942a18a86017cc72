#include "database/tikv/batch_commands.h"

#include <string>
#include <utility>

#include "proto/tikvpb.pb.h"

namespace tinykv {
namespace {

namespace protobuf = google::protobuf;

const protobuf::FieldDescriptor* CommandField(int number) {
  return tikvpb::Command::descriptor()->FindFieldByNumber(number);
}

// client-go asks for the feedback with a call, but takes it from the batch around the response.
void AttachFeedback(const std::string& response, tikvpb::BatchCommandsResponse& batch) {
  constexpr int kFeedbackOfBatch = 4;
  protobuf::UnknownFieldSet fields;
  if (!fields.ParseFromString(response) || fields.empty()) return;
  tikvpb::BatchCommandsResponse::GetReflection()->MutableUnknownFields(&batch)->AddLengthDelimited(
      kFeedbackOfBatch, fields.field(0).length_delimited());
}

struct TikvBatches {
  using Responses = tikvpb::BatchCommandsResponse;

  static absl::Status Read(grpc::ByteBuffer& bytes, const auto& add) {
    tikvpb::BatchCommandsRequest batch;
    TKV_RETURN_IF_ERROR(ParseMessage(bytes, batch));
    const int count = batch.requests_size();
    if (count != batch.request_ids_size() || std::cmp_greater(count, kBatchedCallsMax)) {
      return InvalidArgument("a batch has ", count, " requests and ", batch.request_ids_size(),
                             " ids; it needs one id for each of at most ", kBatchedCallsMax,
                             " requests");
    }
    for (int i = 0; i < count; ++i) {
      const tikvpb::Command& command = batch.requests(i);
      const protobuf::Reflection& fields = *tikvpb::Command::GetReflection();
      if (const int field = command.call_case(); field != 0) {
        std::string empty;
        add(batch.request_ids(i), field,
            fields.GetStringReference(command, CommandField(field), &empty));
      } else {  // No unlisted call of a batch reads its request.
        const protobuf::UnknownFieldSet& unlisted = fields.GetUnknownFields(command);
        const int number = unlisted.empty() ? 0 : unlisted.field(0).number();
        add(batch.request_ids(i), CommandField(number) == nullptr ? number : 0, "");
      }
    }
    return absl::OkStatus();
  }

  static bool CanAnswer(const grpc::Status& status) {
    return status.ok() || status.error_code() == grpc::StatusCode::UNAVAILABLE;
  }

  static void Add(const BatchAnswer& answer, Responses& batch) {
    batch.add_request_ids(answer.id);
    tikvpb::Command* const response = batch.add_responses();
    if (!answer.response.Valid()) return;
    const protobuf::Reflection& fields = *tikvpb::Command::GetReflection();
    if (const auto* const field = CommandField(answer.method)) {
      return fields.SetString(response, field, ToString(answer.response));
    }
    const std::string bytes = ToString(answer.response);
    fields.MutableUnknownFields(response)->AddLengthDelimited(answer.method, bytes);
    if (answer.method == kHealthFeedbackField) AttachFeedback(bytes, batch);
  }
};

}  // namespace

Rpc::Stream ServeBatches(BatchedRpcs rpcs) {
  return ServeBatchStreams<TikvBatches>(std::move(rpcs));
}

}  // namespace tinykv
