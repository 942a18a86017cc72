#include "tests/simulation/lasting/replicas.h"

#include <algorithm>

#include "tests/simulation/watches/running_stores.h"

namespace tinykv::simulation {

void Replicas::Look() {
  std::map<sim::NodeId, const RunningStore*> stores;
  for (const RunningStore* running : cluster_.running_stores().All())
    stores[running->process.machine().id()] = running;
  for (auto& [id, group] : groups_) {
    std::erase_if(group.replicas, [&, region = id.second](const auto& entry) {
      const auto found = stores.find(entry.first);
      if (found == stores.end()) return true;
      const RunningStore& running = *found->second;
      return IsBetweenTasks(running.environment.raft) && !running.store->peers().contains(region);
    });
  }
  std::erase_if(groups_, [](const auto& entry) { return entry.second.replicas.empty(); });
  for (const auto& [node, running] : stores) {
    if (!IsBetweenTasks(running->environment.raft)) continue;
    for (const auto& [region, peer] : running->store->peers()) {
      Group& group = groups_[{running->is_scheduler(), region}];
      const raft::RaftCore& core = peer->core();
      if (core.role() == raft::Role::kLeader && core.term() >= group.term) {
        group.term = core.term();
        group.region = peer->region();
        group.first_index = core.log().first_index();
        group.committed = core.log().committed();
      }
      Replica& replica = group.replicas[node];
      const Position position = PositionOf(*peer, group);
      if (position != replica.position)
        replica = {&cluster_.HostOf(running->process), position, cluster_.Now()};
    }
  }
}

std::optional<Replicas::Stall> Replicas::FindLongStall() const {
  std::optional<Stall> longest;
  for (const auto& [id, group] : groups_) {
    for (const auto& [node, replica] : group.replicas) {
      const Need need = replica.position.need;
      const metapb::Peer* const member = raftstore::FindPeer(group.region, replica.position.id);
      if (member == nullptr || member->is_learner() || need == Need::kNothing) continue;
      const Duration time_max = need == Need::kSnapshot ? kSnapshotStallTime : kStallTime;
      if (cluster_.Now() - replica.since < time_max) continue;
      if (longest && longest->since <= replica.since) continue;
      const char* const work = need == Need::kApplying  ? "applied no entry"
                               : need == Need::kEntries ? "received no entry"
                                                        : "received no snapshot";
      longest = Stall{replica.since,
                      Concat(replica.host->name(), " has ", work, " of region ", id.second)};
    }
  }
  return longest;
}

bool Replicas::ShareGroup(const Host& one, const Host& other) const {
  return std::ranges::any_of(groups_, [&](const auto& entry) {
    const auto& replicas = entry.second.replicas;
    return replicas.contains(one.node()) && replicas.contains(other.node());
  });
}

raftstore::RegionId Replicas::FindRegionLackingCopy(StoreId lost) const {
  for (const auto& [id, group] : groups_) {
    if (id.first || group.term == 0) continue;
    const auto works = [lost](const metapb::Peer& peer) {
      return !peer.is_learner() && peer.store_id() != lost;
    };
    if (std::ranges::count_if(group.region.peers(), works) < 3) return id.second;
  }
  return 0;
}

Replicas::Position Replicas::PositionOf(const raftstore::Peer& peer, const Group& group) {
  const raft::RaftLog& log = peer.core().log();
  Position position = {.id = peer.core().id(), .applied = peer.applied().index};
  if (position.applied < log.committed()) {
    position.need = Need::kApplying;
  } else if (log.last_index() < group.committed) {
    position.need = log.last_index() + 1 < group.first_index ? Need::kSnapshot : Need::kEntries;
    position.term = group.term;
  }
  return position;
}

}  // namespace tinykv::simulation
