// A merge replaces two neighbouring regions on the same stores by a new one. It is a two-phase
// commit, whose decision is in the log of the left region.
//
// 1. The scheduler orders the left region to freeze. A frozen region serves no requests, and keeps
//    its data, its keys and its members. The leader of the right region sees this on its own store,
//    and freezes its region, too.
// 2. A store on which both are frozen syncs its kv engine, and tells the others that it is ready.
// 3. When ALL stores are ready, the left leader proposes the commit. If this takes too long, it
//    proposes the abort. The first of them in the log counts.
// 4. After a commit, each store replaces its two peers by a peer of the new region, in one durable
//    write. After an abort, the right region aborts, too, and both serve again.
//
// This is safe for the following reasons:
//   a. At the commit, all stores have the same data for both regions, and none has a lease. So a
//      store needs only the decision for step 4, and no log. It asks the others until it knows it.
//      Their tombstones remember a commit forever.
//   b. The right region aborts only after the left one.
//   c. The new region has a new id, a higher version and an empty log, as after a split. So no
//      region ever grows, no snapshot spans a merge, and nothing that a server remembers about a
//      region or a term applies to more keys than before.
//
// A removed peer may not have heard of its removal when its region ends. Then the stores with the
// tombstones answer its question, in place of the leader.
#pragma once

#include "stage2-raftkv/raftstore/store.h"

namespace tinykv::control {

// Adds merges to the result of RegionExtensions(). A store never begins one without an order.
void AddMerges(raftstore::Extensions& extensions);

}  // namespace tinykv::control
