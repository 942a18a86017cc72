// ClusterHistory is the made-up past of a few regions, which split, come to one store and leave it.
//
// All entries are committed, and have the same term. The next two stores always have a peer of each
// region, and the first of them leads.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "graders/stage3/drawn_program.h"
#include "lsm/db.h"
#include "proto/metapb.pb.h"
#include "proto/raft_cmdpb.pb.h"
#include "stage2-raftkv/raft/bootstrap.h"

namespace tinykv::grading {

inline constexpr raft::Term kHistoryTerm = raft::kBootstrapEntry.term + 1;

// RegionMoment is a region after one entry of its log. The first one has raft::kBootstrapEntry.
struct RegionMoment {
  metapb::Region region = {};
  raft::Entry entry = {};
  uint64_t split_off = 0;  // the region that the entry has created, or 0
};

struct RegionHistory {
  std::vector<RegionMoment> moments = {};
  // Contains all peers that the region has had on the store, each with the conf_ver after its
  // removal. This is the highest possible number for a peer that is still a member.
  std::map<raft::PeerId, uint64_t> removals = {};
};

struct ClusterHistory {
  uint64_t store = 0;
  std::map<uint64_t, RegionHistory> regions = {};  // The first one is the origin of the others.
  std::vector<std::string> keys = {};              // Each has a value in each column family.

  // Adds the data and the states of a region to a batch for the kv engine.
  void Put(const RegionMoment& moment, lsm::WriteBatch& batch) const;
  // Returns the data of these regions, sorted and in the form of ContentOf() (store_process.h).
  std::vector<std::string> DataOf(const std::vector<metapb::Region>& held) const;
};

// HistoryEvent splits a region, or adds or removes its peer on the store or on another one.
struct HistoryEvent {
  enum class Kind : uint8_t { kSplit, kChangeHere, kChangeElsewhere };
  size_t region = 0;  // the position in ClusterHistory::regions
  Kind kind = Kind::kSplit;
};

// Draws a history, and adds a line to `done` for each moment. If `script` is not empty, the history
// has exactly these events. REQUIRES: only the first of them is a split.
ClusterHistory DrawHistory(const DrawnProgram& program, std::vector<std::string>& done,
                           const std::vector<HistoryEvent>& script = {});

// Returns the region's peer on a store. Its id is 0 if there is none.
metapb::Peer MemberOn(const metapb::Region& region, uint64_t store);

// Returns the entry that follows `previous`.
raft::Entry EntryAfter(const raft::Entry& previous, const raft_cmdpb::AdminRequest& request);

}  // namespace tinykv::grading
