// A Script is the input of a task: lists of random numbers, which the task turns into its steps.
// So all tasks share one generator, and a failing script is shrunk by leaving steps out.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/random.h"
#include "common/base/status.h"
#include "common/base/strings.h"
#include "graders/task/task.h"

// Ends the current function with the finding of `result`, if there is one.
#define TKV_RETURN_IF_FOUND(result) \
  if (::tinykv::grading::Result tkv_found = (result)) return tkv_found

namespace tinykv::lsm::track {

using tinykv::grading::GraderMain;
using tinykv::grading::Result;
using tinykv::grading::Stuck;
using tinykv::grading::Task;
using tinykv::grading::Wrong;

// Each number is the seed of a Random.
struct Script {
  uint64_t setup = 0;                // for choices that hold for the whole run
  std::vector<uint64_t> data = {};   // one for each piece of data
  std::vector<uint64_t> moves = {};  // one for each step that reads
};

// A scenario adds a line to `done` before each of its steps. The report shows these lines.
using Lines = std::vector<std::string>;
using Scenario = std::function<Result(const Script& script, Lines& done)>;

// Returns a task that runs `scenario` with the script of a seed. Its lists have up to 100 numbers.
Task ScriptedTask(std::string id, Scenario scenario);

// Returns a finding unless `status` is OK. `call` is what has returned it.
Result ExpectOk(const absl::Status& status, std::string_view call);

// Returns a finding unless `status` has this code. `what` is the reason for the error.
Result ExpectError(const absl::Status& status, absl::StatusCode code, std::string_view what);

// Returns a finding that names the first difference, unless `found` has the bytes of `hex`.
Result ExpectBytes(std::string_view found, std::string_view hex, std::string_view what);

}  // namespace tinykv::lsm::track
