// This file puts idle peers to sleep and wakes them. Meanwhile, their store exchanges heartbeats
// with the other stores. store_watch.h explains when.
#include <algorithm>
#include <utility>
#include <vector>

#include "common/base/random.h"
#include "stage2-raftkv/raftstore/peer.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage2-raftkv/raftstore/store.h"

namespace tinykv::raftstore {
namespace {

// After this many ticks, the other stores have noticed the silence, too, and grant their votes.
constexpr uint64_t kTakeoverTicks = 3;

void WatchMembers(const Peer& peer, StoreWatch& watch) {
  for (const metapb::Peer& member : peer.region().peers()) {
    if (member.store_id() != peer.self().store_id()) watch.Add(member.store_id());
  }
}

// Without this, a leader must stay awake until it steps down. Asleep, it would go on telling the
// scheduler that it leads, although the others have elected a successor.
bool HearsMajority(const Peer& peer, const StoreWatch& watch) {
  const auto is_heard = [&watch](const metapb::Peer& member) {
    return !member.is_learner() && !watch.IsSilent(member.store_id());
  };
  return 2 * std::ranges::count_if(peer.region().peers(), is_heard) > VotersIn(peer.region());
}

}  // namespace

void Peer::NoteUse() {
  const raft::Index last = core().log().last_index();
  if (std::exchange(last_entry_, last) != last) last_use_tick_ = tick_;
  if ((view_ != nullptr && view_->TakeReads()) || reads_.size() > 0) {
    (services_.options.read_idle_ticks > 0 ? last_read_tick_ : last_use_tick_) = tick_;
  }
}

void Peer::NoteRead() {
  const uint64_t last_use = last_use_tick_;
  Wake();
  if (services_.options.read_idle_ticks == 0) return;
  last_use_tick_ = last_use;
  last_read_tick_ = tick_;
}

bool Peer::IsIdle() const {
  const StoreOptions& options = services_.options;
  return tick_ - last_use_tick_ >= options.idle_ticks &&
         tick_ - last_read_tick_ >= options.read_idle_ticks;
}

bool Peer::AllHaveTheLog(bool except_silent) const {
  return std::all_of(region_.peers().begin(), region_.peers().end(), [&](const auto& member) {
    const auto progress = core().progress().find(member.id());
    const bool has_log = progress != core().progress().end() &&
                         progress->second.match() == core().log().last_index();
    return has_log || (except_silent && services_.watch.IsSilent(member.store_id()));
  });
}

bool Peer::HasNothingToDo() const {
  const raft::RaftLog& log = core().log();
  return HasRegion() && !rejoin_ && waiting_commands() == 0 && waiting_reads() == 0 &&
         applied_.index == log.last_index() && snapshot_sender_.IsIdle();
}

bool Peer::MaybeSleep() {
  if (!services_.options.idle_regions_sleep || !IsLeader() || !IsIdle()) return false;
  WatchMembers(*this, services_.watch);
  if (!HasNothingToDo() || !AllHaveTheLog(/*except_silent=*/true)) return false;
  if (!HearsMajority(*this, services_.watch)) return false;
  for (const metapb::Peer& member : region_.peers()) {
    if (member.id() == self_.id()) continue;
    Send({.from = self_.id(),
          .to = member.id(),
          .term = core().term(),
          .body = raft::Sleep{.last = core().log().last_index()}});
  }
  asleep_since_ = services_.watch.now();
  return true;
}

void Peer::OnSleep(raft::PeerId from, const raft::Sleep& sleep) {
  if (!services_.options.idle_regions_sleep || core().leader() != from) return;
  if (core().log().last_index() != sleep.last || !HasNothingToDo()) return;
  asleep_since_ = services_.watch.now();
}

void Peer::Wake() {
  if (!IsAsleep()) return;
  const uint64_t slept = services_.watch.now() - *std::exchange(asleep_since_, std::nullopt);
  last_use_tick_ = tick_;
  const metapb::Peer* leader = Leader();
  if (IsLeader() || leader == nullptr) return;
  // The heartbeats of the leader's store have replaced those of the leader.
  const uint64_t silent = std::min(slept, services_.watch.TicksSince(leader->store_id()));
  const uint64_t enough = services_.options.raft.election_ticks;
  // Count only the ticks that Raft would have got while it was awake (peer_elections.cc).
  const Duration now = services_.clock.Now();
  const Duration tick = services_.options.tick_interval;
  const Duration began = now - tick * static_cast<int64_t>(std::min(silent, enough));
  node_.NoteSilence(static_cast<uint32_t>((now - std::clamp(no_ticks_before_, began, now)) / tick));
}

bool Peer::OnSilence(StoreId store) {
  if (IsLeader() && IsAsleep() && !HearsMajority(*this, services_.watch)) {
    Wake();
    return true;
  }
  const metapb::Peer* leader = Leader();
  if (IsLeader() || leader == nullptr || leader->store_id() != store) return false;
  Wake();
  if (IsSuccessorOf(*leader)) campaign_tick_ = tick_ + kTakeoverTicks;
  return true;
}

// If thousands of regions lose their leader at once, many elections with two candidates would fail.
// So one follower campaigns soon, and the others only after their election timeouts. All members
// choose the same follower, and different regions choose different stores.
bool Peer::IsSuccessorOf(const metapb::Peer& leader) const {
  std::vector<raft::PeerId> followers;
  for (const metapb::Peer& member : region_.peers()) {
    if (member.id() != leader.id() && !member.is_learner()) followers.push_back(member.id());
  }
  if (followers.empty()) return false;  // This peer was removed, and only the leader is left.
  return followers[Random(region_.id()).Uniform(followers.size())] == self_.id();
}

void Store::WatchStores(Touched& touched) {
  for (const StoreId silent : watch_.Tick()) {
    for (const auto& [region, peer] : peers_) {
      if (peer->OnSilence(silent)) touched[region] = peer.get();
    }
  }
  // A peer without data and without a leader asks the watched stores whether it was removed. If all
  // regions are busy, no store is watched yet.
  const auto is_orphan = [](const auto& entry) {
    return !entry.second->HasRegion() && !entry.second->core().HasLeader();
  };
  if (watch_.now() % options_.raft.election_ticks == 0 && std::ranges::any_of(awake_, is_orphan)) {
    for (const auto& [region, peer] : peers_) WatchMembers(*peer, watch_);
  }
  if (watch_.now() % options_.raft.heartbeat_ticks == 0) SendHeartbeats();
  CheckSleeper();
}

// Makes one sleeping peer ask whether it was removed, since it may have missed the messages about
// this. Each call continues with the next region. All regions have their turn in ten times the idle
// time, or later if there are more regions than ticks.
void Store::CheckSleeper() {
  const auto next = peers_.upper_bound(checked_last_);
  if (next != peers_.end()) {
    checked_last_ = next->first;
    if (next->second->IsAsleep()) next->second->AskWhetherRemoved();
  } else if (watch_.now() % (10 * options_.idle_ticks) == 0) {
    checked_last_ = 0;
  }
}

void Store::SendHeartbeats() {
  for (const StoreId store : watch_.stores()) {
    raft_serverpb::RaftMessage heartbeat;
    heartbeat.mutable_from_peer()->set_store_id(id());
    heartbeat.mutable_to_peer()->set_store_id(store);
    heartbeat.set_running_since(started_at_);
    heartbeat.set_lacks_disk_space(!disk_space_->MayFollow());
    environment_.transport.Send(store, heartbeat.SerializeAsString()).IgnoreError();
  }
}

void Store::OnStoreHeartbeat(const Incoming& heartbeat, Touched& touched) {
  const StoreId store = heartbeat.from.store_id();
  if (!watch_.Hear(store, heartbeat.running_since)) return;
  WakeIf([store](const Peer& peer) { return FindPeerOnStore(peer.region(), store) != nullptr; },
         touched);
}

// Wakes all peers that match.
void Store::WakeIf(absl::FunctionRef<bool(const Peer&)> matches, Touched& touched) {
  for (const auto& [region, peer] : peers_) {
    if (!peer->IsAsleep() || !matches(*peer)) continue;
    peer->Wake();
    touched[region] = peer.get();
  }
}

}  // namespace tinykv::raftstore
