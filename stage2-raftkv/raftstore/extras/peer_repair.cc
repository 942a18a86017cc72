// This file contains what a peer does while its store repairs damaged data (extras/repairs.h).
#include "common/base/log.h"
#include "stage2-raftkv/raftstore/peer.h"
#include "stage2-raftkv/raftstore/region.h"

namespace tinykv::raftstore {

bool Peer::Resign() {
  const metapb::Peer* successor = nullptr;
  raft::Index longest = core().log().committed();
  for (const auto& [id, progress] : core().progress()) {
    if (id == self_.id() || progress.match() < longest || !core().HearsFrom(id)) continue;
    successor = FindPeer(region_, id);
    longest = progress.match();
  }
  if (successor == nullptr) return false;
  log::Warning("gives up the leadership because of damaged data",
               {{"region", region_.id()}, {"to_store", successor->store_id()}});
  raft_serverpb::RaftMessage out = EnvelopeTo(*successor);
  out.mutable_repair()->set_resigned_term(core().term());
  Wake();
  node_.EnterTerm(core().term() + 1);
  PublishView();  // The lease must end before the successor can be elected.
  // If this message is lost, the members elect a leader after their election timeout.
  services_.transport.Send(successor->store_id(), out.SerializeAsString()).IgnoreError();
  return true;
}

// The other members vote in this election although they have just heard from a leader. A late
// message cannot break the lease of a later leader: a majority has an entry of its term, and this
// peer has none.
void Peer::OnResignation(raft::PeerId leader, raft::Term term) {
  if (rejoin_ || core().term() != term || core().leader() != leader) return;
  Wake();
  node_.EnterTerm(term + 1);  // The former leader has used its vote in this term.
  node_.StartElection(/*by_leader=*/true);
}

void Peer::KeepLog(bool keeps_log) {
  keeps_log_ = keeps_log;
  if (!KeepsLog() && truncated_ > core().log().last_included().index) node_.CompactTo(truncated_);
}

bool Peer::KeepsLog() {
  // A leader would propose compactions until its log in memory is short.
  if (!keeps_log_ || IsLeader()) return false;
  return log_bytes_.Count(core().log(), applied_.index) < services_.options.log.bytes_max;
}

}  // namespace tinykv::raftstore
