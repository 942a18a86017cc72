#include "graders/raft/world_faults.h"

#include <ostream>

#include "graders/task/fields.h"
#include "graders/task/property.h"

namespace tinykv::grading {
namespace {

namespace gen = rc::gen;
using Kind = WorldFault::Kind;
using std::chrono::milliseconds;

constexpr Duration kSlowSync = milliseconds(300);
constexpr uint64_t kTightBytes = 192 << 10;

std::vector<Kind> KindsOf(const WorldFaultKind& kind) {
  std::vector<Kind> kinds;
  if (kind.crashes) kinds.insert(kinds.end(), {Kind::kCrash, Kind::kCrash, Kind::kPause});
  if (kind.kills)
    kinds.insert(kinds.end(), {Kind::kKill, Kind::kBlackout, Kind::kMidWrite, Kind::kMidWrite});
  if (kind.partitions) {
    kinds.insert(kinds.end(),
                 {Kind::kIsolate, Kind::kDeaf, Kind::kCutLink, Kind::kPartition, Kind::kPartition});
  }
  if (kind.disks)
    kinds.insert(kinds.end(), {Kind::kSlowDisk, Kind::kFullDisk, Kind::kTightDisk, Kind::kBadDisk});
  if (kind.wipes) kinds.insert(kinds.end(), {Kind::kWipe, Kind::kWipe, Kind::kWipe});
  if (kind.promises) kinds.insert(kinds.end(), {Kind::kAfterVote, Kind::kAfterAck});
  return kinds;
}

rc::Gen<WorldFault> AnyFault(const WorldFaultKind& kind, uint32_t ms_max, uint64_t nodes) {
  return Build<WorldFault>(Set(&WorldFault::kind, gen::elementOf(KindsOf(kind))),
                           Set(&WorldFault::peer, InRange<uint64_t>(1, nodes + 1)),
                           Set(&WorldFault::other, InRange<uint64_t>(1, nodes + 1)),
                           Set(&WorldFault::group, InRange<uint64_t>(1, uint64_t{1} << nodes)),
                           Set(&WorldFault::at_ms, InRange<uint32_t>(0, ms_max)),
                           Set(&WorldFault::for_ms, InRange<uint32_t>(1, 4000)),
                           Set(&WorldFault::hits_leader, gen::element(false, kind.leaders)));
}

const char* EffectOf(Kind kind) {
  switch (kind) {
    case Kind::kCrash:
      return "crashes, and starts again";
    case Kind::kKill:
      return "is killed, and starts again";
    case Kind::kBlackout:
      return "crash, and start again";
    case Kind::kMidWrite:
      return "crashes in the middle of a write, and starts again";
    case Kind::kAfterVote:
      return "crashes right after its next vote, and starts again";
    case Kind::kAfterAck:
      return "crashes right after its next acknowledgement, and starts again";
    case Kind::kPause:
      return "is paused";
    case Kind::kIsolate:
      return "is cut off";
    case Kind::kDeaf:
      return "receives nothing";
    case Kind::kCutLink:
      return "does not reach";
    case Kind::kPartition:
      return "are cut off from the others";
    case Kind::kSlowDisk:
      return "has a slow disk";
    case Kind::kFullDisk:
      return "has a full disk";
    case Kind::kTightDisk:
      return "has a disk that is nearly full";
    case Kind::kBadDisk:
      return "has a disk that fails";
    case Kind::kWipe:
      return "loses its disk and rejoins, unless another one is still rejoining";
  }
  return "?";
}

bool IsOfDisk(Kind kind) {
  return kind == Kind::kSlowDisk || kind == Kind::kFullDisk || kind == Kind::kTightDisk ||
         kind == Kind::kBadDisk || kind == Kind::kMidWrite;
}

// Returns whether a store may stop because of a fault of this kind.
bool Spoils(Kind kind) { return IsOfDisk(kind) && kind != Kind::kSlowDisk; }

bool IsCrash(Kind kind) {
  return kind == Kind::kCrash || kind == Kind::kKill || kind == Kind::kBlackout;
}

bool IsAfterPromise(Kind kind) { return kind == Kind::kAfterVote || kind == Kind::kAfterAck; }

bool IsInGroup(const WorldFault& fault, uint64_t node) {
  return ((fault.group >> (node - 1)) & 1) != 0;
}

// Returns the group of all nodes from 1 to `nodes`.
uint64_t AllOf(uint64_t nodes) { return (uint64_t{1} << nodes) - 1; }

// Returns whether the fault can have an effect in a world of `nodes` nodes. REQUIRES: its group has
// only such nodes.
bool HasEffect(const WorldFault& fault, uint64_t nodes) {
  if (fault.kind == Kind::kBlackout) return true;
  if (fault.kind == Kind::kPartition) return fault.group != 0 && fault.group != AllOf(nodes);
  if (fault.kind == Kind::kCutLink && fault.other > nodes) return false;
  return fault.peer <= nodes || fault.hits_leader;
}

void PrintGroup(std::ostream& out, const WorldFault& fault) {
  for (uint64_t peer = 1; fault.group >> (peer - 1) != 0; ++peer) {
    if (IsInGroup(fault, peer)) out << ' ' << peer;
  }
}

void PrintFault(std::ostream& out, const WorldFault& fault, std::string_view noun) {
  out << "from " << fault.at_ms << " ms for " << fault.for_ms << " ms: ";
  if (fault.kind == Kind::kPartition) {
    out << noun << 's';
    PrintGroup(out, fault);
  } else if (fault.kind == Kind::kBlackout) {
    out << "all " << noun << 's';
  } else if (fault.hits_leader) {
    out << "the leader";
  } else {
    out << noun << ' ' << fault.peer;
  }
  out << ' ' << EffectOf(fault.kind);
  if (fault.kind == Kind::kCutLink) out << ' ' << noun << ' ' << fault.other;
  if (IsAfterPromise(fault.kind) && fault.group != 0) {
    out << ", together with " << noun << 's';
    PrintGroup(out, fault);
  }
  out << '\n';
}

}  // namespace

void PrintFaults(std::ostream& out, const std::vector<WorldFault>& faults, uint64_t nodes,
                 uint32_t until_ms, std::string_view noun) {
  for (WorldFault fault : faults) {
    fault.group &= AllOf(nodes);
    if (fault.at_ms < until_ms && HasEffect(fault, nodes)) PrintFault(out, fault, noun);
  }
}

rc::Gen<std::vector<WorldFault>> AnyWorldFaults(const WorldFaultKind& kind, uint32_t ms_max,
                                                uint64_t nodes) {
  if (KindsOf(kind).empty()) return gen::just(std::vector<WorldFault>());
  return gen::resize(12, gen::container<std::vector<WorldFault>>(AnyFault(kind, ms_max, nodes)));
}

void WorldFaults::Schedule(const std::vector<WorldFault>& faults, uint32_t until_ms) {
  for (const WorldFault& fault : faults) {
    if (fault.at_ms >= until_ms) continue;
    world_.After(milliseconds(fault.at_ms), [this, fault] {
      WorldFault hit = fault;
      const uint64_t leader = fault.hits_leader ? leader_() : 0;
      if (leader != 0) hit.peer = leader;
      Begin(hit);
      // RepairAll() ends the faults that are still active at the end of the safety phase.
      world_.After(milliseconds(hit.for_ms), [this, hit] { End(hit); });
    });
  }
}

std::vector<uint64_t> WorldFaults::Victims(const WorldFault& fault) const {
  std::vector<uint64_t> nodes;
  for (uint64_t node = 1; node <= nodes_; ++node) {
    const bool is_with_it = IsAfterPromise(fault.kind) && IsInGroup(fault, node);
    if (node == fault.peer || fault.kind == Kind::kBlackout || is_with_it) nodes.push_back(node);
  }
  return nodes;
}

void WorldFaults::Begin(const WorldFault& fault) {
  if (is_repaired_) return;
  if (IsAfterPromise(fault.kind)) waiting_[{fault.peer, fault.kind}] = fault;
  for (const uint64_t node : Victims(fault)) {
    if (IsCrash(fault.kind)) {
      Crash(node, fault.kind == Kind::kKill ? sim::CrashKind::kProcess : sim::CrashKind::kPower);
    } else if (fault.kind == Kind::kPause && world_.IsUp(node) && !world_.IsPaused(node)) {
      world_.Pause(node);
    } else if (IsOfDisk(fault.kind)) {
      BeginDisk(fault);
    } else if (fault.kind == Kind::kWipe) {
      Wipe(node);
    }
  }
  for (const auto& link : LinksCutBy(fault)) {
    if (++cuts_[link] == 1) world_.network().Cut(link.first, link.second);
  }
}

void WorldFaults::Crash(uint64_t node, sim::CrashKind kind) {
  if (!world_.IsUp(node)) return;
  world_.Crash(node, kind);
  if (kind == sim::CrashKind::kPower && power_lost_) power_lost_(node);
}

void WorldFaults::SentPromise(uint64_t node, WorldFault::Kind kind) {
  const auto found = waiting_.find({node, kind});
  if (found == waiting_.end()) return;
  // This call comes from the sender's own code, so the sender can crash only in a later event.
  world_.After({}, [this, nodes = Victims(found->second)] {
    if (is_repaired_) return;
    for (const uint64_t victim : nodes) Crash(victim, sim::CrashKind::kPower);
  });
  waiting_.erase(found);
}

void WorldFaults::Wipe(uint64_t node) {
  if (!may_wipe_ || !may_wipe_(node)) return;
  Crash(node, sim::CrashKind::kProcess);
  world_.machine(node).disk().Erase();
  wiped_(node);
}

void WorldFaults::BeginDisk(const WorldFault& fault) {
  sim::SimFileSystem& disk = world_.machine(fault.peer).disk();
  if (Spoils(fault.kind)) ++bad_disks_[fault.peer];  // End() reduces it.
  if (disk.halted()) return;                         // The node is about to crash.
  sim::FaultPlan plan = disk_;
  if (fault.kind == Kind::kSlowDisk) plan.sync_delay = kSlowSync;
  if (fault.kind == Kind::kFullDisk) plan.capacity_bytes = disk.used_bytes();
  if (fault.kind == Kind::kTightDisk) plan.capacity_bytes = disk.used_bytes() + kTightBytes;
  if (fault.kind == Kind::kBadDisk) plan.failed_change = {.at = 1, .sticky = true};
  if (fault.kind == Kind::kMidWrite) plan.halt_at_change = 1 + fault.group % 8;
  disk.SetFaults(plan);
}

void WorldFaults::End(const WorldFault& fault) {
  if (is_repaired_) return;
  waiting_.erase({fault.peer, fault.kind});
  for (const uint64_t node : Victims(fault)) {
    if (fault.kind == Kind::kMidWrite) Crash(node, sim::CrashKind::kPower);
    if (IsOfDisk(fault.kind)) world_.machine(node).disk().SetFaults(disk_);
    if (const auto bad = bad_disks_.find(node); bad != bad_disks_.end() && Spoils(fault.kind)) {
      if (--bad->second == 0) bad_disks_.erase(bad);
    }
    const bool starts = IsCrash(fault.kind) || IsAfterPromise(fault.kind) ||
                        fault.kind == Kind::kMidWrite || fault.kind == Kind::kWipe;
    if (starts && !world_.IsUp(node)) world_.Start(node);
    if (fault.kind == Kind::kPause && world_.IsPaused(node)) world_.Resume(node);
  }
  for (const auto& link : LinksCutBy(fault)) {
    if (--cuts_[link] == 0) world_.network().Repair(link.first, link.second);
  }
}

std::vector<std::pair<uint64_t, uint64_t>> WorldFaults::LinksCutBy(const WorldFault& fault) const {
  const auto is_cut = [&](uint64_t from, uint64_t to) {
    switch (fault.kind) {
      case Kind::kIsolate:
        return from == fault.peer || to == fault.peer;
      case Kind::kDeaf:
        return to == fault.peer;
      case Kind::kCutLink:
        return from == fault.peer && to == fault.other;
      case Kind::kPartition:
        return IsInGroup(fault, from) != IsInGroup(fault, to);
      default:
        return false;
    }
  };
  std::vector<std::pair<uint64_t, uint64_t>> links;
  for (uint64_t from = 1; from <= nodes_; ++from) {
    for (uint64_t to = 1; to <= nodes_; ++to) {
      if (from != to && is_cut(from, to)) links.emplace_back(from, to);
    }
  }
  return links;
}

void WorldFaults::RepairAll() {
  is_repaired_ = true;
  bad_disks_.clear();
  waiting_.clear();
  world_.trace().AddNote(world_.clock().Now(), 0, "all faults are repaired");
  world_.network().RepairAll();
  world_.network().SetLinks({.delay_max = milliseconds(10)});
  for (uint64_t node = 1; node <= nodes_; ++node) {
    sim::SimFileSystem& disk = world_.machine(node).disk();
    if (disk.halted()) Crash(node, sim::CrashKind::kPower);
    disk.SetFaults(disk_);
    if (world_.IsPaused(node)) world_.Resume(node);
    if (!world_.IsUp(node)) world_.Start(node);
  }
}

}  // namespace tinykv::grading
