// StoreWatch watches one store from outside, through all its restarts. For each peer, it checks:
//
//   1. A term, a vote or an acknowledgement is in the raft engine before a message tells of it
//      (ready.h). The peer never forgets such a promise, and votes only once in a term.
//   2. While the store runs, the term, the commit index, the applied index and the epoch only grow.
//      The beginning of the log does not even go back in a crash.
//   3. The applied entry is a committed entry of the log.
//   4. The kv engine has applied and compacted at least what the peer believes. If both have
//      applied the same entry, they have the same region.
//   5. The raft engine has the term, the vote and the last entry of a peer that has nothing to do.
//
// The methods read the engines, and skip a check if the read fails. In a simulation, the caller
// should let these reads take no time.
//
// Thread-safety: none.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "graders/task/finding.h"
#include "stage2-raftkv/raftstore/store.h"

namespace tinykv::grading {

class StoreWatch {
 public:
  enum class Promise : uint8_t { kTerm, kVote, kAck };

  // Checks any message of the store, within the task that sends it. Returns the type of the new
  // promise in it, or nothing.
  std::optional<Promise> OnSend(const raft_serverpb::RaftMessage& sent, raftstore::Engines engines);

  // Checks all peers. It may be called as seldom or as often as the caller likes.
  // REQUIRES: none of the store's actors is in a task.
  void Check(const raftstore::Store& store, raftstore::Engines engines);

  // Tells the watch that the store starts again. Must be called before the next Check().
  void OnRestart();
  // Tells the watch that the store has lost its disk, or that an operator has replaced its states.
  void OnDiskLost() { peers_.clear(); }

  // Returns the first broken rule, if there is one.
  const Result& finding() const { return finding_; }

 private:
  // Numbers contains the values that only grow while the store runs.
  using Numbers = std::array<uint64_t, 5>;
  // Watched contains what is known about one peer.
  struct Watched {
    raft::PeerId id = raft::kNone;
    // The peer has promised these in its latest term.
    raft::Term term = 0;
    raft::PeerId vote = raft::kNone;
    raft::Index match = 0;
    raft::Index log_begin = 0;  // The kv engine has durably compacted the log up to this entry.
    // These belong to the current run of the store.
    std::optional<Numbers> numbers = {};
    raft::EntryId first_last = {};  // the end of the log at the first Check()
    uint64_t changes = 0;           // of `numbers`
    bool is_read_due = true;        // whether the engines are to be read
  };

  // Returns the record of a peer. It replaces that of an earlier peer of the region.
  Watched& Find(raftstore::RegionId region, raft::PeerId id);
  // The Check methods return how the peer breaks a rule, or "".
  static std::string CheckPromises(const raftstore::Peer& peer, const Watched& watched);
  static std::string CheckGrowth(const raftstore::Peer& peer, Watched& watched);
  void Report(const metapb::Peer& peer, raftstore::RegionId region, const std::string& broken);

  std::map<raftstore::RegionId, Watched> peers_;
  Result finding_;
};

}  // namespace tinykv::grading
