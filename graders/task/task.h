// Task is the unit of grading. Each part of the course has a program that lists its tasks:
//
//   int main(int argc, char** argv) {
//     return tinykv::grading::GraderMain({StorageWrite(), StorageCrash(), …}, argc, argv);
//   }
//
// ./tinykv grade starts this program once per task, so that a crash or a hang affects only one:
//
//   grade-1 --list                                   prints the names of its tasks, one per line
//   grade-1 --task 1-raw-get [--seed-base B] [--seeds N] [--result-fd FD] [--trace FILE]
//
// The second form writes events to FD (by default 1), one JSON object per line:
//   {"event":"seed","seed":N}                        before the run of each seed
//   {"event":"finished","verdict":V,"seeds":N,       V is "passed", or the verdict of the first run
//    "note":TEXT}                                    that failed. In that case, the event also has
//                                                    seed, sentence, program, events, failed_after
//                                                    (seconds until the first failure) and draws
//                                                    (whether --trace would write a page with that
//                                                    run, see trace_request.h)
// The event of a failure also has "promise", "point" (run_point.h), "shrinks" and "cut_short"
// (ShrinkLog in property.h), and "trail", which is empty without --replay (replay.h).
// A run that reaches an open hole is reported only if no other seed fails. The event then has
// "progress", such as "140 of 2000 seeds pass".
// The event of a pass has "work" and "remark" (finding.h). With --key-fd, it also has "key"
// (report_key.h).
// If a program ends without "finished", it has crashed, and its stack is on standard error
// (crash_stack.h).
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "graders/task/finding.h"

namespace tinykv::grading {

struct Task {
  std::string id = {};
  // Equal seeds give equal runs. Tasks that start real servers are an exception: there, the
  // seed determines only the input.
  std::function<Result(uint64_t seed)> run = {};
};

// Implements main(). Returns the exit status: 0 if the task passed, 1 if it failed, 2 for bad
// flags.
int GraderMain(const std::vector<Task>& tasks, int argc, char** argv);

}  // namespace tinykv::grading
