// These extensions let the regions of a store change: split, move to other stores, and get other
// leaders.
#pragma once

#include "stage2-raftkv/raftstore/store.h"

namespace tinykv::raftstore {

// Returns the admin commands, Raft features and the policy of stage 3, for Store::Open().
//
// The store then handles CompactLog, TransferLeader, ChangePeer and Split (admin_handlers.h). A
// leader proposes no command that the checks of its header refuse. A command that is no longer
// possible when it is applied fails, and changes nothing.
Extensions RegionExtensions();

}  // namespace tinykv::raftstore
