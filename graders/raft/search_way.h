// SearchWay lists the events that lead to a finding of Search(). The playground turns it into a
// script.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "graders/raft/raft_search.h"

namespace tinykv::grading {

struct SearchEvent {
  enum class Kind : uint8_t {
    kStart,
    kDeliver,
    kTimeout,
    kPropose,
    kBeat,
    kCrash,
    kTransfer,  // the peer is asked to make another one the leader
    kChange,    // the peer is asked to add another one to the members, or to remove it
  };
  Kind kind = Kind::kStart;
  RaftGroup::CrashPoint crash = RaftGroup::CrashPoint::kNever;
  raft::PeerId peer = raft::kNone;  // for kDeliver, the receiver
  Fingerprint message = {};         // only for kDeliver
};

struct SearchWay {
  SearchCase search = {};
  std::vector<SearchEvent> events = {};
};

// Returns the way to the last finding of a search in this process, if there is one.
inline std::optional<SearchWay>& OfferedWay() {
  static std::optional<SearchWay> way;
  return way;
}

}  // namespace tinykv::grading
