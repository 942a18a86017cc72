// ProposalQueue contains clients' commands that are in this peer's log, but not committed yet.
//
// A proposal is identified by index *and* term. If another leader's entry has replaced it, the
// index is the same, but the command is lost (Raft paper 5.3).
//
// Thread-safety: none.
#pragma once

#include <deque>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "stage2-raftkv/raft/types.h"

namespace tinykv::raftstore {

// A CommandDone tells the client how its command ended, and is called once. OK means that the
// command is applied. "Stale command" (a region error) or an error of the kv engine means that the
// command may still be applied later.
using CommandDone = absl::AnyInvocable<void(absl::Status)>;

class ProposalQueue {
 public:
  size_t size() const { return waiting_.size(); }

  // Adds a command that has become the entry `id` of this leader's log, and answers no other one.
  // REQUIRES: `id` has a newer term than the last one, or the same term and a larger index.
  void Add(const raft::EntryId& id, uint64_t tick, CommandDone done);

  // Removes and returns the proposal with the index and term of `id`, which is committed now.
  // Returns an empty function if there is none. Answers "stale command" to proposals that can no
  // longer be committed, because their term is older or their index is already committed. Such a
  // proposal may stay until those before it have left. The answers may call Add().
  CommandDone Take(const raft::EntryId& id);

  // Answers "stale command" to all proposals that were added before `tick`. The ticks of Add()
  // never decrease. The answers may call Add().
  void GiveUp(uint64_t tick, std::string_view why);

 private:
  struct Waiting {
    raft::EntryId id;
    uint64_t tick;
    CommandDone done;
  };

  // Removes and returns the first proposal. REQUIRES: there is one.
  CommandDone TakeFirst();

  std::deque<Waiting> waiting_;  // ordered by term, then by index
};

}  // namespace tinykv::raftstore
