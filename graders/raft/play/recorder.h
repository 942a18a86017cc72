// RecordFailure() finds the first failure of a task, and writes the steps of its last scene
// (scene.h), which is the shrunk run. Each line of the output is a JSON object:
//
//   {"verdict": "passed"}                             nothing follows
//   {"seed": 3, "verdict": "wrong", "sentence": "…"}  the finding
//   {"seed": 3, "status": -11}                        or the exit status, or minus the signal
//   {"text": "…", "script": ["…"]}                    a step begins; "script" may be missing
//   {"frame": {…}, "script": ["…"]}                   its picture (scene_picture.h)
//   {"is_repeated": true}                             the end; false if the two runs differed
//
// The task runs twice. A child process counts its scenes and steps, so the counts survive a crash.
// Then this process runs the seed again, and may crash in the last step, after it has written the
// others. The middle of a long scene is left out.
//
// Standard error has what the steps print, each after the character 30 and its number.
#pragma once

#include <cstdint>
#include <cstdio>

#include "absl/status/status.h"
#include "graders/task/task.h"

namespace tinykv::grading {

struct Seeds {
  uint64_t first = 1;
  uint64_t count = 1;
};

// An endless loop ends the process with SIGPROF. REQUIRES: a GraderChecks exists.
// Errors: kInternal if the system refuses a resource.
absl::Status RecordFailure(const Task& task, const Seeds& seeds, std::FILE* out);

}  // namespace tinykv::grading
