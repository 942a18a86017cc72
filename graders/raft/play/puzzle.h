// A puzzle is a script with a line such as "# puzzle: timeouts 2 crashes 1". The lines before it
// set the scene. After it, the reader has only the events of the search (raft_search.h), within
// this budget. The goal is damage that a user of the group would notice; broken invariants are only
// steps towards it.
//
// Thread-safety: none.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "graders/raft/raft_search.h"

namespace tinykv::grading {

inline constexpr std::string_view kPuzzleMark = "# puzzle:";

class Puzzle {
 public:
  // Parses a line that begins with kPuzzleMark. Errors: kInvalidArgument.
  static absl::StatusOr<Puzzle> Parse(const std::string& line);

  // Counts a command. A move is what the search calls a step: a delivery, a timeout, a proposal, a
  // round of heartbeats or a crash. Errors: kInvalidArgument if the rules forbid the command.
  absl::Status Admit(const std::vector<std::string>& words);

  // Returns whether the reader can still do something that changes a member of `group`.
  bool HasMoves(const RaftGroup& group) const;

  int moves() const { return moves_; }
  const SearchBudget& left() const { return left_; }

 private:
  SearchBudget left_;
  int moves_ = 0;
};

// Returns the damage that the running members show: "TwoLeaders" in one term, or a "LostEntry" that
// was committed. A correct group never shows any.
std::optional<RaftViolation> DamageOf(const RaftGroup& group);

}  // namespace tinykv::grading
