// Students write the Committer, so the check lies between it and the cluster. It runs when the
// Committer wants to commit the primary key, because all writes are locked then, and the timestamp
// is known. If it fails, the Committer gets the answer for a lost lock, and rolls back.
#include "database/client/serializable_commit.h"

#include <atomic>
#include <string>
#include <utility>
#include <variant>

#include "common/base/mutex.h"
#include "common/base/status.h"
#include "common/client/txn/transaction.h"
#include "database/client/range_calls.h"

namespace tinykv {
namespace {

// A transaction that has read more does not try a one-phase commit.
constexpr size_t kReadBytesOfPrewriteMax = 128 << 10;

class RecordedRanges final : public RecordedReads {
 public:
  void Add(std::string start, std::string end) override {
    MutexLock lock(mutex_);
    keys_.Add(std::move(start), std::move(end));
  }

  std::map<std::string, std::string> Ranges() override { return Copy().ranges(); }

  RangeSet Copy() {
    MutexLock lock(mutex_);
    return keys_;
  }

 private:
  Mutex mutex_;
  RangeSet keys_ ABSL_GUARDED_BY(mutex_);
};

class SerializableCommit final : public TimedCommit {
 public:
  SerializableCommit(Services& shared, const Transaction& txn, Duration end, RangeSet reads)
      : TimedCommit(shared, txn, end), shared_(shared), reads_(std::move(reads)) {}

  asio::awaitable<absl::StatusOr<uint64_t>> Conclude(absl::StatusOr<uint64_t> result) override {
    if (failure_.ok()) co_return result;
    co_return failure_;
  }

 protected:
  asio::awaitable<absl::StatusOr<TxnResponse>> Send(KeySpan keys, TxnRequest request) override {
    if (auto* const prewrite = std::get_if<kvrpcpb::PrewriteRequest>(&request)) {
      AddReads(*prewrite);
    } else if (auto* const commit = std::get_if<kvrpcpb::CommitRequest>(&request)) {
      if (commit->start_version() == start() && commit->commit_version() > checked_until_) {
        return CheckAndCommit(std::move(keys), std::move(*commit));
      }
    }
    return TimedCommit::Send(std::move(keys), std::move(request));
  }

 private:
  void AddReads(kvrpcpb::PrewriteRequest& request) {
    kvrpcpb::SerializableReads& reads = *request.mutable_reads();
    if (request.key_count() != 0 && reads_.bytes() <= kReadBytesOfPrewriteMax) {
      reads.set_key_count(request.key_count());
      for (const auto& [first, end] : reads_.ranges()) {
        kvrpcpb::Range& range = *reads.add_ranges();
        range.set_start_key(first);
        range.set_end_key(end);
      }
    }
    request.clear_key_count();
    request.clear_min_commit_ts();
  }

  asio::awaitable<absl::StatusOr<TxnResponse>> CheckAndCommit(KeySpan keys,
                                                              kvrpcpb::CommitRequest commit) {
    kvextpb::RangesRequest check;
    check.set_start_version(start());
    check.set_commit_version(commit.commit_version());
    const Duration timeout = shared_.EndFromNow() - shared_.clock.Now();
    failure_.Update(co_await CallForRanges(shared_, reads_, std::move(check), timeout));
    if (!failure_.ok()) {
      RenewGrace();  // for the rollback
      kvrpcpb::CommitResponse refusal;
      refusal.mutable_error()->set_retryable("the check of the reads has failed");
      co_return refusal;
    }
    checked_until_ = commit.commit_version();
    Renew();
    co_return co_await TimedCommit::Send(std::move(keys), std::move(commit));
  }

  Services& shared_;
  const RangeSet reads_;
  std::atomic<uint64_t> checked_until_ = 0;
  absl::Status failure_;  // Only the commit of the primary key sets it.
};

}  // namespace

std::shared_ptr<RecordedReads> NewRecordedReads() { return std::make_shared<RecordedRanges>(); }

RangeSet KeysReadIn(const Transaction& txn) {
  return txn.reads() != nullptr ? static_cast<RecordedRanges*>(txn.reads())->Copy() : RangeSet();
}

std::shared_ptr<TimedCommit> NewSerializableCommit(Services& services, const Transaction& txn,
                                                   Duration end) {
  RangeSet reads = KeysReadIn(txn);
  if (reads.ranges().empty()) return nullptr;
  return std::make_shared<SerializableCommit>(services, txn, end, std::move(reads));
}

}  // namespace tinykv
