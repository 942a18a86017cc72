// The playground looks ahead by running the student's code on a copy of a core (look_ahead.h). The
// student has not asked for that run, so it must not print anything, and must not end the session.
#pragma once

#include <cstdint>
#include <optional>

#include "absl/functional/function_ref.h"

namespace tinykv::grading {

inline constexpr uint32_t kIsolatedResultMax = 100;

// Runs `work` in a child process without output. Returns its result, or nothing if that is above
// kIsolatedResultMax, or if `work` throws, crashes or does not end. After a crash or an endless
// loop, later calls return nothing at once.
std::optional<uint32_t> Isolated(absl::FunctionRef<uint32_t()> work);

}  // namespace tinykv::grading
