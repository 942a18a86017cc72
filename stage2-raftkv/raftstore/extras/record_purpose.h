// Says which writes of transactions may use the reserve of a full disk (disk_space.h).
//
// The store decides this from the records, so it needs no help from the handlers or the clients.
#pragma once

#include "lsm/db.h"
#include "proto/raft_cmdpb.pb.h"
#include "stage2-raftkv/raftstore/extras/disk_space.h"

namespace tinykv::raftstore {

// Returns the purpose of `put` in a store with transactions, whose data is in `kv`. A value may be
// committed if it was prewritten before. A record that cannot be read counts as data.
Purpose PurposeOfRecord(const raft_cmdpb::PutRequest& put, lsm::DB& kv);

}  // namespace tinykv::raftstore
