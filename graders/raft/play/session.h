// A session of the playground is a script, and nothing else. The page sends the whole script after
// each step, and gets the state at its end. So an undo only shortens the script.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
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
  std::optional<Puzzle> puzzle = {};
  std::optional<RaftViolation> damage = {};  // only in a puzzle
  uint64_t hash = 0;                         // the hash of the trace
};

// Performs a script, within limits for its size and its work. Calls `on_line` with the number of
// each line before it runs. REQUIRES: a GraderChecks exists.
Session PlaySession(
    const std::string& script, absl::FunctionRef<void(size_t)> on_line = [](size_t) {});

}  // namespace tinykv::grading
