// RaftScript is a scenario for a Raft group, written as text.
//
//   # Figure 8: an entry of an older term is not committed by counting its replicas.
//   group 5
//   member 1 log 1 2 term 2
//   campaign 1
//   deliver RequestVote
//   deliver RequestVoteResponse
//   expect 1 leader
//
// Each line is one command. A comment begins with '#'; after an expectation, it gives the reason.
// Nothing happens without a command: timers stand still, and messages stay in flight until they are
// delivered or dropped. docs/book/stage2/scripts.md describes the commands.
//
// The invariants are checked after each command.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "graders/raft/raft_member.h"
#include "graders/sim/trace.h"
#include "graders/task/finding.h"

namespace tinykv::grading {

struct RaftScript {
  std::string name = {};  // "figure-8"
  std::string text = {};
};

// Runs the script and records the events in `trace`. All members get `features`. Each command takes
// one millisecond. An invalid script fails with the verdict "crashed", because it is a mistake in
// the grader.
Result RunScript(const RaftScript& script, sim::Trace& trace, const FeatureFactory& features = {});

}  // namespace tinykv::grading
