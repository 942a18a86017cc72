// This file exchanges heartbeats with other stores on behalf of sleeping regions (store_watch.h).
#include "stage2-raftkv/raftstore/region.h"
#include "stage2-raftkv/raftstore/store.h"

namespace tinykv::raftstore {

void Store::WatchStores(Touched& touched) {
  for (const StoreId silent : watch_.Tick()) {
    for (const auto& [region, peer] : peers_) {
      if (peer->OnSilence(silent)) touched[region] = peer.get();
    }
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
