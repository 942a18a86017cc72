// This file decides when a read passes a lock. The store of the primary key then promises that the
// lock's transaction commits after the timestamp of the read, which is called a push.
#include "common/client/txn/locking.h"

#include <algorithm>
#include <atomic>
#include <deque>
#include <map>
#include <utility>

#include "common/base/limit.h"
#include "common/base/mutex.h"
#include "common/base/status.h"
#include "common/client/txn/services.h"
#include "database/client/async_commit.h"
#include "database/client/pessimistic_locks.h"
#include "database/client/reservation.h"
#include "database/client/serializable_commit.h"

namespace tinykv {
namespace {

class ProductLocking final : public ClientLocking {
 public:
  explicit ProductLocking(Services& services) : services_(services) {
    while (lanes_.size() < kLanes) lanes_.emplace_back(services.executor);
  }

  std::unique_ptr<HeldLocks> NewLocks(Transaction& txn) override {
    return NewPessimisticLocks(services_, lanes_[lockers_++ % kLanes], txn);
  }

  std::shared_ptr<RecordedReads> NewReads() override { return NewRecordedReads(); }

  std::unique_ptr<RangeReservation> NewReservation() override {
    return NewRangeReservation(services_);
  }

  std::shared_ptr<TimedCommit> NewCommit(const Transaction& txn, Duration end) override {
    // An async commit is complete with its last lock, which is too early for a check of the reads.
    if (auto checked = NewSerializableCommit(services_, txn, end)) return checked;
    return NewAsyncCommit(services_, txn, end);
  }

  asio::awaitable<absl::Status> ResolveOrPass(Services& services, kvrpcpb::LockInfo lock,
                                              uint64_t timestamp, Duration waited,
                                              kvrpcpb::Context& context) override {
    const uint64_t start = lock.lock_version();
    if (!IsPushed(start, timestamp)) {
      // Most commits end soon. A push would cost a write, and could make them need another one.
      absl::Status status = co_await services.resolver.ResolveQuickly(lock);
      if (!absl::IsUnavailable(status) || waited < services.options.read_wait_max) {
        co_return status;
      }
      TKV_CO_ASSIGN_OR_RETURN(const bool is_pushed,
                              co_await Push(services.cluster, lock, timestamp));
      if (!is_pushed) co_return status;
      RememberPush(start, timestamp);
    }
    if (std::ranges::count(context.passed_locks(), start) == 0) context.add_passed_locks(start);
    co_return absl::OkStatus();
  }

 private:
  static constexpr Limit<size_t> kPushesMax = {"remembered pushes", 1024};
  // A client has this many requests for the same first locks in the stores.
  static constexpr size_t kLanes = 8;

  // Returns false if the transaction has ended, or if its client or its store cannot push.
  static asio::awaitable<absl::StatusOr<bool>> Push(Cluster& cluster, const kvrpcpb::LockInfo& lock,
                                                    uint64_t timestamp) {
    if (lock.min_commit_ts() == 0) co_return false;
    // A reader from the future would keep the transaction from committing.
    TKV_CO_ASSIGN_OR_RETURN(const uint64_t now, co_await cluster.Timestamp());
    if (timestamp > now) co_return false;
    kvrpcpb::CheckTxnStatusRequest request;
    request.set_primary_key(lock.primary_lock());
    request.set_lock_ts(lock.lock_version());
    request.set_met_lock_ttl(lock.lock_ttl());
    request.set_current_ts(timestamp);
    request.set_caller_start_ts(timestamp);
    const KeySpan primary(lock.primary_lock());
    TKV_CO_ASSIGN_OR_RETURN(const kvrpcpb::CheckTxnStatusResponse response,
                            co_await cluster.Call(primary, std::move(request)));
    co_return response.is_pushed();
  }

  bool IsPushed(uint64_t start, uint64_t timestamp) {
    MutexLock lock(mutex_);
    const auto found = pushes_.find(start);
    return found != pushes_.end() && found->second >= timestamp;
  }

  void RememberPush(uint64_t start, uint64_t timestamp) {
    MutexLock lock(mutex_);
    if (pushes_.size() == kPushesMax) pushes_.erase(pushes_.begin());
    pushes_[start] = std::max(pushes_[start], timestamp);
  }

  Services& services_;
  std::deque<Turns> lanes_;
  std::atomic<size_t> lockers_ = 0;
  Mutex mutex_;
  // The transactions with these start timestamps can only commit after these timestamps.
  std::map<uint64_t, uint64_t> pushes_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace

IsolationLevel DefaultIsolation() { return IsolationLevel::kSerializable; }

std::unique_ptr<ClientLocking> ClientLocking::Make(Services& services) {
  if (!services.cluster.has_locking()) return nullptr;
  return std::make_unique<ProductLocking>(services);
}

}  // namespace tinykv
