// WorldFaults causes faults in a simulated world: crashes, pauses, cut links and bad disks.
//
// Faults are values, so they can be generated, shrunk, printed and repeated. They only affect nodes
// 1 to N of the world, not other nodes such as clients.
#pragma once

#include <rapidcheck.h>

#include <cstdint>
#include <functional>
#include <iosfwd>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "graders/sim/world.h"

namespace tinykv::grading {

// WorldFault is one fault, with its begin and its duration.
struct WorldFault {
  enum class Kind : uint8_t {
    kCrash,      // `peer` loses its memory and all unsynced data, and restarts at the end
    kKill,       // `peer` loses its memory, and restarts at the end
    kBlackout,   // all peers lose their memory and all unsynced data, and restart at the end
    kMidWrite,   // `peer` crashes in the middle of a change of its disk, and restarts at the end
    kAfterVote,  // like kCrash, but right after the next vote of `peer` (see SentPromise()).
                 // The peers whose bits are set in `group` crash at the same time.
    kAfterAck,   // like kAfterVote, but after the next acknowledgement of `peer`
    kPause,      // `peer` is suspended, like a process after SIGSTOP
    kIsolate,    // `peer` gets no messages, and its own messages are lost
    kDeaf,       // `peer` gets no messages, but its own messages arrive
    kCutLink,    // messages from `peer` to `other` are lost
    kPartition,  // the peers whose bits are set in `group` are separated from the others
    kSlowDisk,   // every sync at `peer` takes 300 ms
    kFullDisk,   // the disk of `peer` has no free space
    kTightDisk,  // the disk of `peer` has less free space than a store keeps in reserve
    kBadDisk,    // all changes of the disk of `peer` fail
    kWipe,       // `peer` loses its disk, if that is allowed, and restarts at the end without data
  };
  Kind kind = Kind::kCrash;
  uint64_t peer = 1;
  uint64_t other = 1;
  uint64_t group = 0;  // one bit for each peer; kMidWrite: disk changes before the crash, modulo 8
  uint32_t at_ms = 0;
  uint32_t for_ms = 0;
  bool hits_leader = false;  // the current leader, if any, is hit instead of `peer` (SetLeader())
};

// Prints the faults that begin before `until_ms`, one per line. Omits the nodes above `nodes`, and
// faults that hit only them. `noun` says what a node is, such as "member" or "store".
void PrintFaults(std::ostream& out, const std::vector<WorldFault>& faults, uint64_t nodes,
                 uint32_t until_ms, std::string_view noun);

// WorldFaultKind selects the kinds of faults in the plans of a task.
struct WorldFaultKind {
  bool crashes = false;
  bool kills = false;  // process crashes, crashes during a write, and crashes of all peers at once
  bool partitions = false;
  bool disks = false;
  bool wipes = false;
  bool promises = false;  // crashes right after votes and acknowledgements
  bool leaders = false;   // half of the faults hit the current leader
};
// Generates up to twelve faults that begin before `ms_max`, at nodes 1 to `nodes`.
rc::Gen<std::vector<WorldFault>> AnyWorldFaults(const WorldFaultKind& kind, uint32_t ms_max,
                                                uint64_t nodes = 5);

// Thread-safety: none.
class WorldFaults {
 public:
  // Causes faults at nodes 1 to `nodes` of `world`, which must outlive this object. The nodes must
  // exist when the first fault begins.
  WorldFaults(sim::World& world, uint64_t nodes) : world_(world), nodes_(nodes) {}

  // Sets the properties of a disk without faults.
  void SetDisk(const sim::FaultPlan& plan) { disk_ = plan; }

  // Allows nodes to lose their disks. `may_wipe` decides for each node, and `wiped` is called after
  // it has lost its disk.
  void SetWipe(std::function<bool(uint64_t)> may_wipe, std::function<void(uint64_t)> wiped) {
    may_wipe_ = std::move(may_wipe);
    wiped_ = std::move(wiped);
  }

  // Sets a function that returns the current leader, or 0 if there is none.
  void SetLeader(std::function<uint64_t()> leader) { leader_ = std::move(leader); }

  // Sets a function that is called after a node has lost its power.
  void SetPowerLoss(std::function<void(uint64_t)> lost) { power_lost_ = std::move(lost); }

  // Causes the fault that waits for a promise of `node`. Call this when `node` has just sent a vote
  // (`kind` is kAfterVote) or an acknowledgement (kAfterAck), which a crash must not undo.
  void SentPromise(uint64_t node, WorldFault::Kind kind);

  // Schedules all faults that begin before `until_ms`. Times count from now.
  void Schedule(const std::vector<WorldFault>& faults, uint32_t until_ms);

  // Ends all faults and causes no more. Afterwards, all nodes are running and reach each other.
  void RepairAll();

  // Returns whether a disk fault may have stopped `node`.
  bool DiskIsBad(uint64_t node) const { return bad_disks_.contains(node); }

 private:
  void Begin(const WorldFault& fault);
  void End(const WorldFault& fault);
  void BeginDisk(const WorldFault& fault);
  void Crash(uint64_t node, sim::CrashKind kind);
  void Wipe(uint64_t node);
  // Returns the links that `fault` cuts, as pairs of sender and receiver.
  std::vector<std::pair<uint64_t, uint64_t>> LinksCutBy(const WorldFault& fault) const;
  std::vector<uint64_t> Victims(const WorldFault& fault) const;

  sim::World& world_;
  const uint64_t nodes_;
  sim::FaultPlan disk_;
  std::function<bool(uint64_t)> may_wipe_;
  std::function<void(uint64_t)> wiped_;
  std::function<uint64_t()> leader_;
  std::function<void(uint64_t)> power_lost_;
  std::map<std::pair<uint64_t, WorldFault::Kind>, WorldFault> waiting_;  // for SentPromise()
  std::map<std::pair<uint64_t, uint64_t>, int> cuts_;  // the number of faults that cut a link
  std::map<uint64_t, int> bad_disks_;                  // the number of faults that affect a disk
  bool is_repaired_ = false;
};

}  // namespace tinykv::grading
