// A frame is a Session as JSON, for the page of the playground. It has one of two forms:
//
//   {"lines": 4, "failure": {"kind": "not started", "sentence": "…"}}
//
//   {"lines": 4, "hash": "…", "cuts": [[1, 2]], "violation": {"name": "…", "sentence": "…"},
//    "members": [{"id": 1, "role": "leader", "term": 2, "vote": 1, "commit": 3, "compacted": 1,
//                 "log": [{"index": 2, "term": 1, "data": "x"}],
//                 "progress": [{"peer": 2, "match": 3, "next": 4}],
//                 "timer": {"left": 7, "limit": 20}}],
//    "flight": [{"number": 7, "from": 1, "to": 2, "text": "Append term 2, …",
//                "pattern": "1->2 Append", "delays": 0}],
//    "skipped": ["2A-propose"],
//    "puzzle": {"moves": 3, "left": {"timeouts": 1, …}, "is_lost": false,
//               "damage": {"name": "…", "sentence": "…"}}}
//
// "omitted" counts the entries before "log" that it lacks. It is 0 except in recordings.
// A member that is not running has the role "down", and the state on its disk. "timer" has the
// ticks until its next election (look_ahead.h). "violation", "timer", "puzzle" and "damage" may be
// missing. Numbers above 2^53 are strings.
#pragma once

#include <string>

#include "graders/raft/play/session.h"

namespace tinykv::grading {

// Returns the frame of a session. REQUIRES: a GraderChecks exists.
std::string FrameOf(const Session& session);

}  // namespace tinykv::grading
