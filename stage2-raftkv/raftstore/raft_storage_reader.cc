// This file finds the region of a request, and creates readers for it.
#include <algorithm>
#include <string>
#include <utility>

#include "common/base/read_budget.h"
#include "common/base/status.h"
#include "common/storage/region_error.h"
#include "stage1-standalone/engine_access.h"
#include "stage2-raftkv/raftstore/raft_storage.h"
#include "stage2-raftkv/raftstore/read_counts.h"
#include "stage2-raftkv/raftstore/region.h"

namespace tinykv {
namespace {

// Turns damage into an error after which clients try again, if other stores have the data. By then,
// another store leads the region, or the block is repaired (extras/repairs.h). The engine
// treats a block that the disk cannot read like one with a wrong checksum, but keeps the disk's
// error.
absl::Status RetryAfterDamage(absl::Status status, const metapb::Region& region) {
  const bool is_damage =
      absl::IsDataLoss(status) || absl::IsInternal(status) || absl::IsPermissionDenied(status);
  if (!is_damage || region.peers_size() < 2) return status;
  return ServerIsBusy("a block is damaged, and the store tries to restore it from other stores");
}

// RegionIterator is an iterator of a RegionReader.
//
// Thread-safety: none.
class RegionIterator final : public EngineIterator {
 public:
  RegionIterator(std::unique_ptr<lsm::Iterator> iterator, raftstore::ReadPermit permit)
      : EngineIterator(std::move(iterator)), permit_(std::move(permit)) {}

  absl::Status status() const override {
    return RetryAfterDamage(EngineIterator::status(), permit_->description);
  }

 private:
  const raftstore::ReadPermit permit_;
};

// RegionReader reads the keys of a region from a snapshot of the kv engine.
//
// Thread-safety: safe, except for its iterators.
class RegionReader final : public StorageReader {
 public:
  RegionReader(lsm::DB& kv, raftstore::ReadPermit permit,
               std::unique_ptr<const lsm::Snapshot> snapshot)
      : kv_(kv), permit_(std::move(permit)), snapshot_(std::move(snapshot)) {}

  kvrpcpb::Context context() const override {
    kvrpcpb::Context context;
    context.set_region_id(region().id());
    *context.mutable_region_epoch() = region().region_epoch();
    *context.mutable_peer() = permit_->peer;
    context.set_term(permit_->term);
    return context;
  }

  absl::Status Covers(std::string_view key) const override {
    return raftstore::CheckKey(key, region());
  }

  absl::StatusOr<std::optional<std::string>> Get(ColumnFamily column_family,
                                                 std::string_view key) override {
    raftstore::ReadCountsOfProcess().gets.Add();
    TKV_RETURN_IF_ERROR(Covers(key));
    auto value = kv_.Get({.snapshot = snapshot_.get()}, EngineId(column_family), key);
    if (!value.ok()) return RetryAfterDamage(value.status(), region());
    ReadBudget* const budget = ReadBudget::Current();
    const size_t bytes = value->has_value() ? (*value)->size() : 0;
    if (budget != nullptr && !budget->Spend(ReadBudget::kStepsOfSeek, bytes))
      return budget->status();
    return value;
  }

  std::unique_ptr<StorageIterator> NewIterator(ColumnFamily column_family,
                                               const IterateOptions& options) override {
    raftstore::ReadCountsOfProcess().iterators.Add();
    // The iterator needs the narrower of the region's bounds and the requested bounds.
    std::string lower = std::max(options.lower_bound.value_or(""), region().start_key());
    std::optional<std::string> upper = raftstore::EndOf(region());
    if (options.upper_bound && (!upper || *options.upper_bound < *upper)) {
      upper = options.upper_bound;
    }
    return std::make_unique<RegionIterator>(kv_.NewIterator({.snapshot = snapshot_.get(),
                                                             .lower_bound = std::move(lower),
                                                             .upper_bound = std::move(upper),
                                                             .prefix = options.prefix,
                                                             .budget = ReadBudget::Current()},
                                                            EngineId(column_family)),
                                            permit_);
  }

 private:
  const metapb::Region& region() const { return permit_->description; }

  lsm::DB& kv_;
  const raftstore::ReadPermit permit_;
  std::unique_ptr<const lsm::Snapshot> snapshot_;
};

}  // namespace

absl::StatusOr<raft_cmdpb::RaftRequestHeader> RaftStorage::HeaderOf(
    const kvrpcpb::Context& context) const {
  if (context.has_peer() && context.peer().store_id() != store_.id()) {
    return raftstore::StoreNotMatch(context.peer().store_id(), store_.id());
  }
  const auto view = store_.views().Find(context.region_id());
  if (view == nullptr) {
    if (!store_.status().ok()) return ServerIsBusy(MessageOf(store_.status()));
    return raftstore::RegionNotFound(context.region_id(), store_.id());
  }
  raft_cmdpb::RaftRequestHeader header;
  header.set_region_id(view->description.id());
  if (context.has_peer()) *header.mutable_peer() = context.peer();
  // A client that names a region must know its epoch. Otherwise, it would take the end of a region
  // that was split for the end of the data. No region has version 0.
  if (context.region_id() != 0 || context.has_region_epoch()) {
    *header.mutable_region_epoch() = context.region_epoch();
  }
  header.set_term(context.term());
  header.set_read_ts(context.read_ts());
  if (context.has_ticket()) *header.mutable_ticket() = context.ticket();
  return header;
}

std::unique_ptr<StorageReader> RaftStorage::ReadUnderLease(
    const raft_cmdpb::RaftRequestHeader& header) const {
  auto view = store_.views().Find(header.region_id());
  if (view == nullptr || !view->HoldsLease(clock_.Now())) return nullptr;
  if (!view->Covers(header.read_ts())) return nullptr;
  // If the request does not match `view`, return null. Then the store's actor checks the request.
  if (header.has_peer() && header.peer().id() != view->peer.id()) return nullptr;
  // Like the actor, accept the previous term. A scheduler keeps sending it after a re-election.
  if (header.term() > 0 && header.term() != view->term && header.term() + 1 != view->term) {
    return nullptr;
  }
  if (!raftstore::CheckVersion(header, view->description).ok()) return nullptr;
  // Check the lease again after taking the snapshot. If it still holds, the snapshot is current.
  auto snapshot = kv_.NewSnapshot();
  if (!view->HoldsLease(clock_.Now())) return nullptr;
  view->NoteRead();
  return MakeRegionReader(std::move(view), std::move(snapshot));
}

std::unique_ptr<StorageReader> RaftStorage::MakeRegionReader(
    raftstore::ReadPermit permit, std::unique_ptr<const lsm::Snapshot> snapshot) const {
  return std::make_unique<RegionReader>(kv_, std::move(permit), std::move(snapshot));
}

}  // namespace tinykv
