// Replicas knows how far each replica has come. It reads the stores themselves, and not what they
// report. A replica is *stalled* while it applies no entry, although it lacks a committed one or
// knows of one that it has not applied.
//
// Thread-safety: none.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "stage2-raftkv/raftstore/peer.h"
#include "stage2-raftkv/raftstore/region.h"
#include "tests/simulation/cluster.h"

namespace tinykv::simulation {

class Replicas {
 public:
  // The servers must know of work that has made no progress for this time. A snapshot may have to
  // wait for others.
  static constexpr std::chrono::seconds kStallTime{12};
  static constexpr std::chrono::seconds kSnapshotStallTime{37};

  struct Stall {
    Duration since = {};
    std::string text = {};  // such as "store-2 has applied no entry of region 4"
  };

  // `cluster` must outlive this object.
  explicit Replicas(Cluster& cluster) : cluster_(cluster) {}

  // Reads the stores. Call this often, as an event of the world.
  void Look();

  // Returns the longest stall of a voter that the servers must know of, if there is one.
  std::optional<Stall> FindLongStall() const;
  // Returns whether both servers have a replica of one region, or of the scheduler's data.
  bool ShareGroup(const Host& one, const Host& other) const;
  // Returns a region of the stores with fewer than three voters besides that on `lost`, or 0.
  raftstore::RegionId FindRegionLackingCopy(StoreId lost) const;

 private:
  // The first part is true for the scheduler.
  using GroupId = std::pair<bool, raftstore::RegionId>;

  enum class Need : uint8_t { kNothing, kApplying, kEntries, kSnapshot };

  struct Position {
    bool operator==(const Position&) const = default;

    raft::PeerId id = 0;
    raft::Index applied = 0;
    Need need = Need::kNothing;
    raft::Term term = 0;  // of the leader that it waits for; a new one cannot know for how long
  };
  struct Replica {
    const Host* host = nullptr;
    Position position = {};
    Duration since = {};
  };
  // All fields of a Group but the last come from its latest leader.
  struct Group {
    raft::Term term = 0;
    metapb::Region region = {};
    raft::Index first_index = 0;
    raft::Index committed = 0;
    std::map<sim::NodeId, Replica> replicas = {};
  };

  static Position PositionOf(const raftstore::Peer& peer, const Group& group);

  Cluster& cluster_;
  std::map<GroupId, Group> groups_;
};

}  // namespace tinykv::simulation
