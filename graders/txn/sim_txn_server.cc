#include "graders/txn/sim_txn_server.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <variant>

#include "common/base/status.h"
#include "common/env/coroutine.h"
#include "common/server/error_response.h"
#include "common/storage/timestamp.h"
#include "graders/task/weighted.h"
#include "graders/txn/read_versions.h"

namespace tinykv::grading {
namespace {

using txn::TxnHandlers;

// Returns the method that handles this type of request.
auto HandlerOf(const kvrpcpb::GetRequest&) { return &TxnHandlers::KvGet; }
auto HandlerOf(const kvrpcpb::BatchGetRequest&) { return &TxnHandlers::KvBatchGet; }
auto HandlerOf(const kvrpcpb::ScanRequest&) { return &TxnHandlers::KvScan; }
auto HandlerOf(const kvrpcpb::PrewriteRequest&) { return &TxnHandlers::KvPrewrite; }
auto HandlerOf(const kvrpcpb::CommitRequest&) { return &TxnHandlers::KvCommit; }
auto HandlerOf(const kvrpcpb::BatchRollbackRequest&) { return &TxnHandlers::KvBatchRollback; }
auto HandlerOf(const kvrpcpb::CheckTxnStatusRequest&) { return &TxnHandlers::KvCheckTxnStatus; }
auto HandlerOf(const kvrpcpb::ResolveLockRequest&) { return &TxnHandlers::KvResolveLock; }
auto HandlerOf(const kvrpcpb::TxnHeartBeatRequest&) { return &TxnHandlers::KvTxnHeartBeat; }
auto HandlerOf(const kvrpcpb::ScanLockRequest&) { return &TxnHandlers::KvScanLock; }
auto HandlerOf(const kvrpcpb::GCRequest&) { return &TxnHandlers::KvGC; }
auto HandlerOf(const kvextpb::ChangesRequest&) { return &TxnHandlers::KvChanges; }

template <typename Request>
asio::awaitable<TxnResponse> HandleTyped(TxnHandlers& handlers, Request request) {
  auto result = co_await (handlers.*HandlerOf(request))(request);
  if (result.ok()) co_return *std::move(result);
  ResponseTo<Request> response;
  SetError(response, result.status());
  co_return response;
}

}  // namespace

SimTxnServer::SimTxnServer(Storage& data, sim::SimExecutor& executor, const sim::SimClock& clock,
                           const Faults& faults, Random random)
    : data_(data), executor_(executor), clock_(clock), faults_(faults), random_(random) {
  for (uint64_t number = 1; number <= SimRegions::kStores; ++number) {
    stores_.push_back(std::make_unique<Store>(number, *this, random_.Fork()));
  }
}

asio::awaitable<TxnResponse> HandleWith(TxnHandlers& handlers, TxnRequest request) {
  return std::visit([&](auto typed) { return HandleTyped(handlers, std::move(typed)); },
                    std::move(request));
}

SimTxnServer::Store::Store(uint64_t number, SimTxnServer& server, Random random)
    : storage(number, server.data_, server.regions_, server.executor_, server.faults_.held, random),
      handlers(storage, server.executor_, {},
               {.new_timestamp = [&server] { return server.TimestampForStore(); },
                .safe_point = [&server] { return server.SafePointForStore(); }}) {}

asio::awaitable<TxnResponse> SimTxnServer::Handle(uint64_t store, TxnRequest request) {
  if (std::holds_alternative<kvrpcpb::GCRequest>(request)) {
    (co_await RecordVersions()).IgnoreError();  // The request fails in the same way.
  }
  co_return co_await HandleWith(stores_[store - 1]->handlers, std::move(request));
}

asio::awaitable<absl::Status> SimTxnServer::RecordVersions() {
  const kvrpcpb::Context context;
  TKV_CO_ASSIGN_OR_RETURN(const auto reader, co_await data_.Reader(context));
  TKV_CO_ASSIGN_OR_RETURN(versions_left_, versions_.Add(*reader));
  co_return absl::OkStatus();
}

asio::awaitable<absl::StatusOr<std::vector<check::CommittedVersion>>> SimTxnServer::AllVersions() {
  TKV_CO_RETURN_IF_ERROR(co_await RecordVersions());
  co_return versions_.All();
}

uint64_t TimestampAfter(uint64_t last, const Clock& clock) {
  return std::max(last + 1, static_cast<uint64_t>(clock.UnixMillis()) << kLogicalBits);
}

asio::awaitable<void> SimTxnServer::FindRegion(const Aim& aim, RegionRoutes& routes) {
  const bool is_end = aim.kind == Aim::Kind::kBefore;
  routes.Learn(is_end ? regions_.RegionBefore(aim.key) : regions_.RegionOf(aim.key), nullptr);
  co_return;
}

void SimTxnServer::ChangeRegion(const std::string& key, Random& random) {
  enum AdminAction { kChangePeers, kSplitOrMerge, kTransfer };
  switch (
      DrawWeighted<AdminAction>(random, {{kChangePeers, 1}, {kSplitOrMerge, 1}, {kTransfer, 2}})) {
    case kChangePeers:
      return regions_.ChangePeers(key);
    case kSplitOrMerge:
      return regions_.SplitOrMerge(key);
    case kTransfer:
      return regions_.Transfer(key);
  }
}

asio::awaitable<absl::StatusOr<uint64_t>> SimTxnServer::SafePointForStore() {
  co_await SwitchTo(executor_);
  const uint64_t safe_point = safe_point_;
  co_await SwitchTo(executor_);
  co_return safe_point;
}

asio::awaitable<absl::StatusOr<uint64_t>> SimTxnServer::TimestampForStore() {
  // Transactions that begin before the store has its timestamp or after it may read the same keys.
  co_await SleepFor(executor_, std::chrono::microseconds(random_.Uniform(3000)));
  if (random_.Percent(faults_.no_timestamp)) co_return Unavailable("no scheduler answers");
  const uint64_t timestamp = NewTimestamp();
  co_await SleepFor(executor_, std::chrono::microseconds(random_.Uniform(3000)));
  co_return timestamp;
}

}  // namespace tinykv::grading
