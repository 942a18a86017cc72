// SwitchedHole() can disable the solution of a hole for one run of a program, without a new build.
//
// A hole is a place where students write code. For each hole, `./tinykv handout --check` runs the
// tasks once with only this hole open, and once with only this hole filled. It inserts a line
// SwitchedHole("1-raw-get") before each solution, builds once, and passes the open holes to each
// run in an environment variable. Another variable names a folder in which a run records the holes
// that it has reached.
#pragma once

#include <sys/stat.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <string>
#include <string_view>

#include "common/base/your_code_here.h"

namespace tinykv {

// Creates the folder `hole` in `folder`. REQUIRES: `hole` is a literal.
inline void RecordHole(const char* folder, std::string_view hole) {
  thread_local std::array<const char*, 256> recorded = {};
  for (const char*& literal : recorded) {
    if (literal == hole.data()) return;
    if (literal != nullptr) continue;
    literal = hole.data();
    break;
  }
  const std::string path = std::string(folder).append("/").append(hole);
  if (mkdir(path.c_str(), 0777) != 0 && errno != EEXIST) std::abort();
}

// Returns whether a list of names, separated by commas, has this one. `list` may be null.
inline bool ListHas(const char* list, std::string_view name) {
  for (std::string_view rest = list == nullptr ? "" : list; !rest.empty();) {
    const size_t comma = rest.find(',');
    if (rest.substr(0, comma) == name) return true;
    rest.remove_prefix(comma == std::string_view::npos ? rest.size() : comma + 1);
  }
  return false;
}

// Returns whether `hole` is in the list TINYKV_OPEN_HOLES.
inline bool IsOpenHole(std::string_view hole) {
  static const char* const open = std::getenv("TINYKV_OPEN_HOLES");
  return ListHas(open, hole);
}

// Throws NotStarted if `hole` is open.
inline void SwitchedHole(std::string_view hole) {
  static const char* const folder = std::getenv("TINYKV_REACHED_HOLES");
  if (folder != nullptr) RecordHole(folder, hole);
  if (IsOpenHole(hole)) YourCodeHere(hole);
}

}  // namespace tinykv
