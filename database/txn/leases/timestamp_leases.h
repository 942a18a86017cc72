// TimestampLeases is a storage that lets the leader of a region answer the reads of transactions
// by itself, although its clock may be wrong. Its lease is a period of timestamps, not of time.
//
// There are two rules. L is kLengthMillis.
//   1. A leader answers a read at a timestamp up to its *horizon* by itself. The horizon is T + L,
//      where the store had got T from the scheduler before a round of heartbeats began that a
//      majority has answered. Any other read waits for such a round, which also moves the horizon
//      (raftstore/region_view.h).
//   2. A new leader takes a timestamp S after its election. It handles no prewrite, restore or
//      deletion of a range until the scheduler has given out a timestamp of at least S + L.
//
// A read at timestamp R under rule 1 misses no commit up to R, even if its leader was replaced:
//   a. The old leader's majority has a member in common with the voters of each later leader. This
//      member has answered the round before it voted. So T was given out before S, and
//      R <= T + L < S + L. A region that a split or a merge creates also has a later leader: the
//      old one gets no horizon for these keys once that change is in its log.
//   b. A commit timestamp is taken after the prewrites of its transaction have begun. By rule 2,
//      it is above S + L if a later leader has handled one of them, and so it is above R.
//   c. So the old leader or an earlier one has handled the prewrite of each commit up to R. The old
//      leader has its lock or its version, or has it among the pending commits, which reads await.
// The proof needs only that timestamps grow. It uses the clock only to order events of one process.
// The lease of Raft must hold as well, so that a leader that is cut off soon stops answering.
//
// Context::read_ts() says which rule applies to a reader:
//   - A snapshot, the check of a serializable transaction, a commit and a pessimistic lock have
//     their own timestamp there. Nothing that they write changes what an older snapshot sees.
//   - A prewrite has kTentativeRead, which any horizon covers, and follows rule 2. Raft refuses its
//     write if another store has led since. Without a write or a conflict, it waits for a round.
//   - All other requests have 0. They wait for a round of heartbeats, and follow rule 2.
//
// Thread-safety: safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>
#include <utility>

#include "common/base/mutex.h"
#include "common/env/clock.h"
#include "common/env/executor.h"
#include "common/storage/storage.h"
#include "stage2-raftkv/raftstore/region_view.h"
#include "stage4-txn/txn/extras/one_phase.h"

namespace tinykv::txn {

class TimestampLeases final : public Storage {
 public:
  // This is no setting, because all stores must agree on it. A longer lease would need fewer rounds
  // of heartbeats, but writers would wait for longer after each election.
  static constexpr uint64_t kLengthMillis = 200;

  // Requests that have waited continue on `executor`. All references must outlive this object.
  TimestampLeases(Storage& storage, raftstore::RegionViews& views, TimestampSource new_timestamp,
                  const Clock& clock, Executor& executor)
      : storage_(storage),
        views_(views),
        new_timestamp_(std::move(new_timestamp)),
        clock_(clock),
        executor_(executor) {}
  // Waits for the request to the scheduler that may run in the background.
  ~TimestampLeases() override;

  asio::awaitable<absl::Status> Write(const kvrpcpb::Context& context, WriteSet writes) override {
    return storage_.Write(context, std::move(writes));
  }
  // Errors: those of the storage; "server is busy" if rule 2 takes too long.
  asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> Reader(
      const kvrpcpb::Context& context) override;

 private:
  // A Sample is a timestamp that the store has requested at the time `asked`.
  struct Sample {
    Duration asked = {};
    uint64_t timestamp = 0;
  };

  // Returns a reader, but only after the leases of earlier leaders have ended (rule 2).
  asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> ReaderAfterOldLeases(
      const kvrpcpb::Context& context);
  // Returns how far the timestamps must still advance for a leader that was elected at `elected`.
  Duration TimeLeft(Duration elected);
  // Takes a sample in the background, unless one is under way or was just taken.
  void Refresh();
  asio::awaitable<absl::Status> TakeSample();

  Storage& storage_;
  raftstore::RegionViews& views_;
  const TimestampSource new_timestamp_;
  const Clock& clock_;
  Executor& executor_;

  std::atomic<uint64_t> latest_ = 0;  // the highest timestamp of all samples
  // Rule 2 is met for all leaders that were elected before this time.
  std::atomic<Duration> settled_before_ = Duration::min();
  Mutex mutex_;
  CondVar refreshed_;
  std::deque<Sample> samples_ ABSL_GUARDED_BY(mutex_);  // those that are less than L below latest_
  bool is_refreshing_ ABSL_GUARDED_BY(mutex_) = false;
  Duration next_refresh_ ABSL_GUARDED_BY(mutex_) = Duration::min();
};

}  // namespace tinykv::txn
