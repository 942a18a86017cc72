// This fuzzer plays gRPC for one stream of BatchCommands. The input decides what the client sends,
// and in which order reads, writes and handlers end. No request may get two responses. If the
// stream ends without an error, each request must have got one.
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <grpcpp/server_context.h>

#include "common/base/check.h"
#include "common/security/guard.h"
#include "common/transport/wire_bytes.h"
#include "database/tikv/batch_commands.h"
#include "graders/sim/sim_clock.h"
#include "proto/fuzz_inputs.pb.h"
#include "tests/fuzz/fuzzer.h"

namespace tinykv::fuzz {
namespace {

using Bytes = grpc::ByteBuffer;

// FakeStream is gRPC's side of a stream. It checks that the reactor follows the rules of gRPC.
class FakeStream final : public grpc::ServerCallbackReaderWriter<Bytes, Bytes> {
 public:
  explicit FakeStream(Rpc::StreamReactor* reactor) : reactor_(reactor) { BindReactor(reactor); }

  // Completes the read with `bytes`, or tells the reactor that the client sends no more. Does
  // nothing if no read is in progress.
  void EndRead(const std::optional<std::string>& bytes) {
    if (reading_ == nullptr) return;
    Bytes& request = *std::exchange(reading_, nullptr);
    tikvpb::BatchCommandsRequest batch;
    if (bytes && batch.ParseFromString(*bytes)) {
      unanswered_.insert(batch.request_ids().begin(), batch.request_ids().end());
    }
    if (bytes) request = ToByteBuffer(*bytes);
    reactor_->OnReadDone(bytes.has_value());
  }

  // Completes the write. Returns false if no write is in progress.
  bool EndWrite(bool succeeds) {
    if (!std::exchange(is_writing_, false)) return false;
    reactor_->OnWriteDone(succeeds);
    return true;
  }

  // Deletes the reactor, and returns the status of the stream.
  absl::Status Close() {
    TKV_CHECK(status_ && "a stream ends when nothing is left to do");
    TKV_CHECK((!status_->ok() || unanswered_.empty()) && "every request gets an answer");
    reactor_->OnDone();
    return FromGrpc(*status_);
  }

 private:
  void Read(Bytes* request) override {
    TKV_CHECK(reading_ == nullptr && !status_);
    reading_ = request;
  }

  void Write(const Bytes* response, grpc::WriteOptions) override {
    TKV_CHECK(!is_writing_ && !status_);
    is_writing_ = true;
    tikvpb::BatchCommandsResponse batch;
    TKV_CHECK(batch.ParseFromString(ToString(*response)));
    TKV_CHECK(batch.responses_size() == batch.request_ids_size());
    for (const uint64_t id : batch.request_ids()) {
      TKV_CHECK(!unanswered_.extract(id).empty() && "only requests get answers, and only one each");
    }
  }

  void Finish(grpc::Status status) override {
    TKV_CHECK(!is_writing_ && !status_);
    status_ = std::move(status);
  }

  void WriteAndFinish(const Bytes* response, grpc::WriteOptions options,
                      grpc::Status status) override {
    Write(response, options);
    status_ = std::move(status);
  }
  void SendInitialMetadata() override {}
  grpc::internal::ServerReactor* reactor() override { return reactor_; }
  void CallOnDone() override {}
  // Newer versions of gRPC require this method. In version 1.51, it overrides nothing.
  [[maybe_unused]] grpc_call* call() { return nullptr; }

  Rpc::StreamReactor* const reactor_;
  Bytes* reading_ = nullptr;
  bool is_writing_ = false;
  std::optional<grpc::Status> status_;
  std::multiset<uint64_t> unanswered_;
};

// Answers with the request. A malformed request is an error of gRPC.
void Echo(UnaryCall& call) {
  kvrpcpb::RawGetRequest request;
  const absl::Status parsed = call.Parse(request);
  if (parsed.ok()) call.SetResponse(request);
  call.Finish(parsed);
}

absl::Status RunBatches(const BatchesInput& input) {
  constexpr uint64_t kBudgetBytes = 64 << 10;  // enough for about 15 calls
  const sim::SimClock clock;
  const Guard guard;
  CallRules rules = {.guard = guard,
                     .requests = {kBudgetBytes, Duration::zero(), clock},
                     .responses = {kBudgetBytes, Duration::zero(), clock},
                     .data_directory = "",
                     .request_bytes_max = kBudgetBytes};  // Every server has such a limit.
  // A get ends at once, and a put ends when the input says so.
  std::vector<UnaryCall*> puts;
  const Rpc::Stream serve =
      ServeBatches({{tikvpb::Command::kRawGet, Echo},
                    {tikvpb::Command::kRawPut, [&](UnaryCall& call) { puts.push_back(&call); }}});
  const auto end_put = [&](size_t number) {
    std::swap(puts[number % puts.size()], puts.back());
    UnaryCall& put = *puts.back();
    puts.pop_back();
    Echo(put);
  };

  grpc::CallbackServerContext context;
  FakeStream stream(serve(context, rules));
  for (const BatchesInput::Step& step : input.steps()) {
    if (step.has_batch()) stream.EndRead(step.batch().SerializeAsString());
    if (step.has_garbage()) stream.EndRead(step.garbage());
    if (step.has_client_is_done()) stream.EndRead(std::nullopt);
    if (step.has_write_succeeds()) stream.EndWrite(step.write_succeeds());
    if (step.has_ending_put() && !puts.empty()) end_put(step.ending_put());
  }
  while (!puts.empty()) end_put(0);
  while (stream.EndWrite(true)) continue;
  stream.EndRead(std::nullopt);
  absl::Status status = stream.Close();
  TKV_CHECK(rules.responses.reserved_bytes() == 0);
  return status;
}

}  // namespace

Fuzzer BatchesFuzzer() { return MakeFuzzer(RunBatches); }

}  // namespace tinykv::fuzz
