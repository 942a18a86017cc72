// HistoryGuard is a storage that knows the breaks in the history of its keys (deleted_ranges.h). It
// keeps this promise: all reads of a key at one timestamp have the same result, or fail.
//
// A leader changes old versions only in these steps:
//
//   1. Begin a Change. Readers of its range get "server is busy" from now on.
//   2. Let the scheduler record a break at a new timestamp, and Learn() it. Earlier readers fail.
//   3. Write, in the term in which step 1 began. Then end the Change.
//
// So a later timestamp is never read before the change is complete. Each new leader asks for the
// breaks before its first read. Other reads need no call.
//
// Thread-safety: safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "common/base/mutex.h"
#include "common/storage/storage.h"
#include "proto/rangepb.pb.h"

namespace tinykv::txn {

class HistoryGuard final : public Storage {
 public:
  // Returns the breaks that the scheduler knows.
  using AskBreaks = std::function<asio::awaitable<absl::StatusOr<rangepb::DeletedRanges>>()>;

  // View is what the guard knows at one moment.
  struct View {
    rangepb::DeletedRanges breaks = {};
    std::map<uint64_t, rangepb::DeletedRange> changing = {};  // by the numbers of the changes

    // Errors: kFailedPrecondition after a break; "server is busy" during a change.
    absl::Status CheckRead(const rangepb::DeletedRange& keys, uint64_t timestamp) const;
  };

  // Change keeps readers out of a range while it exists. The guard must outlive it.
  class Change {
   public:
    Change(HistoryGuard& guard, const rangepb::DeletedRange& keys);
    ~Change();
    Change(const Change&) = delete;
    Change& operator=(const Change&) = delete;

   private:
    HistoryGuard& guard_;
    uint64_t number_ = 0;
  };

  // `storage` must outlive this object.
  HistoryGuard(Storage& storage, AskBreaks ask) : storage_(storage), ask_(std::move(ask)) {}

  // Additional error: kFailedPrecondition if `writes` lock or commit new keys for a transaction
  // that began before their restore or recovery. It could not notice a conflict with that.
  asio::awaitable<absl::Status> Write(const kvrpcpb::Context& context, WriteSet writes) override;
  // Additional error: "server is busy" if the breaks are unknown.
  asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> Reader(
      const kvrpcpb::Context& context) override;

  void Learn(const rangepb::DeletedRanges& breaks);

  // Returns null if nothing concerns a read at `timestamp`, which is the usual case. A read must
  // pass both the view from before it opens its reader and a view from after that.
  std::shared_ptr<const View> ViewFor(uint64_t timestamp) const;

 private:
  asio::awaitable<absl::Status> CheckAndWrite(kvrpcpb::Context context, WriteSet writes,
                                              uint64_t start);
  void Publish(View next) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  Storage& storage_;
  const AskBreaks ask_;
  // Reads and transactions from these timestamps on need no check.
  std::atomic<uint64_t> reads_from_ = 0;
  std::atomic<uint64_t> transactions_from_ = 0;

  mutable Mutex mutex_;
  std::shared_ptr<const View> view_ ABSL_GUARDED_BY(mutex_) = std::make_shared<View>();
  uint64_t changes_ ABSL_GUARDED_BY(mutex_) = 0;
  std::string learned_last_ ABSL_GUARDED_BY(mutex_);

  Mutex terms_mutex_;
  // By region, the term of the leader that has learned the breaks here.
  absl::flat_hash_map<uint64_t, uint64_t> terms_ ABSL_GUARDED_BY(terms_mutex_);
};

}  // namespace tinykv::txn
