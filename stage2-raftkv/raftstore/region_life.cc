#include "stage2-raftkv/raftstore/region_life.h"

#include <utility>

#include "common/base/status.h"
#include "stage2-raftkv/raftstore/new_peers.h"
#include "stage2-raftkv/raftstore/region.h"

namespace tinykv::raftstore {
namespace {

// Messages for peers that do not exist yet are kept for at most this many regions.
constexpr size_t kKeptMax = 1000;
// All kept messages are dropped after this many ticks. Their senders repeat them.
constexpr uint64_t kKeptMessageTicks = 100;

// Returns whether `tombstone` proves that the peer was removed. A sender that knows only an older
// membership proves nothing, because this peer may have been added since.
bool WasRemoved(const Peer& peer, const Incoming& tombstone) {
  if (tombstone.to.id() != peer.self().id()) return false;
  const uint64_t known = peer.region().region_epoch().conf_ver();
  const uint64_t removed_at = tombstone.known.region_epoch().conf_ver();
  const bool knows_removal =
      peer.HasRegion() && FindPeer(peer.region(), peer.self().id()) == nullptr;
  return knows_removal ? removed_at >= known : removed_at > known;
}

// Returns whether `incoming` is for a later peer of the region on this store. A region has only one
// peer on a store, so `peer` was removed before. A majority knows that, because the members learn
// of an earlier removal together with the entry that adds a peer.
bool IsForSuccessor(const Peer& peer, const Incoming& incoming) {
  if (incoming.to.id() == peer.self().id()) return false;
  // Other messages may be answers to a peer that was removed even before `peer` was added.
  const bool is_for_member = raft::IsFromLeader(incoming.message) ||
                             raft::Is<raft::RequestVote>(incoming.message) ||
                             raft::Is<raft::PreVote>(incoming.message);
  return is_for_member &&
         incoming.known.region_epoch().conf_ver() > peer.region().region_epoch().conf_ver();
}

}  // namespace

RegionLife::RegionLife(LifeServices services) : services_(std::move(services)) {}

absl::Status RegionLife::Load(const raft_serverpb::RegionLocalState& local) {
  const metapb::Region& region = local.region();
  if (local.state() != raft_serverpb::Tombstone) {
    LeaveTombstone({.last = region});
    return absl::OkStatus();
  }
  tombstones_[region.id()] = region;
  // If a crash has left the log of the removed peer, delete it and the raft state. Otherwise keep
  // the raft state: it may have the votes of a new peer that waits for its data.
  lsm::DB& raft = services_.engines.raft;
  const auto iterator = raft.NewIterator(
      {.lower_bound = LogKey(region.id(), 0), .upper_bound = RaftStateKey(region.id())},
      kLogFamily);
  iterator->SeekToFirst();
  TKV_RETURN_IF_ERROR(iterator->status());
  return iterator->Valid() ? DeletePeer(raft, region.id()) : absl::OkStatus();
}

bool RegionLife::Intercept(Incoming& incoming, const Peer* peer) {
  // Ignore messages for a peer that is being created or removed, because Raft repeats them.
  if (ending_.contains(incoming.region) || births_.contains(incoming.region)) return true;
  if (peer == nullptr) {
    OnStranger(std::move(incoming));
    return true;
  }
  if (incoming.asking) return false;
  const bool ends =
      incoming.is_tombstone ? WasRemoved(*peer, incoming) : IsForSuccessor(*peer, incoming);
  if (ends) ends_.insert_or_assign(incoming.region, std::move(incoming));
  return ends;
}

void RegionLife::OnStranger(Incoming incoming) {
  const auto found = tombstones_.find(incoming.region);
  const metapb::Region* tombstone = found == tombstones_.end() ? nullptr : &found->second;
  if (incoming.is_tombstone || incoming.to.id() == raft::kNone) return;
  if (incoming.asking) {
    // Pass the question on to the peer that reported the removal of this store's peer.
    const uint64_t known = incoming.known.region_epoch().conf_ver();
    if (tombstone == nullptr || tombstone->region_epoch().conf_ver() <= known) return;
    return SendRemovalQuestion(services_.transport, incoming.to, tombstone->peers(0),
                               *incoming.asking, *tombstone);
  }
  const bool has_removed = tombstone != nullptr && tombstone->peers_size() == 2;
  const Reaction reaction =
      services_.policy({.message = incoming.message,
                        .region = incoming.known,
                        .map = services_.map,
                        .tombstone = tombstone,
                        .removed = has_removed ? tombstone->peers(1).id() : raft::kNone});
  if (reaction == Reaction::kDrop || kept_.size() >= kKeptMax) return;
  if (reaction == Reaction::kBegin) {
    births_[incoming.region] = {.region = incoming.known, .self = incoming.to};
  }
  kept_.insert_or_assign(incoming.region, std::move(incoming));
}

absl::Status RegionLife::OnApplied(const Applied& applied) {
  if (applied.ended) {
    ending_.erase(applied.region);
    return DeletePeer(services_.engines.raft, applied.region);
  }
  // All members apply the split at about the same time. If the new peer on the store of the old
  // region's leader campaigns at once, clients hardly notice the split.
  const bool campaigns = services_.peers.at(applied.region)->core().role() == raft::Role::kLeader;
  for (const metapb::Region& region : applied.begun) {
    if (ending_.contains(region.id())) {
      services_.map.Remove(region.id());  // The applier is about to delete the new data.
    } else {
      births_[region.id()] = {.region = region, .campaigns = campaigns};
    }
  }
  return absl::OkStatus();
}

void RegionLife::Tick() {
  if (++ticks_ % kKeptMessageTicks == 0) kept_.clear();
}

absl::Status RegionLife::EndTurn() {
  for (const auto& [region, tombstone] : std::exchange(ends_, {})) End(tombstone);
  for (const auto& [region, birth] : std::exchange(births_, {})) {
    TKV_RETURN_IF_ERROR(Begin(birth));
    const auto kept = kept_.extract(region);
    if (!kept.empty()) services_.deliver(std::move(kept.mapped()));
  }
  return absl::OkStatus();
}

absl::Status RegionLife::Begin(const Birth& birth) {
  if (birth.region.peers().empty()) {
    // A peer without data does not start with its store, so the disk may have the votes of another
    // one. The peer with the lower id was removed.
    const RegionId region = birth.region.id();
    TKV_ASSIGN_OR_RETURN(const raft::PeerId saved, ReadPeerId(services_.engines.raft, region));
    if (saved > birth.self.id()) {
      kept_.erase(region);
      return absl::OkStatus();
    }
    if (saved != raft::kNone && saved < birth.self.id()) {
      TKV_RETURN_IF_ERROR(DeletePeer(services_.engines.raft, region));
    }
    return services_.start_empty(birth.region, birth.self);
  }
  TKV_ASSIGN_OR_RETURN(const bool has_peer, services_.start(birth.region, birth.campaigns));
  if (!has_peer) LeaveTombstone({.last = birth.region});
  return absl::OkStatus();
}

void RegionLife::End(const Incoming& tombstone) {
  const auto peer = services_.peers.find(tombstone.region);
  if (peer == services_.peers.end()) return;
  // After a split, some keys of the region belong to others. So first apply everything, and wait
  // for the next message that says that this peer was removed.
  if (peer->second->IsApplying()) return;
  EndRegion end{.last = peer->second->region(), .has_data = peer->second->HasRegion()};
  *end.last.mutable_region_epoch() = tombstone.known.region_epoch();
  end.last.clear_peers();
  *end.last.add_peers() = tombstone.from;  // OnStranger() passes questions on to it.
  *end.last.add_peers() = peer->second->self();
  services_.stop(tombstone.region);
  births_.erase(tombstone.region);  // A split may have brought the data in this turn.
  LeaveTombstone(std::move(end));
}

void RegionLife::LeaveTombstone(EndRegion end) {
  const RegionId region = end.last.id();
  services_.map.Remove(region);
  tombstones_[region] = end.last;
  ending_.insert(region);
  services_.applier.End(std::move(end));
}

}  // namespace tinykv::raftstore
