// This is the part of task 2c-network that checks ChooseCompaction() alone. A cluster also works if
// it deletes too much, because it then sends more snapshots.
#include <algorithm>
#include <optional>
#include <utility>

#include "common/base/random.h"
#include "common/base/strings.h"
#include "graders/stage2/kv_tasks.h"
#include "stage2-raftkv/raftstore/compact_log.h"

namespace tinykv::grading {
namespace kv_choice {

// Returns the leader of three, whose log is compacted up to `first`. Peer 2 has all its entries,
// and peer 3 has them up to `lagging`.
raft::RaftCore Leader(raft::Index first, raft::Index last, raft::Index lagging) {
  raft::StoredState stored{.hard_state = {.term = last, .commit = first},
                           .members = {1, 2, 3},
                           .last_included = {.index = first, .term = first},
                           .applied = first};
  for (raft::Index index = first + 1; index <= last; ++index) {
    stored.entries.push_back({.term = index, .index = index});
  }
  raft::RaftCore core({.id = 1}, std::move(stored));
  const auto hear = [&core](raft::PeerId from, raft::MessageBody body) {
    core.Step({.from = from, .to = 1, .term = core.term(), .body = std::move(body)});
    for (int i = 0; i < 10 && core.HasReady(); ++i) core.Advance(core.TakeReady());
  };
  core.StartElection();
  hear(2, raft::Vote{.is_granted = true});
  hear(2, raft::AppendAck{.match = last + 1});
  hear(3, raft::AppendAck{.match = lagging});
  return core;
}

}  // namespace kv_choice

Result CheckCompactionChoice(uint64_t seed) {
  Random random(seed);
  const raft::Index first = random.Between(5, 10);
  const raft::Index applied = first + random.Between(2, 20);
  const raft::Index lagging = random.Between(first - 2, applied + 2);
  const bool is_far_too_long = random.OneIn(2);
  const raft::RaftCore core = kv_choice::Leader(first, applied + 2, lagging);
  const auto chosen = raftstore::ChooseCompaction(core, applied, is_far_too_long);
  const raft::Index index = chosen ? chosen->index : first;
  const auto wrong = [&](const auto&... why) {
    return Wrong(Concat("the log begins after entry ", first, ", and is applied up to ", applied,
                        is_far_too_long ? "; it is far too long" : "", ". One member has only ",
                        lagging, " entries. ChooseCompaction() returns ",
                        chosen ? raft::ToString(*chosen) : "nothing", ", but ", why...));
  };
  if (chosen && (index <= first || index > applied || core.log().TermAt(index) != chosen->term)) {
    return wrong("this is not an applied entry of the log");
  }
  if (index < applied && index < lagging) return wrong("no member needs the next entry");
  if (is_far_too_long) {
    return index - first >= (applied - first) / 2 ? Result() : wrong("half of the log must go");
  }
  return chosen && index > lagging ? wrong("that member would need a snapshot") : Result();
}

}  // namespace tinykv::grading
