// ScriptPlayer performs a script (raft_script.h) line by line, and shows the group in between.
//
// Thread-safety: none.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "graders/raft/raft_group.h"
#include "graders/sim/trace.h"

namespace tinykv::grading {

class ScriptPlayer {
 public:
  // Each link is a sender and a receiver.
  using Links = std::set<std::pair<raft::PeerId, raft::PeerId>>;

  virtual ~ScriptPlayer() = default;

  // Performs one line. A violation is not an error; the group keeps it.
  // Errors: kInvalidArgument if the line is invalid; kFailedPrecondition if it does not hold.
  virtual absl::Status Play(const std::string& text) = 0;

  // Starts the members if no command has done so yet, and returns the group.
  // REQUIRES: the line "group" was played.
  virtual const RaftGroup& Started() = 0;

  // Returns the links that lose all messages.
  virtual const Links& cuts() const = 0;
};

// Returns a player whose members have no features. `trace` must outlive it.
std::unique_ptr<ScriptPlayer> NewScriptPlayer(sim::Trace& trace);

}  // namespace tinykv::grading
