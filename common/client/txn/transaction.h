// Transaction reads a snapshot, and buffers writes until Database::Run() commits them.
//
// Thread-safety: none. Several reads may run at the same time.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "common/client/txn/locking.h"
#include "common/client/txn/snapshot.h"
#include "common/client/txn/transaction_options.h"
#include "common/client/txn/write_buffer.h"
#include "common/env/clock.h"

namespace tinykv {

// Its reads also show its own writes.
class Transaction : public Snapshot {
 public:
  // `start` is the start timestamp, and `began` the same moment on the client's clock, or earlier.
  Transaction(Services& services, uint64_t start, Duration began)
      : Transaction(services, start, began, std::make_shared<WriteBuffer>()) {}

  Transaction(const Transaction&) = delete;
  Transaction& operator=(const Transaction&) = delete;

  // REQUIRES (for the next three methods): `key` is not empty, and no read is running.
  void Put(std::string key, std::string value) {
    has_late_writes_ = is_committed_;
    (*own_)[std::move(key)] = {.op = kvrpcpb::Op::Put, .value = std::move(value)};
  }
  void Delete(std::string key) {
    has_late_writes_ = is_committed_;
    (*own_)[std::move(key)] = {.op = kvrpcpb::Op::Del};
  }
  // Makes the transaction fail if another one writes or locks `key` at the same time. Lock a key
  // that you only read, if what you write is wrong as soon as the key changes. A serializable
  // transaction does not need this.
  void Lock(std::string key) {
    if (locks_ != nullptr) locks_->RequireUnchanged(key);
    own_->emplace(std::move(key), BufferedWrite{kvrpcpb::Op::Lock});
  }

  // Deletes the keys from `start` on and before `end` that the transaction can see. An empty `end`
  // means that the range has no end. If another transaction adds a key there meanwhile, a
  // serializable one has a conflict. Under snapshot isolation, that key stays.
  // REQUIRES: no other call is running.
  // Errors: those of reads. Nothing is deleted then.
  asio::awaitable<absl::Status> DeleteRange(std::string start, std::string end);

  // Locks `key` at once (a pessimistic lock), and returns its newest value or this transaction's
  // own write. The value may be newer than the snapshot, which all other reads still show. Waits
  // while another transaction has the key; older ones usually go first. The lock is held until the
  // commit or until this object is destroyed, which must happen before its Database is.
  // REQUIRES: no other call is running.
  // Errors: kInvalidArgument if `key` is empty; kAborted after a deadlock (IsDeadlock()) or a
  // conflict, and Database::Run() begins again if its body returns this; kUnavailable after
  // TransactionOptions::for_update_wait_max; kUnimplemented with old stores and in a hand-out;
  // those of reads. If a store does not grant the lock, the transaction releases its other locks,
  // and its commit returns the same error.
  asio::awaitable<absl::StatusOr<std::optional<std::string>>> GetForUpdate(std::string key);
  // Does the same for several keys, with one request for each region, and returns those that exist.
  // Transactions that lock all their keys in one such call never have a deadlock with each other.
  asio::awaitable<absl::StatusOr<std::map<std::string, std::string>>> GetManyForUpdate(
      std::vector<std::string> keys);
  // Does GetMany(read) and GetManyForUpdate(locked) at the same time, which saves a round trip.
  // Returns the pairs of both. A key that is in both lists counts only as locked.
  // REQUIRES: no other call is running.
  // Errors: those of GetForUpdate(). If only the read fails, the transaction keeps the locks.
  asio::awaitable<absl::StatusOr<std::map<std::string, std::string>>> ReadAndLock(
      std::vector<std::string> read, std::vector<std::string> locked);

  // Adds `amount` to a counter, and returns the sum. A counter is a decimal number, such as "-12",
  // and a missing key counts as 0. It is read with GetForUpdate(), so transactions wait for each
  // other instead of failing.
  // Errors: kFailedPrecondition if the value is no such number; kOutOfRange if the sum needs more
  // than 64 bits; those of GetForUpdate().
  asio::awaitable<absl::StatusOr<int64_t>> Add(std::string key, int64_t amount);

  using Snapshot::reads;
  using Snapshot::start_timestamp;
  const std::shared_ptr<WriteBuffer>& writes() const { return own_; }
  // Returns whether Database::Run() begins again after a conflict.
  bool is_repeatable() const { return is_repeatable_; }
  // Returns whether younger writers wait for this attempt (RangeReservation).
  bool has_reservation() const { return has_reservation_; }
  Duration began() const { return began_; }
  // Returns null before the first GetForUpdate().
  HeldLocks* locks() const { return locks_.get(); }

 private:
  friend class Database;

  Transaction(Services& services, uint64_t start, Duration began,
              std::shared_ptr<WriteBuffer> writes)
      : Snapshot(services, start, writes), began_(began), own_(std::move(writes)) {}

  // Makes `locks_` ready to lock the first key.
  absl::Status BeginLocking();
  // REQUIRES: nothing was read yet. Errors: kUnimplemented if the client lacks the level.
  absl::Status SetIsolation(IsolationLevel level);

  const Duration began_;
  const std::shared_ptr<WriteBuffer> own_;
  std::unique_ptr<HeldLocks> locks_;
  mutable bool is_committed_ = false;
  bool has_late_writes_ = false;
  bool is_repeatable_ = false;
  bool has_reservation_ = false;
};

}  // namespace tinykv
