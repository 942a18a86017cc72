// SerializableCalls checks whether the reads of a transaction still hold at its commit timestamp.
//
// The check is a read at that timestamp, so it misses no earlier commit, for the same reasons:
//   1. A two-phase or an async commit has its locks in place, or its keys are pending.
//   2. A one-phase commit is pending before it takes its timestamp. A check waits only for those
//      with earlier timestamps, so two one-phase commits never wait for each other.
//   3. Garbage collection and breaks in the history can erase a change. The check fails after both.
// It leaves no trace, so readers of the same key do not hinder each other.
//
// A one-phase commit skips the search for changes of a key that it writes without a pessimistic
// lock. Its prewrite has found no commit there since the start, and holds the latch until the
// write. But a prewrite does not notice the deletion of a range, so rule 3 needs these keys, too.
//
// Thread-safety: safe.
#pragma once

#include "database/history/history_guard.h"
#include "database/txn/serializable/reservations.h"
#include "stage2-raftkv/raftstore/region_view.h"
#include "stage4-txn/txn/txn_handlers.h"

namespace tinykv::txn {

class SerializableCalls final : public SerializableExtension {
 public:
  struct Parts {
    TxnHandlers& handlers;
    const Clock& clock;
    Executor& executor;
    // Both are null in a store without a scheduler, which has all keys.
    const HistoryGuard* history = nullptr;
    const raftstore::RegionViews* regions = nullptr;
  };
  using Answer = asio::awaitable<absl::StatusOr<kvextpb::RangesResponse>>;

  // Becomes the extension of the handlers. All parts must outlive this object.
  explicit SerializableCalls(const Parts& parts) : parts_(parts) {
    parts.handlers.set_serializable_extension(*this);
  }

  Answer KvCheckReads(const kvextpb::RangesRequest& request);
  Answer KvReserve(const kvextpb::RangesRequest& request);
  void ListReservations(kvextpb::LockWaitsResponse& response) { reservations_.List(response); }

  asio::awaitable<absl::StatusOr<std::optional<kvrpcpb::KeyError>>> CheckInCommit(
      const kvrpcpb::Context& context, const kvrpcpb::PrewriteRequest& request,
      uint64_t commit) override;
  bool HasReservations() const override { return !reservations_.empty(); }
  asio::awaitable<absl::StatusOr<uint64_t>> AwaitReservations(std::vector<std::string> keys,
                                                              uint64_t start,
                                                              Duration timeout) override {
    return reservations_.Await(std::move(keys), start, timeout);
  }

 private:
  using Ranges = google::protobuf::RepeatedPtrField<kvrpcpb::Range>;

  Answer Check(kvextpb::RangesRequest request);
  // Removes the keys that lie beyond the region of `reader`. If there were any, returns its end.
  absl::StatusOr<std::string> CutAtRegionEnd(const StorageReader& reader, Ranges& ranges) const;
  // Errors: those of HistoryGuard::View::CheckRead().
  absl::Status CheckHistory(const Ranges& ranges, uint64_t start) const;

  const Parts parts_;
  Reservations reservations_{parts_.clock, parts_.executor};
};

}  // namespace tinykv::txn
