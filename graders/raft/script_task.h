// ScriptTask() makes a task of a folder with scripts. Each script is one scenario.
#pragma once

#include <string>
#include <string_view>

#include "graders/raft/raft_member.h"
#include "graders/task/task.h"

namespace tinykv::grading {

// Returns whether `finding` only says that RaftCore::SwitchMembership() is missing. At the open
// level, students write that function in part 3a, so the tasks of part 2a must pass without it.
bool WaitsForMembers(const Finding& finding);

// Returns a task that runs the scripts in graders/raft/scripts/`folder`. All members get
// `features`.
Task ScriptTask(std::string id, std::string_view folder, FeatureFactory features = {});

}  // namespace tinykv::grading
