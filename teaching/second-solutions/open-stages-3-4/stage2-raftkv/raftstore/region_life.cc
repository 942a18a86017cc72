#include "stage2-raftkv/raftstore/region_life.h"

#include <algorithm>
#include <utility>

#include "common/base/status.h"
#include "stage2-raftkv/raftstore/new_peers.h"
#include "stage2-raftkv/raftstore/region.h"

namespace tinykv::raftstore {
namespace {

constexpr size_t kMailMax = 8;  // for each region in transit
constexpr size_t kEarlyRegionsMax = 256;
constexpr uint64_t kEarlyTicksMax = 200;

// The sender of the proof was a member later than the peer, so it is worth asking.
metapb::Region TombstoneFor(const Peer& peer, const Incoming& proof) {
  metapb::Region tombstone = peer.region();
  *tombstone.mutable_region_epoch() = proof.known.region_epoch();
  tombstone.clear_peers();
  const auto add = [&](const metapb::Peer& one) {
    if (FindPeerOnStore(tombstone, one.store_id()) == nullptr) *tombstone.add_peers() = one;
  };
  add(peer.self());
  add(proof.from);
  for (const metapb::Peer& member : peer.region().peers()) add(member);
  return tombstone;
}

}  // namespace

RegionLife::RegionLife(LifeServices services) : services_(std::move(services)) {}

absl::Status RegionLife::Load(const raft_serverpb::RegionLocalState& local) {
  const metapb::Region& region = local.region();
  if (local.state() != raft_serverpb::Tombstone) {
    Erase(region, /*has_data=*/true);
    return absl::OkStatus();
  }
  tombstones_[region.id()] = region;
  // A crash may have left the log. But the votes of a later peer must stay.
  lsm::DB& raft = services_.engines.raft;
  TKV_ASSIGN_OR_RETURN(const raft::PeerId owner, ReadPeerId(raft, region.id()));
  TKV_ASSIGN_OR_RETURN(const auto state, raft.Get({}, kLogFamily, RaftStateKey(region.id())));
  const bool is_left_over =
      owner == raft::kNone ? state.has_value() : FindPeer(region, owner) != nullptr;
  return is_left_over ? ErasePeer(raft, region.id()) : absl::OkStatus();
}

bool RegionLife::Intercept(Incoming& incoming, const Peer* peer) {
  const RegionId region = incoming.region;
  if (!transits_.contains(region)) {
    if (incoming.asking) {
      if (peer == nullptr || !peer->HasRegion()) PassOnQuestion(incoming);
      return peer == nullptr;
    }
    if (peer == nullptr) {
      if (!incoming.is_tombstone) OnStranger(incoming);
      return true;
    }
    if (!ProvesRemoval(incoming, *peer)) return false;
    transits_[region].phase = Doomed{TombstoneFor(*peer, incoming)};
  }
  std::deque<Incoming>& mail = transits_[region].mail;
  if (mail.size() == kMailMax) mail.pop_front();
  mail.push_back(std::move(incoming));
  return true;
}

void RegionLife::OnStranger(Incoming& incoming) {
  const auto found = tombstones_.find(incoming.region);
  const metapb::Region* tombstone = found == tombstones_.end() ? nullptr : &found->second;
  const metapb::Peer* removed =
      tombstone == nullptr ? nullptr : FindPeerOnStore(*tombstone, incoming.to.store_id());
  const Reaction reaction = services_.policy({.message = incoming.message,
                                              .region = incoming.known,
                                              .map = services_.map,
                                              .tombstone = tombstone,
                                              .removed = removed ? removed->id() : raft::kNone});
  if (reaction == Reaction::kKeep) Keep(incoming);
  if (reaction != Reaction::kBegin || incoming.to.id() == raft::kNone) return;
  Transit& transit = transits_[incoming.region];
  transit.phase = Invited{{.known = incoming.known, .self = incoming.to}};
  transit.mail.push_back(std::move(incoming));
}

void RegionLife::Keep(Incoming& incoming) {
  const RegionId region = incoming.region;
  if (early_.size() >= kEarlyRegionsMax && !early_.contains(region)) {
    const auto age = [](const auto& entry) { return entry.second.tick; };
    early_.erase(std::ranges::min_element(early_, {}, age));
  }
  early_[region] = {.incoming = std::move(incoming), .tick = tick_};
}

// The epoch of a question grows with each step, so it cannot go in a circle.
void RegionLife::PassOnQuestion(const Incoming& question) {
  const auto found = tombstones_.find(question.region);
  if (found == tombstones_.end() || ConfVerOf(found->second) <= ConfVerOf(question.known)) return;
  for (const metapb::Peer& next : found->second.peers()) {
    if (next.store_id() == question.to.store_id()) continue;
    SendRemovalQuestion(services_.transport, question.to, next, *question.asking, found->second);
  }
}

bool RegionLife::ProvesRemoval(const Incoming& incoming, const Peer& peer) {
  const raft::PeerId self = peer.self().id();
  const bool is_addressed = incoming.to.id() == self;
  const bool is_replaced = !is_addressed && VouchesForReceiver(incoming.message);
  if (!(incoming.is_tombstone ? is_addressed : is_replaced)) return false;
  const bool knows_it = incoming.is_tombstone && peer.HasRegion() && !FindPeer(peer.region(), self);
  const uint64_t claimed = ConfVerOf(incoming.known);
  if (claimed < ConfVerOf(peer.region()) + (knows_it ? 0 : 1)) return false;
  // A split may have given the peer a region from before its addition.
  const auto papers = ReadPapers(services_.engines.raft, incoming.region);
  error_.Update(papers.status());
  if (!papers.ok()) return false;
  return !*papers || (*papers)->self.id() != self || claimed > ConfVerOf((*papers)->known);
}

absl::Status RegionLife::OnApplied(const Applied& applied) {
  if (applied.ended) {
    TKV_RETURN_IF_ERROR(ErasePeer(services_.engines.raft, applied.region));
    services_.map.Remove(applied.region);
    tombstones_[applied.region] = std::get<Erasing>(transits_.at(applied.region).phase).tombstone;
    Arrive(applied.region);
    return absl::OkStatus();
  }
  const auto parent = services_.peers.find(applied.region);
  const bool leads =
      parent != services_.peers.end() && parent->second->core().role() == raft::Role::kLeader;
  for (const metapb::Region& begun : applied.begun) {
    // If the peer is ending, the applier deletes the new data with it.
    auto& phase = transits_[begun.id()].phase;
    if (std::holds_alternative<Invited>(phase)) phase = SplitOff{begun, leads};
  }
  return absl::OkStatus();
}

void RegionLife::Tick() {
  ++tick_;
  std::erase_if(early_, [&](const auto& one) { return tick_ - one.second.tick > kEarlyTicksMax; });
}

absl::Status RegionLife::EndTurn() {
  TKV_RETURN_IF_ERROR(error_);
  for (auto next = transits_.begin(); next != transits_.end();) {
    auto& [region, transit] = *next++;
    TKV_ASSIGN_OR_RETURN(const bool is_over, Proceed(region, transit));
    if (is_over) Arrive(region);
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> RegionLife::Proceed(RegionId region, Transit& transit) {
  if (const auto* invited = std::get_if<Invited>(&transit.phase)) {
    TKV_RETURN_IF_ERROR(StartInvited(invited->papers));
    return true;
  }
  if (const auto* split = std::get_if<SplitOff>(&transit.phase)) {
    TKV_ASSIGN_OR_RETURN(const bool has_peer, services_.start(split->region, split->campaigns));
    if (!has_peer) Erase(split->region, /*has_data=*/true);
    return has_peer;
  }
  if (const auto* doomed = std::get_if<Doomed>(&transit.phase)) {
    const Peer& peer = *services_.peers.at(region);
    if (peer.IsApplying()) return false;  // The store would miss the report of a split.
    const bool has_data = peer.HasRegion();
    services_.stop(region);
    Erase(doomed->tombstone, has_data);
  }
  return false;
}

// A peer from before a restart comes first. The message may then prove its removal.
absl::Status RegionLife::StartInvited(const Papers& invited) {
  TKV_ASSIGN_OR_RETURN(const auto old, ReadPapers(services_.engines.raft, invited.known.id()));
  if (old) return services_.start_empty(old->known, old->self);
  TKV_RETURN_IF_ERROR(WritePapers(services_.engines.raft, invited));
  return services_.start_empty(invited.known, invited.self);
}

void RegionLife::Erase(metapb::Region tombstone, bool has_data) {
  const RegionId region = tombstone.id();
  services_.applier.End({.last = tombstone, .has_data = has_data});
  transits_[region].phase = Erasing{std::move(tombstone)};
}

void RegionLife::Arrive(RegionId region) {
  if (auto early = early_.extract(region)) services_.deliver(std::move(early.mapped().incoming));
  auto transit = transits_.extract(region);
  for (Incoming& incoming : transit.mapped().mail) services_.deliver(std::move(incoming));
}

}  // namespace tinykv::raftstore
