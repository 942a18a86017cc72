#include "graders/fuzz/client_handlers.h"

namespace tinykv::fuzz {
namespace {

// The limits are so low that small inputs exceed them.
constexpr RawLimits kRawLimits = {
    .key_bytes_max = 64, .value_bytes_max = 300, .scan_bytes_max = 99};
constexpr txn::TxnLimits kTxnLimits = {.key_bytes_max = 64, .value_bytes_max = 300};

asio::awaitable<absl::StatusOr<uint64_t>> AnswerWith(uint64_t number) { co_return number; }

}  // namespace

ClientHandlers::ClientHandlers(Storage& storage, const Clock& clock, Executor& executor,
                               uint64_t safe_point)
    : raw_(storage, kRawLimits),
      expiring_(storage, clock, executor),
      commands_(expiring_, kRawLimits, executor),
      txn_(storage, executor, kTxnLimits,
           {.new_timestamp = [this] { return AnswerWith(++timestamp_); },
            .safe_point = [safe_point] { return AnswerWith(safe_point); }}),
      tikv_(txn_, [this](const auto& request) { return txn_.KvResolveLock(request); }),
      coprocessor_(txn_, executor) {}

void ClientHandlers::Start(const ClientRequest& request, Calls& calls) {
  StartRaw(request, calls);
  StartTxn(request, calls);
  StartTikvTxn(request, calls);
}

void ClientHandlers::StartRaw(const ClientRequest& request, Calls& calls) {
  if (request.has_raw_get()) calls.Start(raw_.RawGet(request.raw_get()));
  if (request.has_raw_put()) calls.Start(raw_.RawPut(request.raw_put()));
  if (request.has_raw_delete()) calls.Start(raw_.RawDelete(request.raw_delete()));
  if (request.has_raw_scan()) calls.Start(raw_.RawScan(request.raw_scan()));
  if (request.has_raw_put_with_ttl()) calls.Start(commands_.Put(request.raw_put_with_ttl()));
  if (request.has_raw_get_key_ttl()) calls.Start(commands_.GetKeyTtl(request.raw_get_key_ttl()));
  if (request.has_raw_compare_and_swap()) {
    calls.Start(commands_.CompareAndSwap(request.raw_compare_and_swap()));
  }
  if (request.has_raw_get_unexpired()) {
    calls.Start(commands_.handlers().RawGet(request.raw_get_unexpired()));
  }
  if (request.has_raw_batch_get()) calls.Start(commands_.BatchGet(request.raw_batch_get()));
  if (request.has_raw_batch_put()) calls.Start(commands_.BatchPut(request.raw_batch_put()));
  if (request.has_raw_batch_delete()) {
    calls.Start(commands_.BatchDelete(request.raw_batch_delete()));
  }
  if (request.has_raw_range_scan()) calls.Start(commands_.Scan(request.raw_range_scan()));
  if (request.has_raw_batch_scan()) calls.Start(commands_.BatchScan(request.raw_batch_scan()));
  if (request.has_raw_delete_range()) {
    calls.Start(commands_.DeleteRange(request.raw_delete_range()));
  }
  if (request.has_raw_checksum()) calls.Start(commands_.Checksum(request.raw_checksum()));
}

void ClientHandlers::StartTxn(const ClientRequest& request, Calls& calls) {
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
  if (request.has_changes()) calls.Start(txn_.KvChanges(request.changes()));
  if (request.has_query()) calls.Start(coprocessor_.Handle(RequestOf(request.query())));
}

void ClientHandlers::StartTikvTxn(const ClientRequest& request, Calls& calls) {
  if (request.has_tikv_get()) calls.Start(tikv_.Get(RequestOf(request.tikv_get())));
  if (request.has_tikv_scan()) calls.Start(tikv_.Scan(request.tikv_scan()));
  if (request.has_tikv_prewrite()) calls.Start(tikv_.Prewrite(request.tikv_prewrite()));
  if (request.has_tikv_check_status()) {
    calls.Start(tikv_.CheckTxnStatus(request.tikv_check_status()));
  }
  if (request.has_tikv_cleanup()) calls.Start(tikv_.Cleanup(request.tikv_cleanup()));
  if (request.has_tikv_resolve_lock()) calls.Start(tikv_.ResolveLock(request.tikv_resolve_lock()));
  if (request.has_tikv_resolve_lock_for_reader()) {
    calls.Start(tikv_.ResolveLockForReader(request.tikv_resolve_lock_for_reader()));
  }
  if (request.has_tikv_scan_lock()) calls.Start(tikv_.ScanLock(request.tikv_scan_lock()));
}

const coprocessor::Request& ClientHandlers::RequestOf(const Query& query) {
  coprocessor::Request& request = queries_.emplace_back(query.request());
  if (query.has_plan()) request.set_data(query.plan().SerializeAsString());
  if (query.has_analysis()) request.set_data(query.analysis().SerializeAsString());
  return request;
}

const kvrpcpb::GetRequest& ClientHandlers::RequestOf(const TikvGet& get) {
  kvrpcpb::GetRequest& request = gets_.emplace_back(get.request());
  request.mutable_context()->MergeFromString(get.additions().SerializeAsString());
  return request;
}

}  // namespace tinykv::fuzz
