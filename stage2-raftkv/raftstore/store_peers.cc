// This file starts and stops the peers of a store, and passes messages to them. RegionLife decides
// when peers begin and end.
#include <utility>

#include "common/base/log.h"
#include "common/base/status.h"
#include "stage2-raftkv/raftstore/new_peers.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage2-raftkv/raftstore/store.h"

namespace tinykv::raftstore {
namespace {

// Returns whether the disk has space for the entries or the snapshot in a message, and counts them.
bool FitsOnDisk(const Incoming& incoming, DiskSpace& disk_space) {
  if (raft::Is<raft::Snapshot>(incoming.message)) return disk_space.MayFollow();
  const auto* append = std::get_if<raft::Append>(&incoming.message.body);
  if (append == nullptr || append->entries.empty()) return true;
  if (!disk_space.MayFollow() &&
      !(incoming.refuses_writes && disk_space.MayUseReserve(Purpose::kCleansUp).ok())) {
    return false;
  }
  for (const raft::Entry& entry : append->entries) disk_space.Spend(entry.data.size());
  return true;
}

}  // namespace

absl::Status Store::LoadPeers() {
  TKV_ASSIGN_OR_RETURN(const auto states, ReadRegionStates(environment_.engines.kv));
  for (const raft_serverpb::RegionLocalState& local : states) {
    if (local.state() != raft_serverpb::Tombstone) {
      TKV_ASSIGN_OR_RETURN(const bool has_peer, StartPeer(local.region(), /*campaigns=*/false));
      if (has_peer) continue;
    }
    TKV_RETURN_IF_ERROR(Life().Load(local));
  }
  if (extensions_.make_merger) {
    merger_ = extensions_.make_merger(*this, options_, Life(), ServicesForLife());
  }
  return absl::OkStatus();
}

RegionLife& Store::Life() {
  if (life_ == nullptr) life_ = std::make_unique<RegionLife>(ServicesForLife());
  return *life_;
}

LifeServices Store::ServicesForLife() {
  return LifeServices{.engines = environment_.engines,
                      .transport = environment_.transport,
                      .applier = applier_,
                      .map = map_,
                      .peers = peers_,
                      .policy = extensions_.policy,
                      .start = std::bind_front(&Store::StartPeer, this),
                      .start_empty = std::bind_front(&Store::StartEmptyPeer, this),
                      .stop = std::bind_front(&Store::StopPeer, this),
                      .deliver = std::bind_front(&Store::Deliver, this)};
}

// ---- messages ----

void Store::OnIncoming(Incoming& incoming, Touched& touched) {
  if (incoming.running_since > 0 || incoming.message.term > 0) {
    disk_space_->Hear(incoming.from.store_id(), incoming.lacks_disk_space);
  }
  if (incoming.running_since > 0) return OnStoreHeartbeat(incoming, touched);
  if (!FitsInMemory(incoming.message) || !FitsOnDisk(incoming, *disk_space_)) return;
  Peer* peer = Touch(incoming.region, touched);
  if (incoming.repair != nullptr) {
    if (peer != nullptr) OnRepair(*peer, std::move(incoming));
    return;
  }
  if (merger_ != nullptr && merger_->Intercept(incoming)) return;
  const bool must_stay = peer != nullptr && peer->MustOutlive(incoming);
  if (extensions_.policy && !must_stay && Life().Intercept(incoming, peer)) return;
  if (peer == nullptr) return;
  if (incoming.asking) {
    peer->OnRemovalQuestion(*incoming.asking);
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

void Store::OnApplied(const Applied& applied, Touched& touched) {
  if (applied.ended && environment_.stand_in != nullptr) return ended_.push_back(applied);
  if (!applied.ended) {
    Peer* peer = Touch(applied.region, touched);
    if (peer == nullptr) return;
    peer->OnApplied(applied);
    if (applied.description && extensions_.observe) extensions_.observe(*peer);
    if (applied.description && merger_ != nullptr) merger_->OnChange(*peer);
  }
  if (!applied.ended && applied.begun.empty()) return;
  if (absl::Status status = Life().OnApplied(applied); !status.ok()) Fail(std::move(status));
}

// ---- peers ----

absl::StatusOr<bool> Store::StartPeer(const metapb::Region& region, bool campaigns) {
  if (region.peers().empty()) return DataLoss(NameOf(region.id()), " has no peers");
  // A message may have created a peer without data. The new peer loads its votes from the disk.
  peers_.erase(region.id());
  awake_.erase(region.id());
  TKV_ASSIGN_OR_RETURN(const metapb::Peer self, SelfIn(region));
  if (self.id() == raft::kNone) return false;
  TKV_ASSIGN_OR_RETURN(LoadedPeer loaded, LoadPeer(environment_.engines, region.id()));
  TKV_RETURN_IF_ERROR(AddPeer(self, std::move(loaded)));
  if (campaigns) peers_.at(region.id())->Campaign();
  return true;
}

absl::Status Store::StartEmptyPeer(const metapb::Region& known, const metapb::Peer& self) {
  metapb::Region region;
  region.set_id(known.id());
  *region.mutable_region_epoch() = known.region_epoch();
  TKV_ASSIGN_OR_RETURN(LoadedPeer loaded, LoadPeerWithoutData(environment_.engines, region));
  return AddPeer(self, std::move(loaded));
}

absl::Status Store::AddPeer(const metapb::Peer& self, LoadedPeer loaded) {
  const RegionId region = loaded.region.id();
  TKV_RETURN_IF_ERROR(WritePeerId(environment_.engines.raft, region, self.id()));
  auto peer = std::make_unique<Peer>(services_, self, std::move(loaded));
  if (extensions_.features) peer->AddFeatures(extensions_.features());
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

void Store::StopPeer(RegionId region) {
  log::Info("a peer was removed", {{"store", id()}, {"region", region}});
  peers_.at(region)->GiveUp("the peer was removed");
  awake_.erase(region);
  peers_.erase(region);
  views_.Remove(region);
}

}  // namespace tinykv::raftstore
