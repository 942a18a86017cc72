#include "common/server/batch_calls.h"

#include <string>
#include <utility>

#include "common/server/batch_stream.h"
#include "common/server/call_batch.h"

namespace tinykv {
namespace {

struct CallBatches {
  using Responses = kvextpb::CallBatch;
  static constexpr bool kHasShortCalls = true;

  static absl::Status Read(grpc::ByteBuffer& bytes, const auto& add) {
    if (bytes.Length() > kCallBatchRequestBytesMax) {
      return InvalidArgument("a batch may have ", kCallBatchRequestBytesMax, " bytes");
    }
    kvextpb::CallBatch batch;
    TKV_RETURN_IF_ERROR(ParseMessage(bytes, batch));
    if (batch.ids_size() > kCallBatchCallsMax) {
      return InvalidArgument("a batch may have ", kCallBatchCallsMax, " calls");
    }
    TKV_ASSIGN_OR_RETURN(const std::vector<BatchPart> parts, PartsOf(batch));
    for (const BatchPart& part : parts) add(part.id, part.code, part.body);
    return absl::OkStatus();
  }

  static bool CanAnswer(const grpc::Status&) { return true; }

  static void Add(const BatchAnswer& answer, Responses& batch) {
    grpc::Slice whole;  // SerializeMessage() writes one piece.
    if (!answer.status.ok()) {
      AddPart({answer.id, answer.status.error_code(), answer.status.error_message()}, batch);
    } else if (answer.method == Responses::Ping) {
      constexpr char kLastMethod = Responses::Method_MAX;
      AddPart({answer.id, grpc::OK, std::string_view(&kLastMethod, 1)}, batch);
    } else if (answer.response.TrySingleSlice(&whole).ok()) {
      const std::string_view body(reinterpret_cast<const char*>(whole.begin()), whole.size());
      AddPart({answer.id, grpc::OK, body}, batch);
    } else {
      AddPart({answer.id, grpc::UNIMPLEMENTED, "a batch cannot have this method"}, batch);
    }
  }
};

}  // namespace

void AddBatchCalls(uint64_t message_bytes_max, std::vector<Rpc>& rpcs) {
  if (message_bytes_max < kCallBatchRequestBytesMax) return;
  const std::string service = "/tinykvpb.TinyKv/";
  BatchedRpcs batched;
  for (const Rpc& rpc : rpcs) {
    kvextpb::CallBatch::Method method = {};
    if (!rpc.path.starts_with(service) ||
        !kvextpb::CallBatch::Method_Parse(rpc.path.substr(service.size()), &method)) {
      continue;
    }
    batched[method] = [rpc](UnaryCall& call) {
      const absl::Status admitted = call.Admit(rpc.role, rpc.kind);
      admitted.ok() ? std::get<Rpc::Unary>(rpc.serve)(call) : call.Finish(admitted);
    };
  }
  rpcs.push_back({service + "BatchCalls", Role::kRead, CallKind::kBatch,
                  ServeBatchStreams<CallBatches>(std::move(batched))});
}

}  // namespace tinykv
