// Selector names one message in flight for a command of a script.
#pragma once

#include <cstddef>
#include <string>

#include "graders/raft/raft_group.h"

namespace tinykv::grading {

// After `delays` times "delay first PATTERN", the words "first PATTERN" select the message or an
// equal one. Delays are rare: they are needed if a pattern cannot tell two messages apart.
struct Selector {
  std::string pattern = {};
  size_t delays = 0;
};

// Returns a short selector for message `i` of group.flight().
Selector SelectorOf(const RaftGroup& group, size_t i);

// Returns a pattern with all fields of a message. The data of entries is needed only to send it.
std::string FullPatternOf(const raft::Message& message, bool with_data);

}  // namespace tinykv::grading
