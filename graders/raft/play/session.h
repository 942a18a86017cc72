// A session of the playground is a script, and nothing else. The page sends the whole script after
// each step, and gets the state at its end. So an undo only shortens the script.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "absl/functional/function_ref.h"
#include "graders/raft/play/puzzle.h"
#include "graders/raft/script_player.h"

namespace tinykv::grading {

// SessionFailure says why a line could not be performed.
struct SessionFailure {
  std::string kind = {};  // "invalid", "unmet", "not started" or "crashed"
  std::string sentence = {};
};

// Session is the state after a script. The script ends early at a failure, and at a violation. A
// puzzle goes on after a violation, and ends at the damage.
struct Session {
  size_t lines = 0;  // the number of lines that were begun
  // If this is set, the last of these lines has failed, and the other fields mean nothing.
  std::optional<SessionFailure> failure = {};
  std::optional<RaftGroup> group = {};
  ScriptPlayer::Links cuts = {};
  std::set<std::string> skipped = {};  // the open holes that have done nothing
  std::optional<Puzzle> puzzle = {};
  std::optional<RaftViolation> damage = {};  // only in a puzzle
  uint64_t hash = 0;                         // the hash of the trace
};

// Returns whether the first line of a script ends with "(No replication.)". Such a script, like
// those of the task 2a-leader, must pass even if the holes of replication are skipped.
bool NeedsNoReplication(const std::string& script);

// Performs a script, within limits for its size and its work. Calls `on_line` with the number of
// each line before it runs. Skips the open holes of replication (skipped_holes.h), so that a
// student can watch elections before that chapter. REQUIRES: a GraderChecks exists.
Session PlaySession(
    const std::string& script, absl::FunctionRef<void(size_t)> on_line = [](size_t) {});

}  // namespace tinykv::grading
