// WaitingReads contains the reads of a leader until they may be served.
//
// Raft assigns an index to each read (raft/extras/read_index.h). The read waits until this index is
// applied: then the kv engine contains all writes that were acknowledged before the read arrived.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "proto/metapb.pb.h"
#include "stage2-raftkv/raft/extras/read_index.h"

namespace tinykv::raftstore {

// A ReadDone is called once: with the region when the read may start, or with an error if this peer
// cannot serve it.
using ReadDone = absl::AnyInvocable<void(absl::StatusOr<metapb::Region>)>;

class WaitingReads {
 public:
  size_t size() const { return asked_.size() + confirmed_.size(); }

  // Adds a read, and returns its number. Pass this number to RaftNode::ReadIndex().
  uint64_t Add(uint64_t tick, ReadDone done);

  // Handles Raft's answer: the read may be served when its index is applied. The answer may also
  // come for a read that was given up, and so may Refuse().
  void Confirm(const raft::ReadState& read);

  // Calls `done` of all confirmed reads whose index is applied. These calls may call Add(),
  // like those of the functions below.
  void Serve(raft::Index applied, const metapb::Region& region);

  void Refuse(uint64_t number, const absl::Status& why);
  // Refuses the reads that were added before `tick` and are not confirmed.
  void GiveUp(uint64_t tick, const absl::Status& why);
  // Refuses all reads, because nothing more will be applied here.
  void RefuseAll(const absl::Status& why);

 private:
  struct Asked {
    uint64_t tick;
    ReadDone done;
  };
  uint64_t last_number_ = 0;
  std::map<uint64_t, Asked> asked_;                 // the key is the number, so the oldest is first
  std::multimap<raft::Index, ReadDone> confirmed_;  // the key is the index that must be applied
};

}  // namespace tinykv::raftstore
