#include "graders/txn/txn_history.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "common/base/status.h"
#include "common/client/txn/lock_resolver.h"
#include "common/env/coroutine.h"

namespace tinykv::grading {
namespace {

constexpr size_t kTxnsShown = 30;

void CountTxnWork(const check::TxnHistory& history) {
  using Kind = check::TxnStep::Kind;
  for (const check::RecordedTxn& txn : history.transactions) {
    const bool is_committed = txn.told == check::RecordedTxn::Told::kCommitted;
    if (is_committed && txn.commit > txn.start) CountWork("committed transactions");
    CountWork("reads", std::ranges::count_if(txn.steps, [](const check::TxnStep& step) {
                return step.value ? step.kind == Kind::kGet : !step.pairs.empty();
              }));
  }
}

}  // namespace

asio::awaitable<absl::Status> RemoveLocks(Cluster& cluster, Executor& executor, FindLocks find) {
  LockResolver resolver(cluster);
  while (true) {
    TKV_CO_ASSIGN_OR_RETURN(std::vector<kvrpcpb::LockInfo> locks, co_await find());
    if (locks.empty()) co_return absl::OkStatus();
    for (kvrpcpb::LockInfo& lock : locks) {
      absl::Status status = co_await resolver.Resolve(std::move(lock));
      if (!status.ok() && !absl::IsUnavailable(status)) co_return status;
    }
    co_await SleepFor(executor, std::chrono::milliseconds(500));
  }
}

Result CheckTxnHistory(const check::TxnHistory& history) {
  const auto error = check::CheckSnapshotIsolation(history);
  if (!error) {
    CountTxnWork(history);
    return std::nullopt;
  }
  Finding finding = Wrong(error->explanation);
  const auto& txns = history.transactions;
  for (size_t i = txns.size() - std::min(txns.size(), kTxnsShown); i < txns.size(); ++i) {
    finding.events.push_back(ToString(txns[i]));
  }
  return finding;
}

}  // namespace tinykv::grading
