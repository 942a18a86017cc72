#include "graders/stage4/txn_request.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "common/base/status.h"
#include "common/base/strings.h"

namespace tinykv::grading {
namespace {

// Describes the first items.
template <typename Items, typename Describe>
std::string Joined(const Items& items, Describe describe) {
  constexpr int kItemsMax = 8;
  std::string text;
  int count = 0;
  for (const auto& item : items) {
    if (++count > kItemsMax) return Concat(text, ", … (", items.size(), " in all)");
    text += Concat(text.empty() ? "" : ", ", describe(item));
  }
  return text;
}

template <typename Keys>
std::string ListOfKeys(const Keys& keys) {
  return keys.empty() ? "no keys" : Joined(keys, [](const std::string& key) { return Shown(key); });
}

Answer OfError(const kvrpcpb::KeyError& error) {
  if (error.has_locked()) {
    const kvrpcpb::LockInfo& lock = error.locked();
    return {Concat("key ", Shown(lock.key()), " is locked by transaction ",
                   TimeText(lock.lock_version()), " with primary ", Shown(lock.primary_lock()),
                   " and ttl ", lock.lock_ttl())};
  }
  if (error.has_conflict()) {
    const kvrpcpb::WriteConflict& conflict = error.conflict();
    return {Concat("conflict of transaction ", TimeText(conflict.start_ts()), " with primary ",
                   Shown(conflict.primary()), " at key ", Shown(conflict.key()),
                   " with the record at ", TimeText(conflict.conflict_ts()))};
  }
  if (!error.retryable().empty()) return {"the error `retryable`", error.retryable()};
  if (!error.abort().empty()) return {"the error `abort`", error.abort()};
  return {"an empty error"};
}

Answer AnswerOf(const kvrpcpb::GetResponse& response) {
  std::string value =
      response.not_found() ? "not found" : Concat("value ", Shown(response.value()));
  if (!response.has_error()) return {std::move(value)};
  Answer answer = OfError(response.error());
  if (response.not_found() || !response.value().empty()) answer.text += Concat(", and ", value);
  return answer;
}

Answer OfPairs(const google::protobuf::RepeatedPtrField<kvrpcpb::KvPair>& pairs) {
  if (pairs.empty()) return {"no pairs"};
  return {Joined(pairs, [](const kvrpcpb::KvPair& pair) {
    const std::string value = Concat(Shown(pair.key()), " = ", Shown(pair.value()));
    if (!pair.has_error()) return value;
    return Concat(pair.value().empty() ? Shown(pair.key()) : value, " (",
                  OfError(pair.error()).text, ')');
  })};
}

Answer AnswerOf(const kvrpcpb::ScanResponse& response) { return OfPairs(response.pairs()); }
Answer AnswerOf(const kvrpcpb::BatchGetResponse& response) { return OfPairs(response.pairs()); }

Answer AnswerOf(const kvrpcpb::TxnHeartBeatResponse& response) {
  if (response.has_error()) return OfError(response.error());
  return {Concat("the ttl is ", response.lock_ttl())};
}

Answer AnswerOf(const kvrpcpb::PrewriteResponse& response) {
  if (response.errors().empty()) return {"OK"};
  std::vector<std::string> errors;
  for (const kvrpcpb::KeyError& error : response.errors()) errors.push_back(OfError(error).text);
  std::sort(errors.begin(), errors.end());
  return {Joined(errors, [](const std::string& error) { return error; })};
}

Answer AnswerOf(const kvrpcpb::CheckTxnStatusResponse& response) {
  std::vector<std::string> ends;
  if (response.has_error()) ends.push_back(OfError(response.error()).text);
  if (response.lock_ttl() != 0) ends.push_back(Concat("running, with ttl ", response.lock_ttl()));
  if (response.commit_version() != 0) {
    ends.push_back(Concat("committed at ", TimeText(response.commit_version())));
  }
  if (ends.empty()) ends.push_back("rolled back");
  ends.push_back(Concat("action ", kvrpcpb::Action_Name(response.action())));
  return {Joined(ends, [](const std::string& end) { return end; })};
}

// The other responses only have an error.
template <typename Response>
Answer AnswerOf(const Response& response) {
  return response.has_error() ? OfError(response.error()) : Answer{"OK"};
}

std::string RequestText(const kvrpcpb::GetRequest& request) {
  return Concat("KvGet of key ", Shown(request.key()), " at ", TimeText(request.version()));
}

std::string RequestText(const kvrpcpb::BatchGetRequest& request) {
  return Concat("KvBatchGet of ", ListOfKeys(request.keys()), " at ", TimeText(request.version()));
}

std::string RequestText(const kvrpcpb::ScanRequest& request) {
  const std::string end = request.end_key().empty() ? "" : Concat(" to ", Shown(request.end_key()));
  return Concat("KvScan from ", Shown(request.start_key()), end, " at ",
                TimeText(request.version()), ", limit ", request.limit(),
                request.reverse() ? ", reverse" : "");
}

std::string RequestText(const kvrpcpb::PrewriteRequest& request) {
  const std::string mutations = Joined(request.mutations(), [](const kvrpcpb::Mutation& mutation) {
    const std::string value =
        mutation.op() == kvrpcpb::Op::Put ? Concat(" = ", Shown(mutation.value())) : "";
    return Concat(kvrpcpb::Op_Name(mutation.op()), ' ', Shown(mutation.key()), value);
  });
  return Concat("KvPrewrite of transaction ", TimeText(request.start_version()), " (",
                mutations.empty() ? "no mutations" : mutations, "; primary ",
                Shown(request.primary_lock()), ", ttl ", request.lock_ttl(), ')');
}

std::string RequestText(const kvrpcpb::CommitRequest& request) {
  return Concat("KvCommit of transaction ", TimeText(request.start_version()), " at ",
                TimeText(request.commit_version()), " for ", ListOfKeys(request.keys()));
}

std::string RequestText(const kvrpcpb::BatchRollbackRequest& request) {
  return Concat("KvBatchRollback of transaction ", TimeText(request.start_version()), " for ",
                ListOfKeys(request.keys()));
}

std::string RequestText(const kvrpcpb::TxnHeartBeatRequest& request) {
  return Concat("KvTxnHeartBeat of transaction ", TimeText(request.start_version()), " at key ",
                Shown(request.primary_lock()), " with advise_lock_ttl ", request.advise_lock_ttl());
}

std::string RequestText(const kvrpcpb::CheckTxnStatusRequest& request) {
  const std::string met =
      request.met_lock_ttl() == 0 ? "" : Concat(", with met_lock_ttl ", request.met_lock_ttl());
  return Concat("KvCheckTxnStatus of transaction ", TimeText(request.lock_ts()), " at key ",
                Shown(request.primary_key()), ", at time ", TimeText(request.current_ts()), met);
}

std::string RequestText(const kvrpcpb::ResolveLockRequest& request) {
  const std::string end =
      request.commit_version() == 0 ? "0 (a rollback)" : TimeText(request.commit_version());
  return Concat("KvResolveLock of transaction ", TimeText(request.start_version()),
                " with commit_version ", end);
}

template <typename Response>
asio::awaitable<absl::StatusOr<Answer>> Answered(
    asio::awaitable<absl::StatusOr<Response>> handler) {
  TKV_CO_ASSIGN_OR_RETURN(Response response, co_await std::move(handler));
  Answer answer = AnswerOf(response);
  answer.response = std::move(response);
  co_return answer;
}

// CallHandler has one function for each type of request.
struct CallHandler {
  txn::TxnHandlers& handlers;

  auto operator()(const kvrpcpb::GetRequest& r) { return Answered(handlers.KvGet(r)); }
  auto operator()(const kvrpcpb::BatchGetRequest& r) { return Answered(handlers.KvBatchGet(r)); }
  auto operator()(const kvrpcpb::ScanRequest& r) { return Answered(handlers.KvScan(r)); }
  auto operator()(const kvrpcpb::TxnHeartBeatRequest& r) {
    return Answered(handlers.KvTxnHeartBeat(r));
  }
  auto operator()(const kvrpcpb::PrewriteRequest& r) { return Answered(handlers.KvPrewrite(r)); }
  auto operator()(const kvrpcpb::CommitRequest& r) { return Answered(handlers.KvCommit(r)); }
  auto operator()(const kvrpcpb::BatchRollbackRequest& r) {
    return Answered(handlers.KvBatchRollback(r));
  }
  auto operator()(const kvrpcpb::CheckTxnStatusRequest& r) {
    return Answered(handlers.KvCheckTxnStatus(r));
  }
  auto operator()(const kvrpcpb::ResolveLockRequest& r) {
    return Answered(handlers.KvResolveLock(r));
  }
};

}  // namespace

std::string ToText(const Answer& answer) {
  return answer.reason.empty() ? answer.text : Concat(answer.text, " (", answer.reason, ')');
}

std::string ToText(const TxnRequest& request) {
  return std::visit([](const auto& one) { return RequestText(one); }, request);
}

std::string KeysText(const std::vector<std::string>& keys) { return ListOfKeys(keys); }

kvrpcpb::Context& ContextOf(TxnRequest& request) {
  return std::visit([](auto& one) -> kvrpcpb::Context& { return *one.mutable_context(); }, request);
}

asio::awaitable<absl::StatusOr<Answer>> Serve(txn::TxnHandlers& handlers,
                                              const TxnRequest& request) {
  return std::visit(CallHandler{handlers}, request);
}

}  // namespace tinykv::grading
