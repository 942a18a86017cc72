// Answers the requests that wait in a peer.
#include <iterator>
#include <utility>

#include "stage2-raftkv/raftstore/proposals.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage2-raftkv/raftstore/waiting_reads.h"

namespace tinykv::raftstore {

CommandDone ProposalQueue::Take(const raft::EntryId& id) {
  while (!waiting_.empty()) {
    const auto first = waiting_.begin();
    // Terms never decrease along a log, so `id` has replaced later proposals of older terms, too.
    if (first->first > id.index && first->second.term >= id.term) break;
    const bool is_it = first->first == id.index && first->second.term == id.term;
    CommandDone done = std::move(waiting_.extract(first).mapped().done);
    if (is_it) return done;
    done(StaleCommand("another entry has taken its place"));
  }
  return nullptr;
}

void WaitingReads::Serve(raft::Index applied, const metapb::Region& region) {
  Answer(region, [applied](const Read& read) { return read.index && *read.index <= applied; });
}

void WaitingReads::Answer(const absl::StatusOr<metapb::Region>& answer,
                          absl::FunctionRef<bool(const Read&)> is_over) {
  std::list<Read> over;
  for (auto read = reads_.begin(); read != reads_.end();) {
    const auto next = std::next(read);
    if (is_over(*read)) over.splice(over.end(), reads_, read);
    read = next;
  }
  for (Read& read : over) read.done(answer);
}

}  // namespace tinykv::raftstore
