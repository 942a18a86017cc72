// This header has the version of all programs. ./tinykv reads it here, too.
#pragma once

#include <string>
#include <string_view>

// common/cmake/tinykv.cmake defines this for programs, but not for tests, which then need no new
// link after each commit.
extern "C" [[gnu::weak]] const char* TinyKvCommit();

namespace tinykv {

inline constexpr char kVersion[] = "1.2.0";

// Returns the output of --version. Its first line, such as "tinykv-ctl 1.0.0", is for scripts. A
// second line names the commit if the program was built in a git checkout.
inline std::string VersionLine(std::string_view program) {
  const std::string commit = TinyKvCommit == nullptr ? "" : TinyKvCommit();
  return std::string(program) + " " + kVersion + (commit.empty() ? "" : "\ncommit " + commit);
}

}  // namespace tinykv
