// CheckSeeds() runs a multi-threaded test with many seeds.
#pragma once

#include <rapidcheck/gtest.h>

#include <cstdint>
#include <string>

#include "absl/functional/function_ref.h"
#include "common/base/strings.h"
#include "graders/task/crash_stack.h"

namespace tinykv::grading {

// Calls `run` with different seeds until it returns an error. Then the test fails, and prints the
// error with the seed. If the program crashes, it prints the seed, too. RC_PARAMS determines how
// many seeds are used, and which.
inline void CheckSeeds(const char* name, absl::FunctionRef<std::string(uint64_t seed)> run) {
  InstallCrashStack();
  rc::detail::checkGTest([&] {
    const uint64_t seed = *rc::gen::noShrink(
        rc::gen::resize(rc::kNominalSize, rc::gen::inRange<uint64_t>(0, uint64_t{1} << 32)));
    NoteProgram(Concat(name, "(", seed, ")\n"));
    const std::string error = run(seed);
    if (!error.empty()) RC_FAIL(error);
  });
  NoteProgram("");
}

}  // namespace tinykv::grading
