// Repairs restores the keys of damaged blocks from the other stores.
//
// The kv engine reports which key ranges its damaged blocks may contain (lsm/damage.h). For each
// region that has such keys:
//   1. If this store leads the region, it hands the leadership over, so that clients can read the
//      keys elsewhere. It does this only once, because the next leader may have damage, too.
//   2. It asks the other members in turn for a copy of these keys (copier.h).
//   3. A copy shows the keys after some entry. When the peer has applied this entry, the applier
//      replaces the keys with the copy and the writes of all later entries, in one atomic step.
// Keys between the regions of the store are simply deleted. Then the engine drops the blocks.
//
// This is safe for the following reasons:
//   a. The peer stays an ordinary member. Its votes, its log and its apply state do not change.
//   b. Step 3 writes exactly what the keys should contain. So it does not matter whether a crash
//      comes before or after it. After a restart, the engine finds the remaining damage again.
//   c. Nothing is deleted before its replacement has arrived. If no member can read the keys, they
//      stay unreadable, and all other keys stay available.
//
// Other stores have no copy of the raft engine and of the column family `meta`. The engine rewrites
// such a table only if the damage affects no live data. Otherwise, the damage is only reported.
//
// Thread-safety: none, except for repaired_tables(). It belongs to the store's actor.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "stage2-raftkv/raftstore/peer.h"

namespace tinykv::raftstore {

class Repairs {
 public:
  // All arguments must outlive this object.
  Repairs(const PeerServices& services, Engines engines, const Peers& peers)
      : services_(services), engines_(engines), peers_(peers) {}

  // Looks for damage and takes the next steps. Returns the regions whose peers have resigned.
  std::vector<RegionId> Tick();

  // Handles a message with a copy. REQUIRES: it comes from a member of its region.
  void OnCopy(Incoming incoming);

  // Returns how many damaged tables have disappeared since the store was opened.
  uint64_t repaired_tables() const { return repaired_tables_.load(); }

 private:
  struct Keys {
    lsm::ColumnFamilyId family = 0;
    lsm::LostKeys range = {};

    bool operator==(const Keys&) const = default;
  };

  // Loss contains all lost keys of the store.
  struct Loss {
    std::map<RegionId, std::vector<Keys>> of_regions = {};
    ClearKeys between_regions = {};
  };

  // RegionRepair is the state of a region that has lost keys.
  struct RegionRepair {
    std::vector<Keys> lost = {};
    bool has_resigned = false;
    uint64_t requests = 0;  // since `lost` has changed
    uint64_t next_request_tick = 0;
    std::optional<RestoreKeys> copy = {};  // waits until its last entry is applied
    // These are the files of the last copy. They exist until the applier has finished with them.
    std::weak_ptr<const SnapshotFiles> files = {};
  };

  // Logs which tables are damaged or repaired since the last call.
  void Report(const std::vector<lsm::DamagedTable>& damage);
  // Divides `keys` at the bounds of the regions, and adds the pieces to `loss`.
  void AddLoss(const Keys& keys, Loss& loss) const;
  // Makes regions_ match `lost`.
  void Update(std::map<RegionId, std::vector<Keys>> lost);
  void AskForCopy(const Peer& peer, RegionRepair& repair);
  void MaybeRestore(const Peer& peer, RegionRepair& repair);

  const PeerServices& services_;
  const Engines engines_;
  const Peers& peers_;
  uint64_t tick_ = 0;
  std::map<RegionId, RegionRepair> regions_;
  std::set<std::string> damaged_tables_;
  std::atomic<uint64_t> repaired_tables_{0};
};

}  // namespace tinykv::raftstore
