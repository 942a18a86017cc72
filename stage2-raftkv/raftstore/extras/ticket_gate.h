// TicketGate keeps a late attempt of a raw write from overwriting a newer write.
//
// A client abandons an attempt that gets no clear answer, but the request may still arrive. So each
// attempt carries a ticket (errorpb.WriteTicket), which an earlier refusal of this store has
// brought. The leader checks it in the step that gives the command its place in the log:
//   1. This process has issued the ticket, and not before the gate first saw the current term.
//   2. Its fence is at least that of each ticket that has passed the gate. A client has one fence
//      for all stores, and raises it above that of each attempt that it abandons.
//   3. It has not expired. The client counts its lifetime from when it has received the ticket, to
//      the attempt's timeout. The store counts from the earlier moment at which it has issued it.
// Any other attempt is refused without effect, with a ticket that passes. One ticket serves all
// regions of a store, so a client needs a new one only after an election or a lost answer.
//
// Let A be an attempt, and W an acknowledged write of the same key. A never takes effect after W if
// W was sent after A's timeout, or if A's client has sent W after it had abandoned A.
//
// Proof. Suppose that A passes the gate of a leader L. By rule 1, L was elected before A was sent,
// and so before W was sent. An earlier leader of the key can commit no new entry by then. If a
// later leader has committed W, each entry of L is before W or is never applied. This includes the
// leaders after a split or a merge, because a region applies only writes of keys that it still has.
// Otherwise, L has committed W, and it appends commands in the order in which they pass. If W was
// sent after A's timeout, A has passed first by rule 3. If W is from the same client, it has a
// higher fence, so A has passed first by rule 2. That case holds even if a clock misses a pause.
//
// So a write also takes effect only once. Before a retry, Store::Propose() commits an empty command
// with the retry's ticket. That is a W for all earlier attempts: each is now applied, or never will
// be, and AppliedWrites tells which. Writes without a ticket, as from TiKV's clients, are not
// checked.
//
// Thread-safety: none.
#pragma once

#include <cstdint>

#include "absl/status/status.h"
#include "common/env/clock.h"
#include "common/storage/region_error.h"
#include "proto/errorpb.pb.h"
#include "stage2-raftkv/raft/types.h"

namespace tinykv::raftstore {

class TicketGate {
 public:
  struct Leader {
    uint64_t process = 0;  // a random number, which differs after a restart
    raft::Term term = 0;
    Duration now = {};
  };

  // Returns OK if the leader may propose a command with this ticket now.
  // Errors: a region error with a fresh ticket.
  absl::Status Pass(const errorpb::WriteTicket& ticket, const Leader& leader) {
    const int64_t now_ns = leader.now.count();
    if (term_ != leader.term) {
      term_ = leader.term;
      term_seen_ns_ = now_ns;
    }
    if (ticket.issuer() == leader.process && ticket.issued_ns() >= term_seen_ns_ &&
        ticket.fence() >= fence_ && now_ns - ticket.issued_ns() < ticket.lifetime_ns()) {
      fence_ = ticket.fence();
      return absl::OkStatus();
    }
    errorpb::Error error;
    error.set_message("the ticket of the write is out of date");
    errorpb::WriteTicket& fresh = *error.mutable_fresh_ticket();
    fresh.set_issuer(leader.process);
    fresh.set_issued_ns(now_ns);
    fresh.set_fence(fence_);
    return RegionErrorStatus(error);
  }

 private:
  raft::Term term_ = 0;
  int64_t term_seen_ns_ = 0;
  uint64_t fence_ = 0;
};

}  // namespace tinykv::raftstore
