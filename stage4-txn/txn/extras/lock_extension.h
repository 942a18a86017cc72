// LockExtension is what TxnHandlers needs for pessimistic locks. Only the database implements it
// (database/txn/locks/). Without one, no such lock exists, and locks have no optional fields.
//
// Thread-safety: safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <asio/awaitable.hpp>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "stage4-txn/mvcc/mvcc_reader.h"
#include "stage4-txn/mvcc/mvcc_writer.h"
#include "stage4-txn/txn/extras/prewrite_rules.h"

namespace tinykv::txn {

class LockExtension {
 public:
  using LockFilter = absl::FunctionRef<bool(const LockRecord& lock)>;

  // Key is a key of a prewrite whose rule is not optimistic, or that has the transaction's
  // pessimistic lock.
  struct Key {
    const std::string& name;
    const KeyRule& rule;
    const std::optional<LockRecord>& lock;  // It is no prewritten lock of this transaction.
    const kvrpcpb::Mutation* mutation;      // null if the key is only checked
    bool may_retake;                        // whether a lost lock may be taken again
  };
  // If neither member is set, the transaction has committed the key.
  struct Outcome {
    bool is_accepted = false;
    std::optional<KeyRefusal> refusal = std::nullopt;
  };

  virtual ~LockExtension() = default;

  // Checks such a key, and adds its lock to `writer` if it is accepted.
  virtual absl::StatusOr<Outcome> Prewrite(const MvccReader& reader,
                                           const kvrpcpb::PrewriteRequest& request, const Key& key,
                                           MvccWriter& writer) = 0;
  // Returns OK if all stores can read the optional fields of locks.
  virtual absl::Status CheckLockFields() const = 0;

  // Removes the pessimistic locks at `keys` that `is_meant` accepts.
  virtual asio::awaitable<absl::Status> Unlock(const kvrpcpb::Context& context,
                                               std::vector<std::string> keys,
                                               LockFilter is_meant) = 0;
  // Does the same for all keys of the transaction `start` in the region.
  virtual asio::awaitable<absl::Status> UnlockRegion(const kvrpcpb::Context& context,
                                                     uint64_t start, LockFilter is_meant) = 0;
  // Removes the pessimistic locks in `refusals`, unless their transactions may still need them.
  virtual asio::awaitable<absl::Status> UnlockDead(const kvrpcpb::Context& context,
                                                   const std::vector<KeyRefusal>& refusals) = 0;

  // Learns that a prewrite has met another transaction at `key`.
  virtual void NoteConflict(const std::string& /*key*/) {}

  // REQUIRES (for the next two methods): the caller holds the latches of the keys that it writes.
  virtual bool HasWaiters() const = 0;
  // Tells the requests that wait for `key` which transaction has its lock now. 0 means none.
  virtual void SetOwner(const std::string& key, uint64_t owner) = 0;
};

}  // namespace tinykv::txn
