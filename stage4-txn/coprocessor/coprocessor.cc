#include "stage4-txn/coprocessor/coprocessor.h"

#include <memory>
#include <string>
#include <utility>

#include "common/base/key_codec.h"
#include "common/base/status.h"
#include "common/env/coroutine.h"
#include "stage4-txn/coprocessor/expression.h"
#include "stage4-txn/coprocessor/job.h"

namespace tinykv::sql {
namespace {

constexpr int64_t kQuery = 103;
constexpr int64_t kAnalysis = 104;

// Other requests can run after this many steps, which take a few milliseconds.
constexpr int kStepsMax = 16;

absl::StatusOr<std::unique_ptr<Job>> MakeJob(StorageReader& reader,
                                             const coprocessor::Request& request) {
  if (request.tp() == kQuery) return MakeQuery(reader, request);
  if (request.tp() == kAnalysis) return MakeAnalysis(reader, request);
  return InvalidArgument("the coprocessor does not support requests of type ", request.tp());
}

// Returns the response to a job that has failed.
absl::StatusOr<coprocessor::Response> ResponseTo(const absl::Status& error, const Job& job) {
  coprocessor::Response response;
  if (const auto lock = job.lock()) {
    *response.mutable_locked() = *lock;
    return response;
  }
  const int code = EvaluationCodeOf(error);
  if (code == 0) return error;
  tipb::SelectResponse result;
  result.mutable_error()->set_code(code);
  result.mutable_error()->set_msg(std::string(MessageOf(error)));
  response.set_data(result.SerializeAsString());
  return response;
}

}  // namespace

asio::awaitable<absl::StatusOr<coprocessor::Response>> Coprocessor::Handle(
    const coprocessor::Request& request) {
  if (request.ranges().empty()) co_return InvalidArgument("the request has no ranges");
  txn::KeyRange keys = {.start = request.ranges(0).start(),
                        .end = request.ranges().rbegin()->end()};
  TKV_CO_ASSIGN_OR_RETURN(
      const auto reader,
      co_await txn_.ReaderAt(request.context(), std::move(keys), request.start_ts()));
  for (const coprocessor::KeyRange& range : request.ranges()) {
    TKV_CO_RETURN_IF_ERROR(reader->Covers(EncodeBytes(range.start())));
  }
  TKV_CO_ASSIGN_OR_RETURN(const std::unique_ptr<Job> job, MakeJob(*reader, request));
  for (int steps = 1;; ++steps) {
    const absl::StatusOr<bool> has_more = job->Step();
    if (!has_more.ok()) co_return ResponseTo(has_more.status(), *job);
    if (!*has_more) break;
    if (steps % kStepsMax == 0) co_await SwitchTo(executor_);
  }
  coprocessor::Response response;
  response.set_data(job->Take());
  co_return response;
}

}  // namespace tinykv::sql
