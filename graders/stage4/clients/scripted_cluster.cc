#include "graders/stage4/clients/scripted_cluster.h"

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

}  // namespace

std::vector<std::string> ScriptedCluster::Events() const {
  std::vector<std::string> events;
  for (const Call& call : calls_) events.push_back(call.text);
  return events;
}

asio::awaitable<absl::StatusOr<uint64_t>> ScriptedCluster::Timestamp() {
  const size_t call = Begin({.text = "timestamp"});
  co_await TakeTime();
  calls_[call].answered = ++now_;
  if (timestamps_left_ == 0) co_return Unavailable("the scheduler does not answer");
  if (timestamps_left_ > 0) --timestamps_left_;
  last_timestamp_ += 10;
  calls_[call].timestamp = last_timestamp_;
  calls_[call].text = Concat("timestamp ", last_timestamp_);
  co_return last_timestamp_;
}

std::vector<Keys> ScriptedCluster::GroupByRegion(Keys keys) {
  if (is_one_region_) return {std::move(keys)};
  std::vector<Keys> groups;
  for (std::string& key : keys) groups.push_back({std::move(key)});
  return groups;
}

asio::awaitable<absl::StatusOr<TxnResponse>> ScriptedCluster::Send(KeySpan keys,
                                                                   TxnRequest request) {
  const size_t call =
      Begin({.text = TextOf(request, keys.first), .key = keys.first, .request = request});
  co_await TakeTime();
  if (delay_) co_await SleepFor(executor_, delay_(request));
  absl::StatusOr<TxnResponse> answer = answer_ ? answer_(request) : Success(request);
  calls_[call].answered = ++now_;
  co_return answer;
}

size_t ScriptedCluster::Begin(Call call) {
  call.sent = ++now_;
  calls_.push_back(std::move(call));
  return calls_.size() - 1;
}

asio::awaitable<void> ScriptedCluster::TakeTime() {
  for (uint64_t turns = random_.Between(1, 4); turns > 0; --turns) co_await SwitchTo(executor_);
}

TxnResponse Success(const TxnRequest& request) {
  return std::visit(
      [](const auto& typed) { return TxnResponse(ResponseTo<std::decay_t<decltype(typed)>>()); },
      request);
}

}  // namespace tinykv::grading
