#include "database/tikv/tikv_reads.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "common/base/key_codec.h"
#include "common/base/read_budget.h"
#include "common/base/status.h"
#include "database/txn/large_data/direct_scan.h"
#include "stage4-txn/mvcc/mvcc_scanner.h"
#include "stage4-txn/txn/get.h"

namespace tinykv::txn {
namespace {

constexpr uint32_t kListedLocksMax = 10'240;

// TikvRead applies the options of one request to the results of Get() and ScanDirectly().
class TikvRead {
 public:
  TikvRead(StorageReader& reader, const kvrpcpb::Context& context, uint64_t timestamp,
           bool needs_commit_ts)
      : reader_(reader),
        options_(AdditionsOf(context)),
        timestamp_(timestamp),
        needs_commit_ts_(needs_commit_ts) {
    // A lock does not have the commit timestamp, so such a read waits until it is resolved.
    if (needs_commit_ts) options_.clear_committed_locks();
    std::sort(options_.mutable_committed_locks()->begin(),
              options_.mutable_committed_locks()->end());
  }

  // Sets the value or the error of `pair`, and returns true. Returns false if the key is missing.
  absl::StatusOr<bool> ReadKey(const std::string& key, lockpb::KvPair& pair) const {
    if (!HasPlainIsolation()) {
      TKV_ASSIGN_OR_RETURN(auto conflict, FindChange({.start = key, .end = key + '\0'}));
      if (conflict) {
        *pair.mutable_error() = *std::move(conflict);
        return true;
      }
    }
    TKV_ASSIGN_OR_RETURN(auto found, Get(MvccReader(reader_), key, timestamp_));
    if (found.has_error()) return ReadLocked(key, pair);
    if (found.not_found()) return false;
    pair.set_value(std::move(*found.mutable_value()));
    if (needs_commit_ts_) {
      TKV_ASSIGN_OR_RETURN(const CommitSummary version, ReadLastChange(reader_, key, timestamp_));
      pair.set_commit_ts(version.commit);
    }
    return true;
  }

  absl::StatusOr<lockpb::ScanResponse> ReadRange(const lockpb::ScanRequest& request,
                                                 KeyRange range) const {
    TKV_ASSIGN_OR_RETURN(lockpb::ScanResponse response, ReadPages(request, range));
    if (HasPlainIsolation() || request.limit() == 0) return response;
    if (std::cmp_equal(response.pairs_size(), request.limit())) {
      const std::string& last = response.pairs().rbegin()->key();
      (request.reverse() ? range.start : range.end) = request.reverse() ? last : last + '\0';
    }
    TKV_ASSIGN_OR_RETURN(auto conflict, FindChange(range));
    if (conflict) {
      response.Clear();
      *response.mutable_failure() = *std::move(conflict);
    }
    return response;
  }

 private:
  bool HasPlainIsolation() const {
    return options_.isolation_level() == lockpb::ContextAdditions::Snapshot ||
           options_.isolation_level() == lockpb::ContextAdditions::ReadCommitted;
  }

  // Does what ReadKey() does, for a key whose lock blocks the read.
  absl::StatusOr<bool> ReadLocked(const std::string& key, lockpb::KvPair& pair) const {
    TKV_ASSIGN_OR_RETURN(const auto lock, MvccReader(reader_).GetLock(key));
    if (!lock) return Internal("key ", Quote(key), " has an error, but no lock");
    const auto& committed = options_.committed_locks();
    if (!std::binary_search(committed.begin(), committed.end(), lock->start)) {
      *pair.mutable_error() = LockedBy(key, *lock);
      return true;
    }
    if (lock->kind == RecordKind::kDelete) return false;
    TKV_ASSIGN_OR_RETURN(*pair.mutable_value(),
                         ValueOf(reader_, key, {lock->kind, lock->start, lock->short_value}));
    return true;
  }

  // Scans until the limit is reached, because a shorter response means that the region has no more.
  absl::StatusOr<lockpb::ScanResponse> ReadPages(const lockpb::ScanRequest& request,
                                                 const KeyRange& range) const {
    kvrpcpb::ScanRequest rest;
    rest.set_start_key(range.start);
    rest.set_end_key(range.end);
    rest.set_reverse(request.reverse());
    rest.set_limit(request.limit());
    rest.set_version(timestamp_);
    rest.set_key_only(request.key_only());
    const auto is_full = [most = size_t{ReadBudget::kPageBytes}](size_t size) {
      return size >= most;
    };
    const uint64_t step = std::max(request.sample_step(), 1U);
    lockpb::ScanResponse response;
    uint64_t seen = 0;
    size_t bytes = 0;
    while (true) {
      TKV_ASSIGN_OR_RETURN(kvrpcpb::ScanResponse page, ScanDirectly(reader_, rest, is_full));
      for (kvrpcpb::KvPair& found : *page.mutable_pairs()) {
        lockpb::KvPair pair;
        pair.set_allocated_key(found.release_key());
        pair.set_allocated_value(found.release_value());
        if (found.has_error()) {
          TKV_ASSIGN_OR_RETURN(const bool exists, ReadLocked(pair.key(), pair));
          if (!exists) continue;
        }
        if (!pair.has_error() && seen++ % step != 0) continue;
        if (request.key_only()) pair.set_allocated_value(nullptr);
        TKV_RETURN_IF_ERROR(CheckReadSize(bytes));
        bytes += sizeof(pair) + pair.key().size() + pair.value().size();
        *response.add_pairs() = std::move(pair);
        if (std::cmp_equal(response.pairs_size(), request.limit())) return response;
      }
      if (page.resume_key().empty()) return response;
      request.reverse() ? rest.set_end_key(page.resume_key())
                        : rest.set_start_key(page.resume_key());
    }
  }

  // Returns a conflict if a key of `range` has changed since the timestamp, or is about to.
  absl::StatusOr<std::optional<lockpb::KeyError>> FindChange(const KeyRange& range) const {
    if (options_.isolation_level() != lockpb::ContextAdditions::CheckTimestamp) {
      return InvalidArgument("TinyKV has no isolation level ", int{options_.isolation_level()});
    }
    const auto conflict = [&](const std::string& key, const CommitSummary& winner) {
      return ErrorOf({key, std::string(), timestamp_, winner, lockpb::WriteConflict::RcCheckTs});
    };
    const auto writes = [](const LockedKey& met) { return met.lock.kind != RecordKind::kLock; };
    TKV_ASSIGN_OR_RETURN(const auto locks,
                         MvccReader(reader_).GetLocks(range, {.limit = 1}, writes));
    if (!locks.empty()) return conflict(locks[0].key, {.start = locks[0].lock.start});
    const auto at = reader_.NewIterator(ColumnFamily::kWrite, BoundsOf(range));
    for (at->SeekToFirst(); at->Valid();) {
      TKV_ASSIGN_OR_RETURN(const VersionKey newest, DecodeVersionKey(at->key()));
      if (newest.timestamp > timestamp_) {
        TKV_ASSIGN_OR_RETURN(const CommitSummary last,
                             ReadLastChange(reader_, newest.key, kAfterAllCommits));
        if (last.commit > timestamp_) return conflict(newest.key, last);
      }
      SkipTo(*at, {.key = newest.key + '\0', .timestamp = kAfterAllCommits});
    }
    TKV_RETURN_IF_ERROR(at->status());
    return std::nullopt;
  }

  StorageReader& reader_;
  lockpb::ContextAdditions options_;
  const uint64_t timestamp_;
  const bool needs_commit_ts_;
};

}  // namespace

TikvAnswer<lockpb::GetResponse> TikvGet(TxnHandlers& handlers, const lockpb::GetRequest& request) {
  std::vector<const std::string*> keys(1, &request.key());
  TKV_CO_ASSIGN_OR_RETURN(
      const auto reader,
      co_await handlers.ReaderAtSingleKeys(request.context(), std::move(keys), request.version()));
  const TikvRead read(*reader, request.context(), request.version(), request.need_commit_ts());
  lockpb::KvPair pair;
  TKV_CO_ASSIGN_OR_RETURN(const bool is_found, read.ReadKey(request.key(), pair));
  lockpb::GetResponse response;
  response.set_not_found(!is_found);
  response.set_allocated_error(pair.release_error());
  response.set_allocated_value(pair.release_value());
  response.set_commit_ts(pair.commit_ts());
  co_return response;
}

TikvAnswer<lockpb::BatchGetResponse> TikvBatchGet(TxnHandlers& handlers,
                                                  const lockpb::BatchGetRequest& request) {
  std::vector<const std::string*> keys;
  for (const std::string& key : request.keys()) keys.push_back(&key);
  TKV_CO_ASSIGN_OR_RETURN(
      const auto reader,
      co_await handlers.ReaderAtSingleKeys(request.context(), std::move(keys), request.version()));
  const TikvRead read(*reader, request.context(), request.version(), request.need_commit_ts());
  lockpb::BatchGetResponse response;
  size_t bytes = 0;
  for (const std::string& key : request.keys()) {
    lockpb::KvPair pair;
    TKV_CO_ASSIGN_OR_RETURN(const bool is_found, read.ReadKey(key, pair));
    if (!is_found) continue;
    pair.set_key(key);
    TKV_CO_RETURN_IF_ERROR(CheckReadSize(bytes));
    bytes += sizeof(pair) + pair.ByteSizeLong();
    *response.add_pairs() = std::move(pair);
  }
  co_return response;
}

TikvAnswer<lockpb::ScanResponse> TikvScan(TxnHandlers& handlers,
                                          const lockpb::ScanRequest& request) {
  KeyRange range = {.start = request.start_key(), .end = request.end_key()};
  if (request.reverse()) std::swap(range.start, range.end);
  TKV_CO_ASSIGN_OR_RETURN(const auto reader,
                          co_await handlers.ReaderAt(request.context(), range, request.version()));
  // A reverse scan may start at the end of the region.
  if (!request.reverse()) TKV_CO_RETURN_IF_ERROR(reader->Covers(EncodeBytes(range.start)));
  const TikvRead read(*reader, request.context(), request.version(), /*needs_commit_ts=*/false);
  co_return read.ReadRange(request, std::move(range));
}

TikvAnswer<lockpb::ScanLockResponse> TikvScanLock(TxnHandlers& handlers,
                                                  const tikvpb::ScanLockRequest& request) {
  kvrpcpb::ScanLockRequest search;
  *search.mutable_context() = request.context();
  search.set_max_version(request.max_version());
  search.set_start_key(request.start_key());
  const bool is_limited = request.limit() != 0 && request.limit() <= kListedLocksMax;
  const size_t limit = is_limited ? request.limit() : kListedLocksMax + 1;
  TKV_CO_ASSIGN_OR_RETURN(const auto locks,
                          co_await handlers.KvScanLockInDetail(search, request.end_key(), limit));
  if (locks.size() > kListedLocksMax) {
    co_return ResourceExhausted("there are too many locks; set a limit of at most ",
                                kListedLocksMax);
  }
  lockpb::ScanLockResponse response;
  for (const auto& [key, lock] : locks) *response.add_locks() = InfoOf(key, lock);
  co_return response;
}

}  // namespace tinykv::txn
