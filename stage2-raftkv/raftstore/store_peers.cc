// This file creates and removes the peers of a store.
//
// A peer begins when the store starts, when its region splits off from another one, or when a
// message for it arrives and the policy allows it (peer_policy.h).
//
// A peer that is no longer a member remains at first. The other members may need its vote, because
// they may not know yet that its removal is committed. It ends in these steps:
//   1. It has not heard from a leader for some time, and asks whether it was removed.
//   2. The members pass the question on to their leader (peer_removal.cc).
//   3. When a majority knows of the removal, the leader answers that the peer was removed.
//   4. The applier deletes the data and leaves a tombstone, in one step. The tombstone records that
//      the peer was removed. Only then does the store delete the log. After that, the region may
//      get a new peer on this store.
// If the region has already added a new peer on this store, a message for that peer replaces the
// first three steps.
#include <utility>

#include "common/base/log.h"
#include "common/base/status.h"
#include "stage2-raftkv/raftstore/new_peers.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage2-raftkv/raftstore/store.h"

namespace tinykv::raftstore {
namespace {

// Messages for peers that do not exist yet are kept for at most this many regions.
constexpr size_t kKeptMax = 1000;

// Returns whether handling the message would write much to the disk.
bool NeedsDiskSpace(const raft::Message& message) {
  const auto* append = std::get_if<raft::Append>(&message.body);
  return raft::Is<raft::Snapshot>(message) || (append != nullptr && !append->entries.empty());
}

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

absl::Status Store::LoadPeers() {
  TKV_ASSIGN_OR_RETURN(const auto states, ReadRegionStates(environment_.engines.kv));
  for (const raft_serverpb::RegionLocalState& local : states) {
    const metapb::Region& region = local.region();
    if (local.state() == raft_serverpb::Tombstone) {
      TKV_RETURN_IF_ERROR(LoadTombstone(region));
    } else {
      TKV_RETURN_IF_ERROR(Begin({.region = region}));
    }
  }
  return absl::OkStatus();
}

absl::Status Store::LoadTombstone(const metapb::Region& region) {
  tombstones_[region.id()] = region;
  // If a crash has left the log of the removed peer, delete it and the raft state. Otherwise keep
  // the raft state: it may have the votes of a new peer that waits for its data.
  lsm::DB& raft = environment_.engines.raft;
  const auto iterator = raft.NewIterator(
      {.lower_bound = LogKey(region.id(), 0), .upper_bound = RaftStateKey(region.id())},
      kLogFamily);
  iterator->SeekToFirst();
  TKV_RETURN_IF_ERROR(iterator->status());
  return iterator->Valid() ? DeletePeer(raft, region.id()) : absl::OkStatus();
}

// ---- messages ----

void Store::OnIncoming(Incoming& incoming, Touched& touched) {
  if (incoming.running_since > 0) return OnStoreHeartbeat(incoming, touched);
  if (NeedsDiskSpace(incoming.message) && !disk_space_->MayFollow()) return;
  // Ignore messages for a peer that is being created or removed, because Raft repeats them.
  if (ending_.contains(incoming.region) || births_.contains(incoming.region)) return;
  Peer* peer = Touch(incoming.region, touched);
  if (incoming.repair != nullptr) {
    if (peer != nullptr) OnRepair(*peer, std::move(incoming));
  } else if (peer == nullptr) {
    if (extensions_.policy) OnStranger(std::move(incoming));
  } else if (incoming.asking) {
    peer->OnRemovalQuestion(*incoming.asking);
  } else if (extensions_.policy && (incoming.is_tombstone ? WasRemoved(*peer, incoming)
                                                          : IsForSuccessor(*peer, incoming))) {
    ends_.insert_or_assign(incoming.region, std::move(incoming));
  } else if (!incoming.is_tombstone) {
    peer->Step(incoming);
  }
}

void Store::OnRepair(Peer& peer, Incoming incoming) {
  const metapb::Peer* from = FindPeer(peer.region(), incoming.from.id());
  if (from == nullptr || from->store_id() != incoming.from.store_id()) return;
  if (incoming.to.id() != peer.self().id()) return;
  if (incoming.repair->has_wanted()) {
    copier_.Send(peer, *from, incoming.repair->wanted());
  } else if (incoming.repair->has_copied()) {
    repairs_.OnCopy(std::move(incoming));
  } else {
    peer.OnResignation(from->id(), incoming.repair->resigned_term());
  }
}

void Store::OnStranger(Incoming incoming) {
  const auto found = tombstones_.find(incoming.region);
  const metapb::Region* tombstone = found == tombstones_.end() ? nullptr : &found->second;
  if (incoming.is_tombstone || incoming.to.id() == raft::kNone) return;
  if (incoming.asking) {
    // Pass the question on to the peer that reported the removal of this store's peer.
    const uint64_t known = incoming.known.region_epoch().conf_ver();
    if (tombstone == nullptr || tombstone->region_epoch().conf_ver() <= known) return;
    return SendRemovalQuestion(environment_.transport, incoming.to, tombstone->peers(0),
                               *incoming.asking, *tombstone);
  }
  const bool has_removed = tombstone != nullptr && tombstone->peers_size() == 2;
  const Reaction reaction =
      extensions_.policy({.message = incoming.message,
                          .region = incoming.known,
                          .map = map_,
                          .tombstone = tombstone,
                          .removed = has_removed ? tombstone->peers(1).id() : raft::kNone});
  if (reaction == Reaction::kDrop || kept_.size() >= kKeptMax) return;
  if (reaction == Reaction::kBegin) {
    metapb::Region region;
    region.set_id(incoming.region);
    *region.mutable_region_epoch() = incoming.known.region_epoch();
    births_[incoming.region] = {.region = std::move(region), .self = incoming.to};
  }
  kept_.insert_or_assign(incoming.region, std::move(incoming));
}

void Store::OnApplied(const Applied& applied, Touched& touched) {
  if (applied.ended) {
    ending_.erase(applied.region);
    absl::Status status = DeletePeer(environment_.engines.raft, applied.region);
    if (!status.ok()) Fail(std::move(status));
    return;
  }
  Peer* peer = Touch(applied.region, touched);
  if (peer == nullptr) return;
  peer->OnApplied(applied);
  if (applied.description && extensions_.observe) extensions_.observe(*peer);
  // All members apply the split at about the same time. If the new peer on the store of the old
  // region's leader campaigns at once, clients hardly notice the split.
  const bool campaigns = peer->core().role() == raft::Role::kLeader;
  for (const metapb::Region& region : applied.begun) {
    births_[region.id()] = {.region = region, .campaigns = campaigns};
  }
}

// ---- the end of a turn ----

void Store::ChangePeers() {
  for (const auto& [region, tombstone] : std::exchange(ends_, {})) End(tombstone);
  for (const auto& [region, birth] : std::exchange(births_, {})) {
    if (absl::Status status = Begin(birth); !status.ok()) return Fail(std::move(status));
    const auto kept = kept_.extract(region);
    if (!kept.empty()) Post(std::make_unique<Incoming>(std::move(kept.mapped())));
  }
}

absl::Status Store::Begin(Birth birth) {
  const RegionId region = birth.region.id();
  // Before the split was applied, a message may have created a peer without data. The new peer
  // replaces it, and loads its votes from the disk.
  peers_.erase(region);
  awake_.erase(region);
  const bool has_data = birth.region.peers_size() > 0;
  if (has_data) {
    TKV_ASSIGN_OR_RETURN(birth.self, SelfIn(birth.region));
    if (birth.self.id() == 0) {  // All peers of the new region are on other stores.
      LeaveTombstone({.last = birth.region});
      return absl::OkStatus();
    }
  }
  if (birth.self.id() == raft::kNone) return DataLoss(NameOf(region), " has no peers");
  const Engines engines = environment_.engines;
  TKV_ASSIGN_OR_RETURN(LoadedPeer loaded, has_data ? LoadPeer(engines, region)
                                                   : LoadPeerWithoutData(engines, birth.region));
  TKV_RETURN_IF_ERROR(WritePeerId(engines.raft, region, birth.self.id()));
  auto peer = std::make_unique<Peer>(services_, birth.self, std::move(loaded));
  if (extensions_.features) peer->AddFeatures(extensions_.features());
  if (birth.campaigns) peer->Campaign();
  awake_[region] = peer.get();
  peers_[region] = std::move(peer);
  return absl::OkStatus();
}

absl::StatusOr<metapb::Peer> Store::SelfIn(const metapb::Region& region) const {
  metapb::Peer self;
  self.set_store_id(id());
  // Prefer the stored id: the region may not contain this peer any more, or not yet.
  TKV_ASSIGN_OR_RETURN(const raft::PeerId stored,
                       ReadPeerId(environment_.engines.raft, region.id()));
  const metapb::Peer* member = FindPeerOnStore(region, id());
  self.set_id(stored != 0 || member == nullptr ? stored : member->id());
  return self;
}

void Store::End(const Incoming& tombstone) {
  const auto peer = peers_.find(tombstone.region);
  if (peer == peers_.end()) return;
  // After a split, some keys of the region belong to others. So first apply everything, and wait
  // for the next message that says that this peer was removed.
  if (peer->second->IsApplying()) return;
  log::Info("a peer was removed", {{"store", id()}, {"region", tombstone.region}});
  EndRegion end{.last = peer->second->region(), .has_data = peer->second->HasRegion()};
  *end.last.mutable_region_epoch() = tombstone.known.region_epoch();
  end.last.clear_peers();
  *end.last.add_peers() = tombstone.from;  // OnStranger() passes questions on to it.
  *end.last.add_peers() = peer->second->self();
  peer->second->GiveUp("the peer was removed");
  awake_.erase(tombstone.region);
  peers_.erase(peer);
  views_.Remove(tombstone.region);
  LeaveTombstone(std::move(end));
}

void Store::LeaveTombstone(EndRegion end) {
  const RegionId region = end.last.id();
  map_.Remove(region);
  tombstones_[region] = end.last;
  ending_.insert(region);
  applier_.End(std::move(end));
}

}  // namespace tinykv::raftstore
