// This policy decides when a message creates a peer on a store (peer_policy.h).
#pragma once

#include "stage2-raftkv/raftstore/peer_policy.h"

namespace tinykv::raftstore {

// Returns what to do with a message for a peer that this store does not have. These promises hold:
//   - A removed peer never comes back. So each message for a removed peer is dropped, even if it
//     has the same conf_ver as the tombstone. This includes peers that were removed even earlier,
//     which `removed` does not name. To cover them, you may drop any message with a lower conf_ver.
//   - A later peer of the region on this store, which has another id, does begin. This holds even
//     if its message has the same conf_ver as the tombstone.
//   - Only a message of a leader, or a candidate's request for a vote or a pre-vote, shows that the
//     peer is a member. All other messages are dropped.
//   - If the peer could begin, but another region of the store has some of its keys, the message is
//     kept. The store has probably not applied the split yet that creates this peer.
Reaction JudgeStranger(const Stranger& stranger);

}  // namespace tinykv::raftstore
