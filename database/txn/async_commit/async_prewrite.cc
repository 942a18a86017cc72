#include "database/txn/async_commit/async_prewrite.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/base/key_codec.h"
#include "common/base/status.h"
#include "common/storage/region_error.h"
#include "stage4-txn/txn/extras/write_edits.h"

namespace tinykv::txn {
namespace {

bool PutsLock(const Modify& modify) {
  return modify.column_family == ColumnFamily::kLock && modify.type == Modify::Type::kPut;
}

// The error has no kind, because TiKV's Rust client gives up on a busy server.
absl::Status NoAsyncTimestamp() {
  errorpb::Error error;
  error.set_message("the store has got no timestamp for an async commit");
  return RegionErrorStatus(error);
}

class AsyncLockMaker final : public AsyncLocks {
 public:
  AsyncLockMaker(const AsyncExtension::PrewriteParts& parts, bool is_allowed,
                 std::atomic<uint64_t>& writes)
      : parts_(parts), is_allowed_(is_allowed), writes_(writes) {}

  absl::Status CheckEarlier(const MvccReader& reader, const WriteSet& locks) override {
    if (CountLockChanges(locks) == request_.mutations_size()) return absl::OkStatus();
    for (const kvrpcpb::Mutation& mutation : request_.mutations()) {
      TKV_ASSIGN_OR_RETURN(const auto lock, reader.GetLock(mutation.key()));
      if (lock && lock->start == start_ && !lock->is_pessimistic()) {
        has_ordinary_lock_ = has_ordinary_lock_ || !lock->is_async;
        minimum_ = std::max(minimum_, lock->min_commit_ts);
        continue;
      }
      // A store may have finished the commit while the client was waiting for its answer.
      TKV_ASSIGN_OR_RETURN(const History past, reader.GetHistory(mutation.key(), start_));
      if (past.own && past.own->kind != RecordKind::kRollback) commit_ = past.own->timestamp;
    }
    return absl::OkStatus();
  }

  asio::awaitable<absl::StatusOr<uint64_t>> MakeAsync(
      WriteSet& writes, std::optional<PendingCommits::Entry>& pending) override {
    // A prewrite that is refused may write rollback records.
    if (std::ranges::none_of(writes.modifies(), PutsLock)) co_return 0;
    if (!is_allowed_) has_ordinary_lock_ = true;
    if (has_ordinary_lock_) co_return 0;
    std::vector<std::string> keys;
    for (const kvrpcpb::Mutation& mutation : request_.mutations()) keys.push_back(mutation.key());
    // A reader with a later timestamp arrives after this, and finds the keys here or their locks.
    pending.emplace(parts_.commits.Add(std::move(keys), start_));
    const absl::StatusOr<uint64_t> timestamp = co_await parts_.new_timestamp();
    TKV_CO_ASSIGN_OR_RETURN(const uint64_t lowest, LowestCommit(writes));
    if (!timestamp.ok() || *timestamp < lowest || *timestamp > parts_.rules.max_commit_ts) {
      if (parts_.rules.needs_async_commit) co_return NoAsyncTimestamp();
      has_ordinary_lock_ = true;
      co_return 0;
    }
    pending->SetTimestamp(*timestamp);
    TKV_CO_ASSIGN_OR_RETURN(writes, WithAsyncLocks(writes, *timestamp));
    co_return *timestamp;
  }

  void NoteWritten(uint64_t timestamp) override {
    minimum_ = std::max(minimum_, timestamp);
    ++writes_;
  }

  absl::StatusOr<uint64_t> MinCommitTimestamp() const override {
    if (commit_ != 0) return commit_;
    // A request that only checks keys leaves no ordinary lock, so it must not cause a fallback.
    if (request_.mutations().empty()) return std::max(request_.min_commit_ts(), start_ + 1);
    if (!has_ordinary_lock_) return minimum_;
    if (!parts_.rules.needs_async_commit) return 0;
    return FailedPrecondition("transaction ", start_, " has locks without async commit");
  }

 private:
  // Returns the lowest commit timestamp that the client and the readers of pessimistic locks allow.
  absl::StatusOr<uint64_t> LowestCommit(const WriteSet& writes) const {
    uint64_t lowest = std::max(start_ + 1, request_.min_commit_ts());
    for (const Modify& modify : writes.modifies()) {
      if (!PutsLock(modify)) continue;
      TKV_ASSIGN_OR_RETURN(const LockRecord lock, DecodeLock(modify.value));
      lowest = std::max(lowest, lock.min_commit_ts);
    }
    return lowest;
  }

  absl::StatusOr<WriteSet> WithAsyncLocks(const WriteSet& writes, uint64_t timestamp) const {
    const std::string primary = EncodeBytes(request_.primary_lock());
    WriteSet async;
    for (const Modify& modify : writes.modifies()) {
      if (modify.type == Modify::Type::kDelete) {
        async.Delete(modify.column_family, modify.key);
      } else if (!PutsLock(modify)) {
        async.Put(modify.column_family, modify.key, modify.value);
      } else {
        TKV_ASSIGN_OR_RETURN(LockRecord lock, DecodeLock(modify.value));
        lock.is_async = true;
        lock.min_commit_ts = timestamp;
        if (modify.key == primary) {
          lock.secondaries.assign(request_.secondaries().begin(), request_.secondaries().end());
        }
        async.Put(ColumnFamily::kLock, modify.key, Encode(lock));
      }
    }
    // The engine inserts several records of one column family faster than alternating ones.
    std::ranges::stable_sort(async.mutable_modifies(), {}, &Modify::column_family);
    return async;
  }

  const AsyncExtension::PrewriteParts parts_;
  const kvrpcpb::PrewriteRequest& request_ = parts_.request;
  const uint64_t start_ = request_.start_version();
  const bool is_allowed_;
  std::atomic<uint64_t>& writes_;

  bool has_ordinary_lock_ = false;
  uint64_t minimum_ = 0;  // the largest min_commit_ts at the keys of the request
  uint64_t commit_ = 0;   // if one of them is committed
};

}  // namespace

std::unique_ptr<AsyncLocks> NewAsyncLocks(const AsyncExtension::PrewriteParts& parts,
                                          bool is_allowed, std::atomic<uint64_t>& writes) {
  return std::make_unique<AsyncLockMaker>(parts, is_allowed, writes);
}

}  // namespace tinykv::txn
