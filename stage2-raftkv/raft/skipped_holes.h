// SkippedHoles lets a group elect leaders before its replication is written.
//
// A new leader begins to replicate at once, so every election reaches the holes of replication. In
// a hand-out, each of these holes first asks SkipsHole(). While a SkippedHoles exists, the function
// then does nothing, instead of throwing NotStarted. This is as safe as a network that loses all
// appends. The task 2a-leader and the playground use it.
//
// A student's code replaces the whole line of the hole, including the call of SkipsHole(). So a
// filled hole is never skipped.
//
// Thread-safety: none. It affects only the thread that has created it.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <utility>

namespace tinykv::raft {

class SkippedHoles {
 public:
  SkippedHoles() : outer_(std::exchange(Innermost(), this)) {}
  ~SkippedHoles() { Innermost() = outer_; }

  SkippedHoles(const SkippedHoles&) = delete;
  SkippedHoles& operator=(const SkippedHoles&) = delete;

  // Returns the open holes that were reached and skipped.
  const std::set<std::string>& names() const { return names_; }

 private:
  friend bool SkipsHole(std::string_view hole);

  static SkippedHoles*& Innermost() {
    thread_local SkippedHoles* innermost = nullptr;
    return innermost;
  }

  SkippedHoles* const outer_;
  // This is mutable, so that a caller may declare its SkippedHoles const.
  mutable std::set<std::string> names_;
};

// Returns whether a SkippedHoles exists, and records the hole there.
inline bool SkipsHole(std::string_view hole) {
  SkippedHoles* const skipped = SkippedHoles::Innermost();
  if (skipped != nullptr) skipped->names_.emplace(hole);
  return skipped != nullptr;
}

}  // namespace tinykv::raft
