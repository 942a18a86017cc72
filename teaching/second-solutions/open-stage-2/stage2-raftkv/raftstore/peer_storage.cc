#include "stage2-raftkv/raftstore/peer_storage.h"

#include "stage2-raftkv/raft/wire.h"

namespace tinykv::raftstore {

PeerStorage::PeerStorage(RegionId region, const LoadedPeer& loaded)
    : region_(region), hard_state_(loaded.raft.hard_state), last_(loaded.raft.last_included) {
  if (loaded.raft.entries.empty()) return;
  last_ = {loaded.raft.entries.back().index, loaded.raft.entries.back().term};
}

void PeerStorage::SaveReady(const raft::Ready& ready, lsm::WriteBatch& batch) {
  hard_state_ = ready.hard_state.value_or(hard_state_);
  if (!ready.must_sync) return;  // At most the commit index is new. The next batch stores it.
  const raft::Index old_end = last_.index;
  if (ready.snapshot) {
    DeleteWholeLog(region_, batch);
    last_ = ready.snapshot->last;
  }
  for (const raft::Entry& entry : ready.entries) {
    batch.Put(kLogFamily, LogKey(region_, entry.index), raft::ToWire(entry).SerializeAsString());
    last_ = {entry.index, entry.term};
  }
  // Leave no entries of another leader after the end of the log.
  if (last_.index < old_end) {
    batch.DeleteRange(kLogFamily, LogKey(region_, last_.index + 1), LogKey(region_, old_end + 1));
  }
  raft_serverpb::RaftLocalState state;
  state.mutable_hard_state()->set_term(hard_state_.term);
  state.mutable_hard_state()->set_vote(hard_state_.vote);
  state.mutable_hard_state()->set_commit(hard_state_.commit);
  state.set_last_index(last_.index);
  state.set_last_term(last_.term);
  batch.Put(kLogFamily, RaftStateKey(region_), state.SerializeAsString());
}

}  // namespace tinykv::raftstore
