#include "graders/txn/scripted_cluster.h"

#include <type_traits>
#include <utility>
#include <variant>

#include "common/base/status.h"
#include "common/env/coroutine.h"

namespace tinykv::grading {
namespace {

std::string TextOf(const TxnRequest& request, const std::string& key) {
  const std::string at = ' ' + Quote(key);
  if (const auto* commit = std::get_if<kvrpcpb::CommitRequest>(&request)) {
    return Concat("commit", at, " at ", commit->commit_version());
  }
  if (const auto* resolve = std::get_if<kvrpcpb::ResolveLockRequest>(&request)) {
    return Concat("resolve the locks of transaction ", resolve->start_version(), " near", at,
                  ", commit timestamp ", resolve->commit_version());
  }
  if (std::holds_alternative<kvrpcpb::PrewriteRequest>(request)) return "prewrite" + at;
  if (std::holds_alternative<kvrpcpb::BatchRollbackRequest>(request)) return "roll back" + at;
  if (std::holds_alternative<kvrpcpb::CheckTxnStatusRequest>(request)) return "check status" + at;
  if (std::holds_alternative<kvrpcpb::TxnHeartBeatRequest>(request)) return "heartbeat" + at;
  return "read" + at;
}

// Returns an empty response of the right type, which means success.
TxnResponse Success(const TxnRequest& request) {
  return std::visit(
      [](const auto& typed) { return TxnResponse(ResponseTo<std::decay_t<decltype(typed)>>()); },
      request);
}

}  // namespace

asio::awaitable<absl::StatusOr<uint64_t>> ScriptedCluster::Timestamp() {
  const size_t call = events_.size();
  events_.emplace_back("timestamp");
  co_await TakeTime();
  last_timestamp_ += 10;
  events_[call] = Concat("timestamp ", last_timestamp_);
  co_return last_timestamp_;
}

std::vector<Keys> ScriptedCluster::GroupByRegion(Keys keys) {
  std::vector<Keys> groups;
  for (std::string& key : keys) groups.push_back({std::move(key)});
  return groups;
}

asio::awaitable<absl::StatusOr<TxnResponse>> ScriptedCluster::Send(KeySpan keys,
                                                                   TxnRequest request) {
  events_.push_back(TextOf(request, keys.first));
  co_await TakeTime();
  if (delay_) co_await SleepFor(executor_, delay_(request));
  co_return Success(request);
}

asio::awaitable<void> ScriptedCluster::TakeTime() {
  for (uint64_t turns = random_.Between(1, 4); turns > 0; --turns) co_await SwitchTo(executor_);
}

}  // namespace tinykv::grading
