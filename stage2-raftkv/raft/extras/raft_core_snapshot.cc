// This file implements snapshots for members that need compacted entries (Raft paper 7).
#include "common/base/check.h"
#include "stage2-raftkv/raft/raft_core.h"

namespace tinykv::raft {

void RaftCore::ProvideSnapshot(const Snapshot& snapshot) {
  // The log no longer has the entries that a member would need after such an old snapshot.
  if (snapshot.last.index < log_.last_included().index) return;
  TKV_CHECK(snapshot.last.index <= log_.applied() && "a snapshot shows what was applied");
  ForEachPeer([&](PeerId peer) {
    Progress* progress = ProgressOf(peer);
    if (progress == nullptr || !progress->wants_snapshot()) return;
    // A late refusal may have asked for the snapshot, but the member has the compacted entries.
    if (progress->match() >= log_.last_included().index) return progress->SnapshotFailed();
    // This peer joined after the snapshot was created, so it must wait for the next one.
    if (!snapshot.members.contains(peer)) return;
    progress->SnapshotSent(snapshot.last.index);
    Send(peer, snapshot);
  });
}

void RaftCore::ReportSnapshotFailure(PeerId to) {
  if (Progress* progress = ProgressOf(to)) progress->SnapshotFailed();
}

void RaftCore::NoteSnapshotAlive(PeerId to) {
  if (Progress* progress = ProgressOf(to)) progress->NoteSnapshotAlive();
}

// Follows the leader, and answers with the commit index. Replaces the log and the membership by the
// snapshot, unless the log already contains the snapshot's last entry or has committed more, or
// this peer is not a member in the snapshot.
void RaftCore::OnSnapshot(PeerId leader, const Snapshot& snapshot) {
  ChangeRole(Follower{.leader = leader}, term_);
  ResetElectionTimer();
  if (log_.TermAt(snapshot.last.index) == snapshot.last.term) {
    CommitTo(snapshot.last.index);  // This member needs no snapshot; the leader did not know that.
  } else if (snapshot.last.index > log_.committed() && snapshot.members.contains(id())) {
    log_.Restore(snapshot.last);
    pending_snapshot_ = snapshot;
    members_ = snapshot.members;
  }
  Send(leader, AppendAck{.match = log_.committed()});
}

}  // namespace tinykv::raft
