// When a class is graded, a report of a pass counts only if it has the key that the grader got at
// its start. The code under test runs in the same process, and could write a report itself.
//
// The flag --key-fd names a socket with the text "TASK FIRST_SEED SEEDS KEY". The grader reads it
// before any constructor runs, and keeps it in unreadable memory until the task has passed.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace tinykv::grading {

inline constexpr const char* kKeyFlag = "--key-fd";

// Returns the key if it was given for this task and these seeds, and otherwise the empty text.
std::string ReportKeyFor(std::string_view task, uint64_t first_seed, uint64_t seeds);

}  // namespace tinykv::grading
