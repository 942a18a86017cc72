// RegionLife decides when the peers of a store begin and end.
//
// A peer begins when its region splits off from another one, or when a message for it arrives and
// the policy allows it (peer_policy.h). A later peer of a region has a higher id than the earlier
// ones on the same store.
//
// A peer that is no longer a member remains at first. The other members may need its vote, because
// they may not know yet that its removal is committed. When it hears no leader, it asks whether it
// was removed. As soon as a majority knows of the removal, the leader answers with a message that
// `is_tombstone` (peer_removal.cc).
//
// These promises hold even if the power fails at any write:
//   1. A peer ends only if a message proves its removal. This is a tombstone message for it, from a
//      sender that knows a newer conf_ver, or the same one if the peer has applied its removal. Or
//      a leader or a candidate with a newer conf_ver sends to another peer id on this store.
//   2. A removed peer leaves a tombstone, and neither data, nor a log, nor an entry in the map. A
//      later peer of the region inherits nothing from it. The keys of other regions stay, also if
//      the removed peer was about to apply a split.
//   3. A peer that has not ended keeps its term and its vote, even if it has no data yet.
//   4. A region that a split creates has a peer here, or else a tombstone. It need not wait for an
//      election timeout if this store has led the old region.
//   5. A removed peer learns of its removal even if all members that it knows were removed, too. So
//      a store with a tombstone that is newer than the question passes the question on. Any other
//      tombstone ends the question, or it could go in a circle.
//   6. Messages for peers that never begin need only bounded memory.
//   7. A peer ends soon after a message has proved its removal. Without new messages, the store
//      comes to rest.
//
// Thread-safety: none. It belongs to the store's actor.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "stage2-raftkv/raftstore/peer.h"
#include "stage2-raftkv/raftstore/peer_policy.h"

namespace tinykv::raftstore {

// LifeServices is what a store offers to its RegionLife. The store refers to its peers during a
// turn. So only Load() and EndTurn() may start or stop one.
struct LifeServices {
  Engines engines;
  Transport& transport;
  Applier& applier;
  RegionMap& map;  // A peer adds its region as soon as it has data, and never removes it.
  const Peers& peers;
  const PeerPolicy& policy;
  // Starts this store's peer of a region whose data and states are in the kv engine. It replaces a
  // peer without data. Returns false if the region has no peer on this store.
  std::function<absl::StatusOr<bool>(const metapb::Region& region, bool campaigns)> start;
  // Starts a peer that waits for a snapshot. Only the id and the epoch of `known` count.
  std::function<absl::Status(const metapb::Region& known, const metapb::Peer& self)> start_empty;
  // Answers the requests that wait for a peer, and destroys the peer. Changes nothing on the disk.
  std::function<void(RegionId region)> stop;
  // Lets a message arrive again, in a later turn.
  std::function<void(Incoming incoming)> deliver;
};

// An error of any method stops the store.
class RegionLife {
 public:
  // Everything in `services` must outlive this object.
  explicit RegionLife(LifeServices services);

  // Handles a region for which a starting store has found no peer. `local` is a tombstone, or a
  // region whose peers are all on other stores.
  absl::Status Load(const raft_serverpb::RegionLocalState& local);

  // Sees each message for a region first. `peer` is this store's peer of the region, or null. It
  // may have another id than `incoming.to`. Returns true if the peer must not get the message. In
  // this case, it may move from `incoming`.
  bool Intercept(Incoming& incoming, const Peer* peer);

  // Handles a report of the applier in which regions have `begun`, or the region has `ended`.
  absl::Status OnApplied(const Applied& applied);

  // Counts a tick of the store.
  void Tick();

  // Starts and stops peers. The store calls it after each turn, when all peers have written.
  absl::Status EndTurn();

 private:
  // Birth describes a peer that is created at the end of the turn.
  struct Birth {
    metapb::Region region = {};  // without peers if the peer must wait for a snapshot
    metapb::Peer self = {};      // set if `region` has no peers
    bool campaigns = false;
  };

  // Handles a message for a peer that this store does not have.
  void OnStranger(Incoming incoming);
  absl::Status Begin(const Birth& birth);
  // Removes the peer. `tombstone` is the message that says that it is no longer a member.
  void End(const Incoming& tombstone);
  // Deletes the data of a region without a peer here, and leaves a tombstone. The log is deleted
  // only after that.
  void LeaveTombstone(EndRegion end);

  const LifeServices services_;
  std::map<RegionId, Birth> births_;   // peers to create at the end of this turn
  std::map<RegionId, Incoming> ends_;  // peers to remove at the end of this turn
  std::set<RegionId> ending_;          // regions whose data the applier is deleting
  // Regions that have removed this store's peer, or that a split has created without one. Questions
  // about the removal are passed on to their first peer.
  std::map<RegionId, metapb::Region> tombstones_;
  // The last message for each peer that does not exist yet. Some of these peers are never created,
  // so all messages are dropped from time to time.
  std::map<RegionId, Incoming> kept_;
  uint64_t ticks_ = 0;
};

}  // namespace tinykv::raftstore
