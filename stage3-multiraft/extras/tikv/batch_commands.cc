#include "stage3-multiraft/extras/tikv/batch_commands.h"

#include <string>
#include <utility>

#include "proto/tikvpb.pb.h"

namespace tinykv {
namespace {

const google::protobuf::FieldDescriptor* CommandField(int number) {
  return tikvpb::Command::descriptor()->FindFieldByNumber(number);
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
      const int field = batch.requests(i).call_case();  // 0 if it is unknown
      std::string empty;
      add(batch.request_ids(i), field,
          field == 0 ? empty
                     : tikvpb::Command::GetReflection()->GetStringReference(
                           batch.requests(i), CommandField(field), &empty));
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
    tikvpb::Command::GetReflection()->SetString(response, CommandField(answer.method),
                                                ToString(answer.response));
  }
};

}  // namespace

Rpc::Stream ServeBatches(BatchedRpcs rpcs) {
  return ServeBatchStreams<TikvBatches>(std::move(rpcs));
}

}  // namespace tinykv
