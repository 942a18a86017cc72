#include "graders/fuzz/client_handlers.h"

namespace tinykv::fuzz {
namespace {

// The limits are so low that small inputs exceed them.
constexpr RawLimits kRawLimits = {
    .key_bytes_max = 64, .value_bytes_max = 300, .scan_bytes_max = 99};
constexpr txn::TxnLimits kTxnLimits = {.key_bytes_max = 64, .value_bytes_max = 300};

asio::awaitable<absl::StatusOr<uint64_t>> AnswerWith(uint64_t number) { co_return number; }

}  // namespace

ClientHandlers::ClientHandlers(Storage& storage, Executor& executor, uint64_t safe_point)
    : raw_(storage, kRawLimits),
      txn_(storage, executor, kTxnLimits,
           {.new_timestamp = [this] { return AnswerWith(++timestamp_); },
            .safe_point = [safe_point] { return AnswerWith(safe_point); }}),
      coprocessor_(txn_, executor) {}

void ClientHandlers::Start(const ClientRequest& request, Calls& calls) {
  if (request.has_raw_get()) calls.Start(raw_.RawGet(request.raw_get()));
  if (request.has_raw_put()) calls.Start(raw_.RawPut(request.raw_put()));
  if (request.has_raw_delete()) calls.Start(raw_.RawDelete(request.raw_delete()));
  if (request.has_raw_scan()) calls.Start(raw_.RawScan(request.raw_scan()));
  if (request.has_get()) calls.Start(txn_.KvGet(request.get()));
  if (request.has_batch_get()) calls.Start(txn_.KvBatchGet(request.batch_get()));
  if (request.has_scan()) calls.Start(txn_.KvScan(request.scan()));
  if (request.has_prewrite()) calls.Start(txn_.KvPrewrite(request.prewrite()));
  if (request.has_commit()) calls.Start(txn_.KvCommit(request.commit()));
  if (request.has_rollback()) calls.Start(txn_.KvBatchRollback(request.rollback()));
  if (request.has_heart_beat()) calls.Start(txn_.KvTxnHeartBeat(request.heart_beat()));
  if (request.has_check_status()) calls.Start(txn_.KvCheckTxnStatus(request.check_status()));
  if (request.has_resolve_lock()) calls.Start(txn_.KvResolveLock(request.resolve_lock()));
  if (request.has_scan_lock()) calls.Start(txn_.KvScanLock(request.scan_lock()));
  if (request.has_gc()) calls.Start(txn_.KvGC(request.gc()));
  if (request.has_query()) calls.Start(coprocessor_.Handle(RequestOf(request.query())));
}

const coprocessor::Request& ClientHandlers::RequestOf(const Query& query) {
  coprocessor::Request& request = queries_.emplace_back(query.request());
  if (query.has_plan()) request.set_data(query.plan().SerializeAsString());
  if (query.has_analysis()) request.set_data(query.analysis().SerializeAsString());
  return request;
}

}  // namespace tinykv::fuzz
