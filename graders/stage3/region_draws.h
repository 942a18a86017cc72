// RegionDraws draws a region, and commands for it. Some of the commands make no sense.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "common/base/random.h"
#include "graders/stage3/drawn_program.h"
#include "proto/metapb.pb.h"
#include "proto/raft_cmdpb.pb.h"
#include "stage2-raftkv/raft/raft_core.h"

namespace tinykv::grading {

struct DrawnCommand {
  raft_cmdpb::AdminRequest request = {};
  std::string text = {};
  std::string flaw = {};     // why the command makes no sense; empty if it does
  bool is_obsolete = false;  // The peer to add is there, or the peer to remove is not.
};

class RegionDraws {
 public:
  explicit RegionDraws(const DrawnProgram& program);

  const metapb::Region& first() const { return first_; }

  DrawnCommand Split(Random& random, const metapb::Region& region);
  DrawnCommand Change(Random& random, const metapb::Region& region);

 private:
  // Returns an unused id. Some differ from an earlier one, or from 0, only in their high bits.
  uint64_t NewId(Random& random);

  uint64_t last_id_;
  std::set<uint64_t> ids_;
  std::vector<std::string> keys_;  // all bounds of regions, in ascending order
  metapb::Region first_;
};

// Returns the ids of the peers by their stores.
std::map<uint64_t, raft::PeerId> PeersByStore(const metapb::Region& region);

// Leadership is a leader of a region, and the members that answer it.
struct Leadership {
  raft::PeerId leader = raft::kNone;
  raft::Membership answering = {};  // without the leader
};
Leadership DrawLeadership(Random& random, const metapb::Region& region);
std::string ToString(const Leadership& leadership);

// Returns the core of the leader, shortly after its election.
raft::RaftCore CoreOf(const Leadership& leadership, const metapb::Region& region);
// Takes all output of the core, and drops it.
void DropOutput(raft::RaftCore& core);

}  // namespace tinykv::grading
