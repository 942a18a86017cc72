// These functions write the findings of the search (raft_search.h) as scripts.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "graders/raft/search_way.h"

namespace tinykv::grading {

// Returns a script with the first state and the events of `way`.
// REQUIRES: the case is one of part 2a, and a GraderChecks exists.
std::string ScriptOfWay(const SearchWay& way);

// Returns the script of a puzzle (puzzle.h), followed by the fewest moves that solve it.
// REQUIRES: a GraderChecks exists.
// Errors: kInvalidArgument if the script is no puzzle; kNotFound if the puzzle has no solution;
// kResourceExhausted if it has too many states.
absl::StatusOr<std::string> SolvePuzzle(const std::string& script);

}  // namespace tinykv::grading
