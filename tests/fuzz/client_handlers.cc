#include "tests/fuzz/client_handlers.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <variant>

#include "common/storage/timestamp.h"
#include "database/tikv/tikv_locks.h"
#include "database/tikv/tikv_reads.h"
#include "database/tikv/tikv_writes.h"

namespace tinykv::fuzz {
namespace {

constexpr RawLimits kRawLimits = {
    .key_bytes_max = ClientHandlers::kKeyBytesMax, .value_bytes_max = 300, .scan_bytes_max = 99};
constexpr txn::TxnLimits kTxnLimits = {.key_bytes_max = ClientHandlers::kKeyBytesMax,
                                       .value_bytes_max = 300};

asio::awaitable<absl::StatusOr<uint64_t>> AnswerWith(uint64_t number) { co_return number; }

}  // namespace

ClientHandlers::ClientHandlers(Storage& storage, const Clock& clock, Executor& executor,
                               uint64_t safe_point, RawKeys raw_keys)
    : clock_(clock),
      executor_(executor),
      safe_point_(safe_point),
      raw_(storage, kRawLimits),
      raw_keys_(storage),
      expiring_(raw_keys == RawKeys::kApart ? raw_keys_ : storage, clock, executor),
      commands_(expiring_, kRawLimits, executor),
      txn_(storage, executor, kTxnLimits,
           {.new_timestamp = [this] { return Timestamp(); },
            .safe_point = [this] { return AnswerWith(safe_point_); },
            .clock = &clock},
           raw_keys == RawKeys::kApart
               ? txn::PessimisticLocks::With(
                     {.clock = clock, .ask_primary = check_, .waiters_max = 4})
               : txn::TxnHandlers::MakeLocks()),
      verified_(storage, txn_, *this),
      coprocessor_(txn_, executor) {}

template <typename Request>
Request& ClientHandlers::Received(const google::protobuf::Message& sent,
                                  const lockpb::ContextAdditions& additions) {
  Request& request = *Request::default_instance().New(&received_);
  request.ParseFromString(sent.SerializeAsString());
  request.mutable_context()->MergeFromString(additions.SerializeAsString());
  return request;
}

void ClientHandlers::Start(const ClientRequest& request, Calls& calls) {
  safe_point_ = std::max(safe_point_, request.safe_point());
  if (request.is_reader()) return StartForReader(request, calls);
  StartRaw(request, calls);
  StartTxn(request, calls);
  StartTikvTxn(request, calls);
}

uint64_t ClientHandlers::now() const {
  const auto passed = std::chrono::duration_cast<std::chrono::milliseconds>(clock_.Now() - began_);
  return std::max(timestamp_, static_cast<uint64_t>(passed.count()) << kLogicalBits);
}

asio::awaitable<absl::StatusOr<uint64_t>> ClientHandlers::Timestamp() {
  timestamp_ = now() + 1;
  co_return timestamp_;
}

asio::awaitable<absl::StatusOr<TxnResponse>> ClientHandlers::Send(KeySpan /*keys*/,
                                                                  TxnRequest request) {
  if (const auto* check = std::get_if<kvrpcpb::CheckTxnStatusRequest>(&request)) {
    co_return co_await txn_.KvCheckTxnStatus(*check);
  }
  if (const auto* resolve = std::get_if<kvrpcpb::ResolveLockRequest>(&request)) {
    co_return co_await txn_.CheckAndResolveLock(*resolve);
  }
  if (const auto* collect = std::get_if<kvrpcpb::GCRequest>(&request)) {
    co_return co_await verified_.CollectGarbage(*collect);
  }
  co_return co_await txn_.KvScanLock(std::get<kvrpcpb::ScanLockRequest>(request));
}

void ClientHandlers::StartForReader(const ClientRequest& request, Calls& calls) {
  if (request.has_check_status()) {
    calls.Start(verified_.CheckStatusForReader(request.check_status()));
  }
  if (request.has_resolve_lock()) calls.Start(verified_.ResolveForReader(request.resolve_lock()));
  if (request.has_tikv_check_status()) {
    calls.Start(txn::TikvCheckStatusForReader(check_for_reader_, request.tikv_check_status()));
  }
  if (request.has_tikv_cleanup()) {
    calls.Start(txn::TikvCleanup(check_for_reader_, request.tikv_cleanup()));
  }
  if (request.has_tikv_resolve_lock()) {
    calls.Start(txn::TikvResolveLockForReader(resolve_for_reader_, request.tikv_resolve_lock()));
  }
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
  if (request.has_resolve_lock()) calls.Start(txn_.CheckAndResolveLock(request.resolve_lock()));
  if (request.has_scan_lock()) calls.Start(txn_.KvScanLock(request.scan_lock()));
  if (request.has_gc()) calls.Start(verified_.CollectGarbage(request.gc()));
  if (request.has_changes()) calls.Start(txn_.KvChanges(request.changes()));
  if (request.has_query()) calls.Start(coprocessor_.Handle(RequestOf(request.query())));
}

void ClientHandlers::StartTikvTxn(const ClientRequest& request, Calls& calls) {
  if (request.has_tikv_cleanup()) calls.Start(txn::TikvCleanup(check_, request.tikv_cleanup()));
  if (request.has_tikv_resolve_lock_for_reader()) {
    calls.Start(
        txn::TikvResolveLockForReader(resolve_for_reader_, request.tikv_resolve_lock_for_reader()));
  }
  const auto start = [&]<typename Request>(auto handle, const Request& sent) {
    calls.Start(handle(txn_, Received<Request>(sent, request.additions())));
  };
  if (const TikvGet& get = request.tikv_get(); request.has_tikv_get()) {
    calls.Start(txn::TikvGet(txn_, Received<lockpb::GetRequest>(get.request(), get.additions())));
  }
  if (request.has_tikv_batch_get()) start(txn::TikvBatchGet, request.tikv_batch_get());
  if (request.has_tikv_scan()) start(txn::TikvScan, request.tikv_scan());
  if (request.has_tikv_scan_lock()) start(txn::TikvScanLock, request.tikv_scan_lock());
  if (request.has_tikv_prewrite()) start(txn::TikvPrewrite, request.tikv_prewrite());
  if (request.has_tikv_check_status()) {
    calls.Start(txn::TikvCheckStatusPatiently(txn_, executor_, request.tikv_check_status()));
  }
  if (request.has_tikv_resolve_lock()) {
    calls.Start(txn::TikvResolveLock(txn_, check_, request.tikv_resolve_lock()));
  }
  if (txn_.locks() == nullptr) return;
  txn::PessimisticLocks& locks = txn::PessimisticLocks::Of(txn_);
  if (request.has_lock()) calls.Start(locks.KvLock(request.lock()));
  if (request.has_tikv_lock()) calls.Start(locks.LockKeys(request.tikv_lock()));
  if (request.has_tikv_unlock()) calls.Start(locks.UnlockKeys(request.tikv_unlock()));
}

const coprocessor::Request& ClientHandlers::RequestOf(const Query& query) {
  auto& request = Received<coprocessor::Request>(query.request());
  if (query.has_plan()) request.set_data(query.plan().SerializeAsString());
  if (query.has_analysis()) request.set_data(query.analysis().SerializeAsString());
  return request;
}

}  // namespace tinykv::fuzz
