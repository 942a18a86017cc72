// This policy decides when a message creates a peer on a store (peer_policy.h).
#pragma once

#include "stage2-raftkv/raftstore/peer_policy.h"

namespace tinykv::raftstore {

// Returns what to do with a message for a peer that this store does not have. These promises hold:
//   - A removed peer never comes back: a message from before the removal is dropped. A later peer
//     of the region on this store does begin, even if the tombstone has the epoch of its addition.
//   - Only a leader and a candidate know that the peer is a member. Other messages are dropped.
//   - While another region of the store has some of the keys, the new peer waits, and its message
//     is kept. The store has probably not applied the split yet that creates this peer.
Reaction JudgeStranger(const Stranger& stranger);

}  // namespace tinykv::raftstore
