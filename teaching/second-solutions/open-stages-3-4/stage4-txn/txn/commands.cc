#include "stage4-txn/txn/commands.h"

#include <algorithm>
#include <map>
#include <set>

#include "common/storage/timestamp.h"
#include "stage4-txn/txn/key_commands.h"
#include "stage4-txn/txn/key_errors.h"
#include "stage4-txn/txn/own/standing.h"

namespace tinykv::txn {
namespace {

using Verdict = std::optional<kvrpcpb::KeyError>;
using Errors = std::vector<kvrpcpb::KeyError>;
using Rule = absl::FunctionRef<Verdict(const std::string& key, const Standing&, MvccWriter&)>;

// Applies `rule` once to each key. Writes nothing if it refuses one of them.
asio::awaitable<absl::StatusOr<Errors>> RunRule(const Command& command, uint64_t start,
                                                const std::vector<std::string>& keys, Rule rule) {
  Errors errors;
  const auto decide = [&](const MvccReader& reader) -> absl::StatusOr<WriteSet> {
    MvccWriter writer;
    std::set<std::string_view> seen;
    for (const std::string& key : keys) {
      if (!seen.insert(key).second) continue;
      TKV_ASSIGN_OR_RETURN(const Standing standing, Standing::Of(reader, key, start));
      if (Verdict error = rule(key, standing, writer)) errors.push_back(*std::move(error));
    }
    return errors.empty() ? std::move(writer).Take() : WriteSet();
  };
  TKV_CO_RETURN_IF_ERROR(co_await command.Run(keys, decide));
  co_return errors;
}

// Does the same for a request whose response has room for one error.
template <typename Response, typename Request>
asio::awaitable<absl::StatusOr<Response>> RunOnKeys(const Command& command, const Request& request,
                                                    Rule rule) {
  const std::vector<std::string> keys(request.keys().begin(), request.keys().end());
  TKV_CO_ASSIGN_OR_RETURN(const Errors errors,
                          co_await RunRule(command, request.start_version(), keys, rule));
  Response response;
  if (!errors.empty()) *response.mutable_error() = errors.front();
  co_return response;
}

Verdict PrewriteKey(const kvrpcpb::PrewriteRequest& request, const kvrpcpb::Mutation& mutation,
                    const Standing& standing, MvccWriter& writer) {
  const std::string& key = mutation.key();
  if (standing.state == Standing::kRolledBack || standing.state == Standing::kOvertaken) {
    return ConflictError(key, request, standing.timestamp);
  }
  if (standing.state == Standing::kBlocked) return LockedError({key, *standing.lock});
  if (standing.state != Standing::kFree) return std::nullopt;
  LockRecord lock{.kind = KindOf(mutation.op()),
                  .start = request.start_version(),
                  .ttl_ms = request.lock_ttl(),
                  .primary = request.primary_lock()};
  writer.Lock(key, std::move(lock), mutation.value());
  return std::nullopt;
}

kvrpcpb::CheckTxnStatusResponse CheckPrimary(const kvrpcpb::CheckTxnStatusRequest& request,
                                             const Standing& standing, MvccWriter& writer) {
  kvrpcpb::CheckTxnStatusResponse response;
  if (standing.state == Standing::kCommitted) response.set_commit_version(standing.timestamp);
  if (standing.state == Standing::kCommitted || standing.state == Standing::kRolledBack) {
    return response;
  }
  const bool is_holding = standing.state == Standing::kHolding;
  uint64_t ttl = is_holding ? standing.lock->ttl_ms : 0;
  if (standing.state == Standing::kFree) ttl = request.met_lock_ttl();
  const uint64_t born = MillisecondsOf(request.lock_ts());
  if (std::max(MillisecondsOf(request.current_ts()), born) - born < ttl) {
    response.set_lock_ttl(ttl);
  } else {
    writer.RollBack(request.primary_key(), request.lock_ts(), standing.own_lock());
    response.set_action(is_holding ? kvrpcpb::TTLExpireRollback : kvrpcpb::LockNotExistRollback);
  }
  return response;
}

}  // namespace

KeyResult Prewrite(const MvccReader& reader, const kvrpcpb::PrewriteRequest& request,
                   const kvrpcpb::Mutation& mutation, MvccWriter& writer) {
  TKV_ASSIGN_OR_RETURN(const Standing standing,
                       Standing::Of(reader, mutation.key(), request.start_version()));
  return PrewriteKey(request, mutation, standing, writer);
}

asio::awaitable<absl::StatusOr<kvrpcpb::PrewriteResponse>> HandlePrewrite(
    const kvrpcpb::PrewriteRequest& request, const Command& command) {
  std::map<std::string, const kvrpcpb::Mutation*> last;
  std::vector<std::string> keys;
  for (const kvrpcpb::Mutation& mutation : request.mutations()) {
    last[mutation.key()] = &mutation;
    keys.push_back(mutation.key());
  }
  const auto rule = [&](const std::string& key, const Standing& standing, MvccWriter& writer) {
    return PrewriteKey(request, *last.at(key), standing, writer);
  };
  TKV_CO_ASSIGN_OR_RETURN(Errors errors,
                          co_await RunRule(command, request.start_version(), keys, rule));
  kvrpcpb::PrewriteResponse response;
  for (kvrpcpb::KeyError& error : errors) *response.add_errors() = std::move(error);
  co_return response;
}

asio::awaitable<absl::StatusOr<kvrpcpb::CommitResponse>> HandleCommit(
    const kvrpcpb::CommitRequest& request, const Command& command) {
  const auto rule = [&](const std::string& key, const Standing& standing,
                        MvccWriter& writer) -> Verdict {
    if (standing.state == Standing::kHolding) {
      writer.Commit(key, *standing.lock, request.commit_version());
    } else if (standing.state != Standing::kCommitted) {
      return RetryableError(Concat("the transaction has no lock at key ", Quote(key)));
    }
    return std::nullopt;
  };
  co_return co_await RunOnKeys<kvrpcpb::CommitResponse>(command, request, rule);
}

asio::awaitable<absl::StatusOr<kvrpcpb::BatchRollbackResponse>> HandleRollback(
    const kvrpcpb::BatchRollbackRequest& request, const Command& command) {
  const auto rule = [&](const std::string& key, const Standing& standing,
                        MvccWriter& writer) -> Verdict {
    if (standing.state == Standing::kCommitted) {
      return AbortError(Concat("key ", Quote(key), " was committed at ", standing.timestamp));
    }
    if (standing.state != Standing::kRolledBack) {
      writer.RollBack(key, request.start_version(), standing.own_lock());
    }
    return std::nullopt;
  };
  co_return co_await RunOnKeys<kvrpcpb::BatchRollbackResponse>(command, request, rule);
}

asio::awaitable<absl::StatusOr<kvrpcpb::CheckTxnStatusResponse>> HandleCheckStatus(
    const kvrpcpb::CheckTxnStatusRequest& request, const Command& command) {
  kvrpcpb::CheckTxnStatusResponse response;
  const auto rule = [&](const std::string&, const Standing& standing, MvccWriter& writer) {
    response = CheckPrimary(request, standing, writer);
    return Verdict();
  };
  const std::vector<std::string> keys(1, request.primary_key());
  const auto errors = co_await RunRule(command, request.lock_ts(), keys, rule);
  if (!errors.ok()) co_return errors.status();
  co_return response;
}

}  // namespace tinykv::txn
