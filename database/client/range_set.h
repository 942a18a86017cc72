// RangeSet is a set of keys. It consists of ranges that neither overlap nor touch each other.
//
// Thread-safety: compatible.
#pragma once

#include <cstddef>
#include <map>
#include <string>

namespace tinykv {

class RangeSet {
 public:
  // Adds the keys from `start` on, and before `end`. An empty `end` means that the range has no
  // end.
  void Add(std::string start, std::string end);
  bool Contains(const std::string& key) const;

  // Returns the end of each range, by its start.
  const std::map<std::string, std::string>& ranges() const { return ranges_; }
  // Returns about how much memory the ranges need.
  size_t bytes() const { return bytes_; }

 private:
  std::map<std::string, std::string> ranges_;
  size_t bytes_ = 0;
};

// Returns whether `key` is before the end of a range.
inline bool IsBeforeEnd(const std::string& key, const std::string& end) {
  return end.empty() || key < end;
}

}  // namespace tinykv
