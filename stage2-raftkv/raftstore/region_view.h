// RegionView shows a region to threads other than the store's actor. With it, a leader can serve
// reads without asking the actor.
//
// While the leader lease holds, no other member can be leader (Raft thesis 6.4.1). So every
// acknowledged write is in this store's kv engine: this leader applies its writes here before it
// answers them, and gets no lease before it has applied all writes of earlier leaders. A reader
// must first take a snapshot of the engine, and then check the lease. If the lease still holds, it
// also held when the snapshot was taken.
//
// A lease is only as good as the clocks. So a server that does not trust them also gives the view a
// *horizon*: the highest timestamp at which a transaction may read under the lease. All other reads
// ask a majority. database/txn/leases/timestamp_leases.h explains why this needs no clock.
//
// Thread-safety: safe.
#pragma once

#include <atomic>
#include <memory>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "common/base/mutex.h"
#include "common/env/clock.h"
#include "proto/metapb.pb.h"
#include "stage2-raftkv/raft/types.h"
#include "stage2-raftkv/raftstore/engines.h"

namespace tinykv::raftstore {

struct RegionView {
  RegionView(metapb::Region region, metapb::Peer self, raft::Term in_term)
      : description(std::move(region)), peer(std::move(self)), term(in_term) {}

  const metapb::Region description;
  const metapb::Peer peer;
  const raft::Term term;

  // Sets the end of the lease; 0 means that there is none. Only the store's actor calls this.
  void SetLease(Duration until) { lease_until_.store(until.count(), std::memory_order_release); }
  bool HoldsLease(Duration now) const {
    return now.count() < lease_until_.load(std::memory_order_acquire);
  }

  // Sets the horizon. Until the first call, there is none, and the lease covers all reads.
  void SetHorizon(uint64_t timestamp) { horizon_.store(timestamp, std::memory_order_release); }
  uint64_t horizon() const { return horizon_.load(std::memory_order_acquire); }
  // Returns whether the horizon covers a read with this kvrpcpb::Context::read_ts().
  bool Covers(uint64_t read_ts) const { return (read_ts == 0 ? UINT64_MAX : read_ts) <= horizon(); }

  // These keep a time after the election of this peer. It is Duration::max() for a follower.
  void SetLeadsSince(Duration time) { leads_since_.store(time, std::memory_order_release); }
  Duration leads_since() const { return leads_since_.load(std::memory_order_acquire); }

  // Notes that a reader has used the lease.
  void NoteRead() const {
    if (was_read_.load(std::memory_order_relaxed)) return;
    was_read_.store(true, std::memory_order_relaxed);
  }
  // Returns whether NoteRead() was called since the last call of this function.
  bool TakeReads() const { return was_read_.exchange(false, std::memory_order_relaxed); }

 private:
  std::atomic<int64_t> lease_until_{0};
  std::atomic<uint64_t> horizon_{UINT64_MAX};
  std::atomic<Duration> leads_since_{Duration::max()};
  mutable std::atomic<bool> was_read_{false};
};

// A ReadPermit allows one read of a region. It contains the region as the read may see it, and the
// term in which the leadership of this peer was confirmed for the read.
using ReadPermit = std::shared_ptr<const RegionView>;
// A PermitDone is called once: with a permit as soon as the read may start, or with an error if
// this peer cannot serve it.
using PermitDone = absl::AnyInvocable<void(absl::StatusOr<ReadPermit>)>;

class RegionViews {
 public:
  // Returns null if the store has no peer of `region`. If `region` is 0, finds the only region.
  std::shared_ptr<const RegionView> Find(RegionId region) const {
    MutexLock lock(mutex_);
    if (region == 0) return views_.size() == 1 ? views_.begin()->second : nullptr;
    const auto found = views_.find(region);
    return found == views_.end() ? nullptr : found->second;
  }

  size_t size() const {
    MutexLock lock(mutex_);
    return views_.size();
  }

  // Removes all views and ends their leases, when the store stops serving.
  void Clear() {
    MutexLock lock(mutex_);
    for (const auto& [region, view] : views_) view->SetLease({});
    views_.clear();
  }

  void Remove(RegionId region) {
    MutexLock lock(mutex_);
    const auto found = views_.find(region);
    if (found == views_.end()) return;
    found->second->SetLease({});
    views_.erase(found);
  }

  void Replace(std::shared_ptr<RegionView> view) {
    MutexLock lock(mutex_);
    std::shared_ptr<RegionView>& place = views_[view->description.id()];
    if (place != nullptr) place->SetLease({});
    place = std::move(view);
  }

  // A leader gets this horizon when a majority confirms a read that has begun after the offer.
  void OfferHorizon(uint64_t timestamp) { offered_horizon_ = timestamp; }
  uint64_t offered_horizon() const { return offered_horizon_; }

 private:
  std::atomic<uint64_t> offered_horizon_ = 0;
  mutable Mutex mutex_;
  absl::flat_hash_map<RegionId, std::shared_ptr<RegionView>> views_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace tinykv::raftstore
