// PessimisticLocks takes pessimistic locks, lets requests wait for them, and removes them. It is a
// member of TxnHandlers, whose header has the invariants.
//
// Thread-safety: safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "database/tikv/lock_messages.h"
#include "database/txn/locks/handovers.h"
#include "database/txn/locks/lock_waits.h"
#include "proto/lockpb.pb.h"
#include "stage4-txn/txn/txn_handlers.h"

namespace tinykv::txn {

struct LockEnvironment {
  const Clock& clock;
  DetectDeadlocks detect = nullptr;  // If it is null, the store finds only its own deadlocks.
  StatusHandler ask_primary;         // sends a request to the region of its primary key
  // Returns OK if all stores can read the optional fields of locks. Null means OK.
  std::function<absl::Status()> check_format = nullptr;
  // This must be less than the calls that a server or one stream may have. Otherwise the waiting
  // requests could shut out the commit that they wait for.
  size_t waiters_max = 512;
  // This is the storage of the handlers. If it is null, all locks go through Raft.
  MemoryLocks* memory = nullptr;
  Monitor& monitor = Monitor::None();
  NoteContention note_contention = nullptr;  // may be null
};

class PessimisticLocks final : public LockExtension {
 public:
  template <typename Response>
  using Answer = asio::awaitable<absl::StatusOr<Response>>;

  // Returns the last argument for the constructor of TxnHandlers.
  static TxnHandlers::MakeLocks With(LockEnvironment environment);
  // REQUIRES: `handlers` have got a result of With().
  static PessimisticLocks& Of(TxnHandlers& handlers) {
    return static_cast<PessimisticLocks&>(*handlers.locks());
  }

  PessimisticLocks(const TxnHandlers::LockParts& parts, LockEnvironment environment);
  ~PessimisticLocks() override { waits_->Close(); }

  // The first two handlers serve TinyKV's protocol, and the other two TiKV's.
  Answer<kvextpb::LockResponse> KvLock(const kvextpb::LockRequest& request);
  Answer<kvextpb::LockWaitsResponse> KvLockWaits(const kvextpb::LockWaitsRequest& request);
  Answer<lockpb::PessimisticLockResponse> LockKeys(const lockpb::PessimisticLockRequest& request);
  Answer<lockpb::PrewriteResponse> UnlockKeys(const lockpb::PessimisticRollbackRequest& request);

  absl::StatusOr<Outcome> Prewrite(const MvccReader& reader,
                                   const kvrpcpb::PrewriteRequest& request, const Key& key,
                                   MvccWriter& writer) override;
  absl::Status CheckLockFields() const override;
  asio::awaitable<absl::Status> Unlock(const kvrpcpb::Context& context,
                                       std::vector<std::string> keys, LockFilter is_meant) override;
  asio::awaitable<absl::Status> UnlockRegion(const kvrpcpb::Context& context, uint64_t start,
                                             LockFilter is_meant) override;
  asio::awaitable<absl::Status> UnlockDead(const kvrpcpb::Context& context,
                                           const std::vector<KeyRefusal>& refusals) override;
  void NoteConflict(const std::string& key) override {
    if (environment_.note_contention) environment_.note_contention(key);
  }
  bool HasWaiters() const override { return !waits_->IsIdle(); }
  void SetOwner(const std::string& key, uint64_t owner) override { waits_->SetOwner(key, owner); }

  const LockWaits& waits() const { return *waits_; }
  // Returns null if no locks are kept in memory.
  Handovers* handovers() { return handovers_ ? &*handovers_ : nullptr; }

 private:
  // Implements both requests for locks. `own` is the request of TinyKV's protocol, or null.
  // If the request ends at an owner that needs no check, only sets `*dismissal`. It may be null.
  Answer<lockpb::PessimisticLockResponse> WaitAndLock(const lockpb::PessimisticLockRequest& request,
                                                      const kvextpb::LockRequest* own,
                                                      kvextpb::LockResponse* dismissal);
  // Waits for the reservations of older transactions, as long as the request may wait for locks.
  // Returns the start timestamp of one that remains, or 0.
  asio::awaitable<absl::StatusOr<uint64_t>> AwaitReservations(
      const lockpb::PessimisticLockRequest& request);
  // Waits in a queue until the request is woken, or until `deadline`. Errors: region errors.
  asio::awaitable<absl::Status> AwaitTurn(const kvrpcpb::Context& context, LockWaits::Ticket ticket,
                                          Duration deadline);
  // Removes a pessimistic lock and its like from the region, unless their transaction may still
  // need them. Returns whether it has done so.
  Answer<bool> RemoveIfDead(const kvrpcpb::Context& context, const LockRecord& lock);

  const TxnHandlers::LockParts parts_;
  TxnHandlers& handlers_ = parts_.handlers;
  const LockEnvironment environment_;
  const std::shared_ptr<LockWaits> waits_;
  std::optional<Handovers> handovers_;
};

}  // namespace tinykv::txn
