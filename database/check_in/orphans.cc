#include "database/check_in/orphans.h"

#include <utility>

#include "common/client/cluster_status.h"
#include "database/recovery/rebuild.h"
#include "stage2-raftkv/raftstore/region.h"

namespace tinykv::control {
namespace {

constexpr Duration kOrphanInterval = std::chrono::seconds(5);
constexpr size_t kOrphanBytesMax = 128 << 10;

carepb::Orphan OrphanOf(const raftstore::Peer& peer, const raftstore::Peers& peers) {
  carepb::Orphan orphan;
  *orphan.mutable_region() = peer.region();
  *orphan.mutable_peer() = peer.self();
  // The store can finish a merge only with the data of both regions.
  const metapb::Merge& plan = peer.region().merge();
  if (!peers.contains(plan.left().id()) || !peers.contains(plan.right().id())) {
    orphan.mutable_region()->clear_merge();
  }
  return orphan;
}

// Returns whether the orphan's data is about to become a copy of a merged region.
bool IsNeededForMerge(const carepb::Orphan& orphan, const scheduler::RegionTree& regions) {
  const metapb::Region& merged = orphan.region().merge().merged();
  const metapb::Peer* planned = raftstore::FindPeerOnStore(merged, orphan.peer().store_id());
  const scheduler::RegionReport* current = regions.Find(merged.id());
  return planned != nullptr && current != nullptr &&
         raftstore::FindPeer(current->region(), planned->id()) != nullptr;
}

}  // namespace

bool OrphanFinder::AskToLook(Duration now) {
  MutexLock lock(mutex_);
  if (is_asked_ || now < next_look_) return false;
  next_look_ = now + kOrphanInterval;
  is_asked_ = true;
  return true;
}

void OrphanFinder::Look(const raftstore::Peers& peers) {
  const std::set<raftstore::RegionId> before = std::exchange(without_leader_, {});
  std::vector<carepb::Orphan> found;
  size_t bytes = 0;
  for (const auto& [region, peer] : peers) {
    if (peer->core().role() == raft::Role::kLeader || peer->core().HasLeader()) continue;
    without_leader_.insert(region);
    if (region < next_region_ || bytes >= kOrphanBytesMax || !before.contains(region)) continue;
    bytes += found.emplace_back(OrphanOf(*peer, peers)).ByteSizeLong();
  }
  next_region_ = bytes < kOrphanBytesMax ? 0 : found.back().region().id() + 1;
  MutexLock lock(mutex_);
  found_ = std::move(found);
  is_asked_ = false;
}

std::vector<carepb::Orphan> OrphanFinder::Take() {
  MutexLock lock(mutex_);
  return std::exchange(found_, {});
}

std::optional<carepb::Orphan> AnswerOrphan(carepb::Orphan orphan,
                                           const scheduler::RegionTree& regions) {
  const metapb::Region& old = orphan.region();
  if (const scheduler::RegionReport* current = regions.Find(old.id())) {
    if (raftstore::FindPeer(current->region(), orphan.peer().id()) != nullptr) return std::nullopt;
    *orphan.mutable_leader() = current->leader();
    return orphan;
  }
  // A peer without data knows neither its members nor its keys.
  if (old.peers().empty() || IsNeededForMerge(orphan, regions)) return std::nullopt;
  const auto find = [&](std::string_view key) {
    const scheduler::RegionReport* report = regions.FindKey(key);
    return report == nullptr ? nullptr : &report->region();
  };
  if (!IsReplaced(old, find)) return std::nullopt;
  *orphan.mutable_leader() = regions.FindKey(old.start_key())->leader();
  orphan.set_has_ended(true);
  return orphan;
}

void ResolveOrphan(const carepb::Orphan& answer, raftstore::Store& store, Transport& transport) {
  const metapb::Peer& self = answer.peer();
  if (!answer.has_ended()) {
    return raftstore::SendRemovalQuestion(transport, self, answer.leader(), self, answer.region());
  }
  metapb::Region last = answer.region();
  last.mutable_region_epoch()->set_conf_ver(kLastConfVersion);
  store.Deliver({.region = last.id(),
                 .from = answer.leader(),
                 .to = self,
                 .known = last,
                 .is_tombstone = true});
}

}  // namespace tinykv::control
