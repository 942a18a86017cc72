#include "stage4-txn/extras/tikv/tikv_txn_calls.h"

#include <algorithm>
#include <functional>
#include <limits>

#include "common/base/key_codec.h"
#include "common/base/status.h"
#include "common/storage/timestamp.h"
#include "stage3-multiraft/extras/tikv/tikv_service.h"

namespace tinykv::txn {
namespace {

constexpr uint64_t kForever = std::numeric_limits<uint64_t>::max();

// A request may name this many transactions, and a response may have this many locks.
constexpr int kResolvedTxnsMax = 4096;
constexpr int kScannedLocksMax = 10'240;

constexpr char kNoPessimistic[] =
    "TinyKV has no pessimistic transactions; begin an optimistic one, and repeat it after a "
    "conflict";

template <typename Request, typename Response>
using Method = TikvTxnCalls::Answer<Response> (TikvTxnCalls::*)(const Request&);

// Converts a message to another type that has the same field numbers.
template <typename To>
To Reparsed(const google::protobuf::Message& message) {
  To converted;
  static_cast<void>(converted.ParseFromString(message.SerializeAsString()));
  return converted;
}

// Returns whether the client has asked its reads to ignore the lock in `error`.
bool IsIgnored(const kvrpcpb::KeyError& error, const kvrpcpb::Context& context) {
  if (!error.has_locked()) return false;
  const auto additions = Reparsed<tikvpb::ContextAdditions>(context);
  return std::ranges::count(additions.resolved_locks(), error.locked().lock_version()) > 0;
}

absl::StatusOr<kvrpcpb::Op> TinyKvOpOf(const tikvpb::Mutation& mutation) {
  if (mutation.op() == tikvpb::Put || mutation.op() == tikvpb::Insert) return kvrpcpb::Put;
  if (mutation.op() == tikvpb::Del) return kvrpcpb::Del;
  if (mutation.op() == tikvpb::Lock) return kvrpcpb::Lock;
  return InvalidArgument("key ", Quote(mutation.key()), ": operation ", int{mutation.op()},
                         " is not Put, Del, Lock, Insert or CheckNotExists");
}

absl::StatusOr<kvrpcpb::PrewriteRequest> TinyKvPrewriteOf(const tikvpb::PrewriteRequest& request) {
  if (request.for_update_ts() != 0) return InvalidArgument(kNoPessimistic);
  // Such a client would report the transaction as committed, and never send a commit timestamp.
  if (request.use_async_commit() && request.min_commit_ts() == 0) {
    return InvalidArgument("TinyKV has no async commit; switch it off in the client");
  }
  kvrpcpb::PrewriteRequest prewrite;
  *prewrite.mutable_context() = request.context();
  prewrite.set_primary_lock(request.primary_lock());
  prewrite.set_start_version(request.start_version());
  prewrite.set_lock_ttl(request.lock_ttl());
  for (const tikvpb::Mutation& mutation : request.mutations()) {
    if (mutation.op() == tikvpb::CheckNotExists) continue;
    TKV_ASSIGN_OR_RETURN(const kvrpcpb::Op op, TinyKvOpOf(mutation));
    kvrpcpb::Mutation& added = *prewrite.add_mutations();
    added.set_op(op);
    added.set_key(mutation.key());
    added.set_value(mutation.value());
  }
  if (request.try_one_pc()) prewrite.set_key_count(prewrite.mutations_size());
  return prewrite;
}

// Adds the errors that a prewrite would find at the keys of CheckNotExists, which it does not lock.
absl::Status CheckUnlockedKeys(const MvccReader& reader, const tikvpb::PrewriteRequest& request,
                               const kvrpcpb::PrewriteRequest& prewrite,
                               tikvpb::PrewriteResponse& response) {
  for (const tikvpb::Mutation& mutation : request.mutations()) {
    if (mutation.op() != tikvpb::CheckNotExists) continue;
    kvrpcpb::Mutation lock;
    lock.set_op(kvrpcpb::Lock);
    lock.set_key(mutation.key());
    MvccWriter unused;
    TKV_ASSIGN_OR_RETURN(const auto error, Prewrite(reader, prewrite, lock, unused));
    if (error) *response.add_errors() = Reparsed<tikvpb::KeyError>(*error);
  }
  return absl::OkStatus();
}

// Adds an error for each key that exists but must not. If there is none, adds the first assertion
// that fails. REQUIRES: no key has a conflict, so the snapshot of the transaction is current.
absl::Status CheckExistence(const MvccReader& reader, const tikvpb::PrewriteRequest& request,
                            tikvpb::PrewriteResponse& response) {
  tikvpb::KeyError failure;
  for (const tikvpb::Mutation& mutation : request.mutations()) {
    const bool is_new = mutation.op() == tikvpb::Insert || mutation.op() == tikvpb::CheckNotExists;
    const tikvpb::Assertion assertion =
        request.assertion_level() == tikvpb::Off ? tikvpb::None : mutation.assertion();
    if (!is_new && assertion == tikvpb::None) continue;
    TKV_ASSIGN_OR_RETURN(const auto seen, reader.GetValue(mutation.key(), request.start_version()));
    const bool exists = seen.has_value();
    if (is_new && exists) response.add_errors()->mutable_already_exist()->set_key(mutation.key());
    const bool is_wrong = assertion == (exists ? tikvpb::NotExist : tikvpb::Exist);
    if (!is_wrong || failure.has_assertion_failed()) continue;
    tikvpb::AssertionFailed& failed = *failure.mutable_assertion_failed();
    failed.set_start_ts(request.start_version());
    failed.set_key(mutation.key());
    failed.set_assertion(assertion);
    // Name the last transaction that has committed the key.
    TKV_ASSIGN_OR_RETURN(const History all, reader.GetHistory(mutation.key(), 0));
    TKV_ASSIGN_OR_RETURN(const auto last, reader.GetRecord({mutation.key(), all.conflict}));
    failed.set_existing_start_ts(last ? last->start : 0);
    failed.set_existing_commit_ts(all.conflict);
  }
  if (response.errors().empty() && failure.has_assertion_failed()) *response.add_errors() = failure;
  return absl::OkStatus();
}

// Returns a question about a transaction, one of whose locks the client has met.
kvrpcpb::CheckTxnStatusRequest StatusQuestion(const kvrpcpb::Context& context,
                                              const std::string& primary, uint64_t start) {
  kvrpcpb::CheckTxnStatusRequest question;
  *question.mutable_context() = context;
  question.set_primary_key(primary);
  question.set_lock_ts(start);
  question.set_met_lock_ttl(1);  // The client does not tell the ttl, so it counts as expired.
  return question;
}

// Returns `now`, or the time at which the met lock of StatusQuestion() expires if that is later.
uint64_t AfterMetLock(uint64_t start, uint64_t now) {
  return std::max(now, start + (uint64_t{1} << kLogicalBits));
}

tikvpb::CheckTxnStatusResponse MissingTxn(const tikvpb::CheckTxnStatusRequest& request) {
  tikvpb::CheckTxnStatusResponse response;
  tikvpb::TxnNotFound& missing = *response.mutable_error()->mutable_txn_not_found();
  missing.set_start_ts(request.lock_ts());
  missing.set_primary_key(request.primary_key());
  return response;
}

// Returns whether the transaction has a lock or a record at its primary key.
TikvTxnCalls::Answer<bool> HasReachedPrimary(TxnHandlers& handlers,
                                             const tikvpb::CheckTxnStatusRequest& request) {
  const std::string& key = request.primary_key();
  KeyRange only = {.start = key, .end = key + '\0'};
  TKV_CO_ASSIGN_OR_RETURN(const auto opened,
                          co_await handlers.ReaderAt(request.context(), std::move(only), kForever));
  TKV_CO_RETURN_IF_ERROR(opened->Covers(EncodeBytes(key)));
  const MvccReader reader(*opened);
  TKV_CO_ASSIGN_OR_RETURN(const auto lock, reader.GetLock(key));
  if (lock && lock->start == request.lock_ts()) co_return true;
  TKV_CO_ASSIGN_OR_RETURN(const History history, reader.GetHistory(key, request.lock_ts()));
  co_return history.own.has_value();
}

kvrpcpb::LockInfo PrimaryLockOf(const kvrpcpb::CheckTxnStatusRequest& question, uint64_t ttl_ms) {
  kvrpcpb::LockInfo lock;
  lock.set_key(question.primary_key());
  lock.set_primary_lock(question.primary_key());
  lock.set_lock_version(question.lock_ts());
  lock.set_lock_ttl(ttl_ms);
  return lock;
}

TikvTxnCalls::Answer<tikvpb::CheckTxnStatusResponse> CheckWith(
    const tikvpb::CheckTxnStatusRequest& request, TikvTxnCalls::Checker check) {
  auto question = StatusQuestion(request.context(), request.primary_key(), request.lock_ts());
  if (request.rollback_if_not_exist()) {
    question.set_current_ts(AfterMetLock(request.lock_ts(), request.current_ts()));
  } else {
    question.set_current_ts(request.current_ts());
    // With this ttl, a transaction whose primary is not locked yet counts as running.
    question.set_met_lock_ttl(kForever);
  }
  TKV_CO_ASSIGN_OR_RETURN(const auto status, co_await check(question));
  if (status.lock_ttl() == kForever && !request.rollback_if_not_exist()) {
    co_return MissingTxn(request);
  }
  tikvpb::CheckTxnStatusResponse response;
  response.set_lock_ttl(status.lock_ttl());
  response.set_commit_version(status.commit_version());
  response.set_action(status.action());
  if (status.lock_ttl() != 0)
    *response.mutable_lock_info() = PrimaryLockOf(question, status.lock_ttl());
  co_return response;
}

TikvTxnCalls::Answer<tikvpb::CleanupResponse> CleanUpWith(const tikvpb::CleanupRequest& request,
                                                          TikvTxnCalls::Checker check) {
  auto question = StatusQuestion(request.context(), request.key(), request.start_version());
  question.set_current_ts(request.current_ts() == 0
                              ? kForever
                              : AfterMetLock(request.start_version(), request.current_ts()));
  TKV_CO_ASSIGN_OR_RETURN(const auto status, co_await check(question));
  tikvpb::CleanupResponse response;
  response.set_commit_version(status.commit_version());
  if (status.lock_ttl() != 0) {
    *response.mutable_error()->mutable_locked() = PrimaryLockOf(question, status.lock_ttl());
  }
  co_return response;
}

// Resolves all locks of each transaction in `request`.
TikvTxnCalls::Answer<kvrpcpb::ResolveLockResponse> ResolveEach(
    const tikvpb::ResolveLockRequest& request, TikvTxnCalls::Resolver resolve) {
  kvrpcpb::ResolveLockRequest one;
  *one.mutable_context() = request.context();
  one.set_start_version(request.start_version());
  one.set_commit_version(request.commit_version());
  if (request.start_version() != 0) co_return co_await resolve(one);
  if (request.txn_infos_size() > kResolvedTxnsMax) {
    co_return InvalidArgument("the request has ", request.txn_infos_size(),
                              " transactions; the limit is ", kResolvedTxnsMax);
  }
  for (const tikvpb::TxnInfo& txn : request.txn_infos()) {
    one.set_start_version(txn.txn());
    one.set_commit_version(txn.status());
    auto response = co_await resolve(one);
    if (!response.ok() || response->has_error()) co_return response;
  }
  co_return kvrpcpb::ResolveLockResponse();
}

}  // namespace

TikvTxnCalls::Answer<kvrpcpb::GetResponse> TikvTxnCalls::Get(const kvrpcpb::GetRequest& request) {
  auto response = co_await handlers_.KvGet(request);
  if (!response.ok() || !IsIgnored(response->error(), request.context())) co_return response;
  KeyRange only = {.start = request.key(), .end = request.key() + '\0'};
  TKV_CO_ASSIGN_OR_RETURN(
      const auto reader,
      co_await handlers_.ReaderAt(request.context(), std::move(only), request.version()));
  TKV_CO_ASSIGN_OR_RETURN(const auto committed,
                          MvccReader(*reader).GetValue(request.key(), request.version()));
  response->clear_error();
  committed ? response->set_value(*committed) : response->set_not_found(true);
  co_return response;
}

TikvTxnCalls::Answer<kvrpcpb::ScanResponse> TikvTxnCalls::Scan(const tikvpb::ScanRequest& request) {
  kvrpcpb::ScanRequest scan;
  *scan.mutable_context() = request.context();
  scan.set_start_key(request.reverse() ? request.end_key() : request.start_key());
  scan.set_end_key(request.reverse() ? request.start_key() : request.end_key());
  scan.set_reverse(request.reverse());
  scan.set_limit(request.limit());
  scan.set_version(request.version());
  auto response = co_await handlers_.KvScan(scan);
  if (response.ok() && request.key_only()) {
    for (kvrpcpb::KvPair& pair : *response->mutable_pairs()) pair.clear_value();
  }
  co_return response;
}

TikvTxnCalls::Answer<tikvpb::PrewriteResponse> TikvTxnCalls::Prewrite(
    const tikvpb::PrewriteRequest& request) {
  TKV_CO_ASSIGN_OR_RETURN(const kvrpcpb::PrewriteRequest prewrite, TinyKvPrewriteOf(request));
  tikvpb::PrewriteResponse response;
  PrewriteCondition condition;
  for (const tikvpb::Mutation& mutation : request.mutations()) {
    if (mutation.op() == tikvpb::CheckNotExists) condition.keys.push_back(mutation.key());
  }
  condition.holds = [&](const MvccReader& reader) -> absl::StatusOr<bool> {
    TKV_RETURN_IF_ERROR(CheckUnlockedKeys(reader, request, prewrite, response));
    if (response.errors().empty()) TKV_RETURN_IF_ERROR(CheckExistence(reader, request, response));
    return response.errors().empty();
  };
  TKV_CO_ASSIGN_OR_RETURN(const auto result,
                          co_await handlers_.PrewriteIf(prewrite, std::move(condition)));
  for (const kvrpcpb::KeyError& error : result.errors()) {
    *response.add_errors() = Reparsed<tikvpb::KeyError>(error);
  }
  response.set_one_pc_commit_ts(result.commit_version());
  co_return response;
}

TikvTxnCalls::Answer<tikvpb::CheckTxnStatusResponse> TikvTxnCalls::CheckTxnStatus(
    const tikvpb::CheckTxnStatusRequest& request) {
  // The handler would roll the transaction back if another one has locked or committed the primary.
  // It also has the error for an empty key.
  if (!request.rollback_if_not_exist() && !request.primary_key().empty()) {
    TKV_CO_ASSIGN_OR_RETURN(const bool is_known, co_await HasReachedPrimary(handlers_, request));
    if (!is_known) co_return MissingTxn(request);
  }
  Checker check = std::bind_front(&TxnHandlers::KvCheckTxnStatus, &handlers_);
  co_return co_await CheckWith(request, std::move(check));
}

TikvTxnCalls::Answer<tikvpb::CheckTxnStatusResponse> TikvTxnCalls::CheckTxnStatusForReader(
    const tikvpb::CheckTxnStatusRequest& request) {
  return CheckWith(request, check_for_reader_);
}

TikvTxnCalls::Answer<tikvpb::CleanupResponse> TikvTxnCalls::Cleanup(
    const tikvpb::CleanupRequest& request) {
  return CleanUpWith(request, std::bind_front(&TxnHandlers::KvCheckTxnStatus, &handlers_));
}

TikvTxnCalls::Answer<tikvpb::CleanupResponse> TikvTxnCalls::CleanupForReader(
    const tikvpb::CleanupRequest& request) {
  return CleanUpWith(request, check_for_reader_);
}

TikvTxnCalls::Answer<kvrpcpb::ResolveLockResponse> TikvTxnCalls::ResolveLock(
    const tikvpb::ResolveLockRequest& request) {
  if (request.keys().empty()) {
    Resolver resolve = std::bind_front(&TxnHandlers::CheckAndResolveLock, &handlers_);
    co_return co_await ResolveEach(request, std::move(resolve));
  }
  // The three responses have the same fields.
  const auto to_resolve = [&](auto& typed) {
    *typed.mutable_context() = request.context();
    *typed.mutable_keys() = request.keys();
    typed.set_start_version(request.start_version());
  };
  if (request.commit_version() == 0) {
    kvrpcpb::BatchRollbackRequest rollback;
    to_resolve(rollback);
    TKV_CO_ASSIGN_OR_RETURN(const auto result, co_await handlers_.KvBatchRollback(rollback));
    co_return Reparsed<kvrpcpb::ResolveLockResponse>(result);
  }
  kvrpcpb::CommitRequest commit;
  to_resolve(commit);
  commit.set_commit_version(request.commit_version());
  TKV_CO_ASSIGN_OR_RETURN(const auto result, co_await handlers_.KvCommit(commit));
  co_return Reparsed<kvrpcpb::ResolveLockResponse>(result);
}

TikvTxnCalls::Answer<kvrpcpb::ResolveLockResponse> TikvTxnCalls::ResolveLockForReader(
    const tikvpb::ResolveLockRequest& request) {
  return ResolveEach(request, for_reader_);
}

TikvTxnCalls::Answer<kvrpcpb::ScanLockResponse> TikvTxnCalls::ScanLock(
    const tikvpb::ScanLockRequest& request) {
  kvrpcpb::ScanLockRequest next;
  *next.mutable_context() = request.context();
  next.set_max_version(request.max_version());
  next.set_start_key(request.start_key());
  kvrpcpb::ScanLockResponse response;
  do {
    TKV_CO_ASSIGN_OR_RETURN(const auto page, co_await handlers_.KvScanLock(next));
    for (const kvrpcpb::LockInfo& lock : page.locks()) {
      if (!request.end_key().empty() && lock.key() >= request.end_key()) co_return response;
      if (response.locks_size() == kScannedLocksMax) {
        co_return ResourceExhausted("there are too many locks; set a limit of at most ",
                                    kScannedLocksMax);
      }
      *response.add_locks() = lock;
      if (std::cmp_equal(response.locks_size(), request.limit())) co_return response;
    }
    next.set_start_key(page.next_key());
  } while (!next.start_key().empty());
  co_return response;
}

void InstallTikvTxn(Server& server, TikvTxnCalls& calls, const MoreTikvCalls& more) {
  const TinyKvHandlers& same = server.handlers();
  TikvService service(server);
  using enum Role;
  service.Add("KvGet", kRead, calls, &TikvTxnCalls::Get);
  service.Add("KvBatchGet", kRead, same.kv_batch_get);
  service.Add("KvScan", kRead, calls, &TikvTxnCalls::Scan);
  service.Add("KvScanLock", kRead, calls, &TikvTxnCalls::ScanLock);
  const auto by_role = [&]<typename Request, typename Response>(const char* name,
                                                                Method<Request, Response> trusted,
                                                                Method<Request, Response> other) {
    service.AddByRole<Request, Response>(name, std::bind_front(trusted, &calls),
                                         std::bind_front(other, &calls));
  };
  by_role("KvCheckTxnStatus", &TikvTxnCalls::CheckTxnStatus,
          &TikvTxnCalls::CheckTxnStatusForReader);
  by_role("KvCleanup", &TikvTxnCalls::Cleanup, &TikvTxnCalls::CleanupForReader);
  by_role("KvResolveLock", &TikvTxnCalls::ResolveLock, &TikvTxnCalls::ResolveLockForReader);
  service.Add("KvPrewrite", kWrite, calls, &TikvTxnCalls::Prewrite);
  service.Add("KvCommit", kWrite, same.kv_commit);
  service.Add("KvBatchRollback", kWrite, same.kv_batch_rollback);
  service.Add("KvTxnHeartBeat", kWrite, same.kv_txn_heart_beat);
  service.Refuse("KvPessimisticLock", kNoPessimistic);
  service.Refuse("KVPessimisticRollback", kNoPessimistic);
  service.Refuse("KvDeleteRange",
                 "TinyKV can't delete a range at once; delete its keys in transactions");
  if (more) more(service);
  std::move(service).Install(
      "this cluster stores transactions; use a transactional client, or start a cluster of stage 3 "
      "for raw keys");
}

}  // namespace tinykv::txn
