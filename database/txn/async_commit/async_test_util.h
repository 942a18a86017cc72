// AsyncTest is a store with async commit, and a cluster in which each key is a region of this
// store.
#pragma once

#include <functional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "common/server/error_response.h"
#include "database/txn/async_commit/async_commits.h"
#include "database/txn/locks/locks_test_util.h"

namespace tinykv::txn {

class AsyncTest : public LocksTest, public Cluster {
 public:
  Answer<uint64_t> Timestamp() override { return NewTimestamp(); }
  bool has_locking() const override { return true; }
  std::vector<Keys> GroupByRegion(Keys keys) override {
    std::vector<Keys> groups;
    for (const std::string& key : keys) groups.push_back({key});
    return groups;
  }

 protected:
  // Fault is what happens to a request.
  enum class Fault { kNone, kLosesRequest, kLosesAnswer };

  using Cluster::Lock;
  using LocksTest::Call;
  using LocksTest::Lock;

  Answer<TxnResponse> Send(KeySpan keys, TxnRequest request) override {
    const Fault fault = fault_ ? fault_(keys.first, request) : Fault::kNone;
    if (fault == Fault::kLosesRequest) co_return Unavailable("no answer");
    auto response = co_await Dispatch(std::move(request));
    if (fault == Fault::kLosesAnswer) co_return Unavailable("no answer");
    co_return response;
  }

  std::function<Fault(const std::string& key, const TxnRequest& request)> fault_;
  absl::Status async_format_;
  AsyncCommits async_{
      {.handlers = *store_, .cluster = *this, .check_format = [this] { return async_format_; }}};

 private:
  template <typename Response>
  static Answer<TxnResponse> Wrap(Answer<Response> call) {
    absl::StatusOr<Response> result = co_await std::move(call);
    if (RegionErrorOf(result.status())) co_return result.status();
    Response response = result.value_or(Response());
    if (!result.ok()) SetError(response, result.status());
    co_return TxnResponse(std::move(response));
  }

  Answer<TxnResponse> Dispatch(TxnRequest request) {
    using namespace kvrpcpb;  // NOLINT(google-build-using-namespace)
    if (const auto* get = std::get_if<GetRequest>(&request)) {
      co_return co_await Wrap(store_->KvGet(*get));
    }
    if (const auto* prewrite = std::get_if<PrewriteRequest>(&request)) {
      co_return co_await Wrap(store_->KvPrewrite(*prewrite));
    }
    if (const auto* commit = std::get_if<CommitRequest>(&request)) {
      co_return co_await Wrap(store_->KvCommit(*commit));
    }
    if (const auto* rollback = std::get_if<BatchRollbackRequest>(&request)) {
      co_return co_await Wrap(async_.KvBatchRollback(*rollback));
    }
    if (const auto* check = std::get_if<CheckTxnStatusRequest>(&request)) {
      co_return co_await Wrap(store_->KvCheckTxnStatus(*check));
    }
    if (const auto* resolve = std::get_if<ResolveLockRequest>(&request)) {
      co_return co_await Wrap(store_->CheckAndResolveLock(*resolve));
    }
    co_return absl::UnimplementedError("this cluster lacks the call");
  }
};

}  // namespace tinykv::txn
