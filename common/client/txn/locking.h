// ClientLocking is what the database adds to the transactions of the course: pessimistic locks,
// async commit, serializable transactions, and reads that pass the locks of running transactions.
//
// database/client/ implements these interfaces. Hand-outs lack that folder, and no exercise
// needs them.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <asio/awaitable.hpp>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/env/clock.h"
#include "proto/kvrpcpb.pb.h"

namespace tinykv {

struct Services;
class TimedCommit;
class Transaction;

// HeldLocks are the pessimistic locks of one transaction. They stay alive until Commit(), and are
// released after an error and by the destructor.
//
// Thread-safety: compatible.
class HeldLocks {
 public:
  virtual ~HeldLocks() = default;

  // Implement the methods of Transaction and Database with the same names.
  virtual asio::awaitable<absl::StatusOr<std::optional<std::string>>> GetForUpdate(
      std::string key) = 0;
  virtual asio::awaitable<absl::StatusOr<std::map<std::string, std::string>>> GetManyForUpdate(
      std::vector<std::string> /*keys*/) {
    co_return absl::UnimplementedError("this client locks only single keys");
  }
  virtual asio::awaitable<absl::StatusOr<uint64_t>> Commit() = 0;

  // Returns whether GetForUpdate() has failed with kAborted.
  virtual bool is_aborted() const = 0;
  // Returns the first key that was locked. All locks name it as their primary key.
  virtual const std::string& primary() const = 0;
  // Tells the store if the key of `mutation` is locked already.
  virtual void Mark(kvrpcpb::Mutation& mutation) const = 0;
  // Aborts the transaction if it has locked `key`, and the key had changed since the snapshot.
  virtual void RequireUnchanged(const std::string& /*key*/) {}
  // Aborts the transaction unless its locked keys have had their values all at one moment.
  // Errors: those of a read.
  virtual asio::awaitable<absl::Status> RequireOneMoment() { co_return absl::OkStatus(); }
};

// RecordedReads are the keys and ranges that a serializable transaction has read.
//
// Thread-safety: safe.
class RecordedReads {
 public:
  virtual ~RecordedReads() = default;

  // An empty `end` means that the range has no end.
  virtual void Add(std::string start, std::string end) = 0;
  // Returns the end of each range, by its start.
  virtual std::map<std::string, std::string> Ranges() = 0;
};

// A RangeReservation keeps a transaction from starving. After some conflicts, it makes
// younger writers of the transaction's keys wait, until it is destroyed.
//
// Thread-safety: none.
class RangeReservation {
 public:
  virtual ~RangeReservation() = default;

  // Learns that `txn` has had a conflict in a commit that began at the time `commit_began`.
  virtual void NoteConflict(const Transaction& txn, Duration commit_began) = 0;
  // Returns whether the next attempts need the reservation.
  virtual bool is_needed() const = 0;
  // Reserves the keys for the next attempt, and returns its start timestamp.
  virtual asio::awaitable<absl::StatusOr<uint64_t>> Renew() = 0;
  // Learns that the attempt after Renew() has had a conflict at `key`, which is empty if it is
  // unknown. Call this before NoteConflict().
  virtual void NoteFailure(const std::string& /*key*/) {}
};

// Thread-safety: safe.
class ClientLocking {
 public:
  // Returns null in a hand-out, and unless Cluster::has_locking(). `services` must outlive the
  // result.
  static std::unique_ptr<ClientLocking> Make(Services& services);
  virtual ~ClientLocking() = default;

  // `txn` must outlive all calls of the result.
  virtual std::unique_ptr<HeldLocks> NewLocks(Transaction& txn) = 0;

  // Both return null if there are no serializable transactions.
  virtual std::shared_ptr<RecordedReads> NewReads() { return nullptr; }
  virtual std::unique_ptr<RangeReservation> NewReservation() { return nullptr; }

  // Returns the operation for a commit that ends at the time `end`, or null for an ordinary one.
  virtual std::shared_ptr<TimedCommit> NewCommit(const Transaction& /*txn*/, Duration /*end*/) {
    return nullptr;
  }

  // Implements Services::SettleOrPass() for a read that uses `services`, and began `waited` ago.
  virtual asio::awaitable<absl::Status> ResolveOrPass(Services& services, kvrpcpb::LockInfo lock,
                                                      uint64_t timestamp, Duration waited,
                                                      kvrpcpb::Context& context) = 0;
};

}  // namespace tinykv
