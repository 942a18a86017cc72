// Search() tries every interleaving of events in a small Raft group. The group runs the student's
// own core.
//
// In each state, the search tries every possible next event: any message in flight may arrive, in
// any order or never; a member may time out, crash or get a proposal. A budget limits these events,
// except for messages. The search recognizes states by their fingerprints, and visits states that
// need fewer events first. So the first violation that it finds has the fewest steps.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "graders/raft/raft_group.h"
#include "graders/task/finding.h"

namespace tinykv::grading {

// SearchBudget limits how often each kind of event can happen.
struct SearchBudget {
  int timeouts = 0;
  int proposals = 0;
  int beats = 0;      // rounds of heartbeats
  int crashes = 0;    // between two inputs, or before or after the results of an input are on disk
  int transfers = 0;  // requests to a leader to hand over to another peer
  int changes = 0;    // proposals that another peer joins or leaves the group

  bool operator==(const SearchBudget&) const = default;
};

// SearchGoal must hold for a member in at least one state. A group that does nothing is safe, too.
struct SearchGoal {
  std::string text = {};  // such as "a member becomes the leader"
  std::function<bool(const raft::RaftCore& core)> holds = {};
};

struct SearchCase {
  std::string name = {};
  raft::RaftOptions options = {};
  FeatureFactory features = {};
  std::map<raft::PeerId, raft::StoredState> stored = {};
  SearchBudget budget = {};
  SearchGoal goal = {};
  // All members begin with the same state, so it is enough to try the first event at peer 1.
  bool is_symmetric = false;
  // In the first state, peer 1 is the leader, and all members have its first entry.
  bool begins_with_leader = false;
  // Only messages of elections arrive. All others are lost.
  bool only_votes = false;
  // The search stops after this many states.
  uint64_t states_max = 100'000;
  // If this is set, it is the first state, instead of `stored`. All its members must be running.
  std::optional<RaftGroup> start = {};
  // If this is set, it decides which states are wrong. Invariants and exceptions do not count.
  std::optional<RaftViolation> (*judge)(const RaftGroup& group) = nullptr;
};

struct SearchReport {
  uint64_t states = 0;       // the number of different states
  uint64_t transitions = 0;  // the number of events that were tried
  uint64_t depth = 0;        // the number of events before the last visited state
  bool is_complete = false;  // true if every possible state was visited
  Result finding = {};       // its program has the fewest steps to the violation
};

SearchReport Search(const SearchCase& search);

// Runs the cases in this order, until one has a finding. Notes the number of states for the report
// of `task`.
Result SearchAll(const std::string& task, const std::vector<SearchCase>& cases);

}  // namespace tinykv::grading
