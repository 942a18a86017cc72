// OtherLogsThan() returns logs of other members that a test of votes needs.
#pragma once

#include <cstdint>
#include <vector>

#include "stage2-raftkv/raft/types.h"

namespace tinykv::grading {

// OtherLog is another member's log.
struct OtherLog {
  raft::EntryId last = {};     // its last entry
  bool is_up_to_date = false;  // true if it is at least as up-to-date as the tested member's log
};

// Returns one log for each case in the comparison with a log that ends with `last`, such as a
// longer log or a newer last term (Raft paper 5.4.1). The empty log is always among them. The
// other indexes and terms differ by `distance`.
inline std::vector<OtherLog> OtherLogsThan(const raft::EntryId& last, uint64_t distance = 1) {
  const auto [index, term] = last;
  std::vector<OtherLog> logs = {{{index, term}, true}, {{1, term + distance}, true}};
  if (index > 0) logs.insert(logs.end(), {{{index + distance, term}, true}, {{0, 0}, false}});
  if (index > distance) logs.push_back({{index - distance, term}, false});
  if (term > distance) logs.push_back({{index + distance, term - distance}, false});
  return logs;
}

}  // namespace tinykv::grading
