#include "stage2-raftkv/raftstore/proposals.h"

#include <utility>

#include "stage2-raftkv/raftstore/region.h"

namespace tinykv::raftstore {

void ProposalQueue::Add(const raft::EntryId& id, uint64_t tick, CommandDone done) {
  // The log ended before `id`, so other leaders have replaced everything from there on.
  std::map<raft::Index, Waiting> lost;
  while (!waiting_.empty() && waiting_.rbegin()->first >= id.index) {
    lost.insert(waiting_.extract(waiting_.rbegin()->first));
  }
  waiting_.emplace(id.index, Waiting{id.term, tick, std::move(done)});
  for (auto& [index, one] : lost) one.done(StaleCommand("the entry was replaced"));
}

void ProposalQueue::GiveUp(uint64_t tick, std::string_view why) {
  while (!waiting_.empty() && waiting_.begin()->second.tick < tick) {
    waiting_.extract(waiting_.begin()).mapped().done(StaleCommand(why));
  }
}

}  // namespace tinykv::raftstore
