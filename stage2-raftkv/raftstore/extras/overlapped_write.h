// A store of the database keeps working while it writes its Raft log. The course's stores wait.
//
// The actor's thread makes the write itself, so a fast sync costs no switch of threads. A second
// thread, the *stand-in*, runs the actor's turns meanwhile (Inbox::Block()). It begins at the next
// tick, or at once if the last write was slow. These turns *overtake* the write: they split each
// Ready, and do only the part that needs no disk.
//
//   done at once                               waits for a write
//   the messages of a leader                   entries, the hard state, a snapshot
//   answers to heartbeats of a stored term     acknowledgements, votes and all other messages
//   committed entries that are stored; reads
//
// This needs no more from a core than ready.h promises. Advance() gets only the part that is done,
// so the core offers its unstored entries again in each Ready, until a write has stored them.
//
// Invariants:
//   1. Only one write runs at a time, and Advance() gets exactly its entries, after it has ended.
//      So a leader never counts itself for an unstored entry, and no peer applies one. If another
//      leader has replaced entries meanwhile, RaftLog::StableTo() ignores them. Because no second
//      write is queued, entries that were replaced and have come back are on the disk, too.
//   2. A message that promises something is sent only after a write that began after the message
//      was created. It waits with the running write if it was in the same Ready, and otherwise for
//      the next Ready that is saved. That one has the whole state of the core at a later time.
//   3. An answer to a heartbeat promises only a term, which is stored. The promise not to vote
//      needs no disk, because a restarted peer withholds its vote anyway. So leases, horizons and
//      rounds of heartbeats mean the same as without a running write.
//   4. A snapshot waits for the next Ready that is saved. Until then, the entries after it are not
//      stable, and the applier gets none of them.
//   5. A read does not wait for entries that only the followers have stored, under the conditions
//      of the lease (region_view.h): no client has been told of these entries yet.
//   6. Peers begin, end and merge only between two writes. A peer that is replaced then loses its
//      unsaved state as in a crash, which is safe by 2. The log of a removed peer is deleted by a
//      write of this kind, so that this sync does not stop the actor either.
//   7. Memory is bounded. During a write, followers accept StoreOptions::unwritten_bytes_max, and
//      drop further entries. The entries of leaders count as waiting_bytes_max until they apply.
//   8. After StoreOptions::write_ticks_max, the stand-in stops. So a store whose disk hangs falls
//      silent, and others replace its leaders. Until then, only leaders get more than one tick for
//      each write. A candidate would otherwise give up before the voters have stored their votes.
//
// Source: Raft thesis 10.2.1. etcd's asynchronous storage writes queue several writes, and so need
// a further rule for entries that come back.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <vector>

#include "common/env/clock.h"
#include "stage2-raftkv/raft/ready.h"

namespace tinykv::raftstore {

class Peer;

// This is StoreOptions::write_ticks_max of a server.
inline constexpr Duration kWriteTimeMax = std::chrono::seconds(4);

// RunningWrite is a store's write to the raft engine that has not ended yet.
struct RunningWrite {
  std::vector<Peer*> peers = {};  // those whose Ready it finishes
  bool is_overtaken = false;
  uint32_t ticks = 0;
  uint64_t received_bytes = 0;  // of the entries that have arrived since it began
};

// Overtaking is what a peer remembers of the Readies that it has split.
struct Overtaking {
  raft::Term stored_term = 0;
  std::optional<raft::Ready> running = {};  // the part that waits for the running write
  raft::Ready next = {};                    // the messages and the snapshot for the next write
  // The last Append with entries has followed this entry. It was a repetition in this tick.
  std::optional<raft::EntryId> previous = {};
  std::optional<uint64_t> repeated_in_tick = {};
};

}  // namespace tinykv::raftstore
