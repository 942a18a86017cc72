// Progress is what a leader knows and assumes about the log of one member.
//
//   match  The member has stored all entries up to here. Never goes back.
//   next   The next entry to send. This is an assumption, because messages may be lost or refused.
//
// The state determines how many appends may be in flight (flow control):
//
//   kProbe      `next` may still be wrong, so only one append at a time is in flight. If it is
//               lost, the leader sends another one when the member answers a heartbeat.
//   kReplicate  The member has accepted an append, so the leader sends more without waiting for
//               each answer (pipelining). The in-flight window limits their number and bytes.
//   kSnapshot   The member needs compacted entries. It gets no appends until it has a snapshot.
//
//              accepts                            needs compacted entries
//   kProbe -----------------> kReplicate     kProbe, kReplicate -----------> kSnapshot
//          <-----------------                                   <-----------
//              refuses                            has the snapshot, or the snapshot was lost
//
// Invariant: match < next.
// Sources: Raft paper, Figure 2, nextIndex and matchIndex; thesis 10.2.1 for pipelining.
//
// Thread-safety: none.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>

#include "stage2-raftkv/raft/types.h"

namespace tinykv::raft {

// FlowLimits bounds what a leader sends to one member. If in_flight_messages_max is 1, there is no
// pipelining.
struct FlowLimits {
  size_t in_flight_messages_max = 64;
  // Limits the data of the entries in flight. The last message may exceed the limit, so an empty
  // window has room even if this is 0.
  size_t in_flight_bytes_max = 4 << 20;
  // Limits the total SizeOf() of the entries in one append. A single entry may be larger.
  size_t message_bytes_max = 1 << 20;
};

class Progress {
 public:
  enum class State : uint8_t { kProbe, kReplicate, kSnapshot };

  // Begins in kProbe with the entry `next`, and knows nothing about the member. REQUIRES: next > 0.
  Progress(Index next, const FlowLimits& limits);

  Index match() const { return match_; }
  Index next() const { return next_; }
  State state() const { return state_; }
  size_t in_flight_messages() const { return in_flight_.size(); }
  size_t in_flight_bytes() const { return in_flight_bytes_; }

  // Returns whether an append may be sent now.
  bool MaySend() const;

  // Records an append that was sent. Its last entry is `last`, and its data has `bytes` bytes. An
  // append without entries has last + 1 == next(), and takes no place in the in-flight window.
  void Sent(Index last, size_t bytes);

  // Records that the member has all entries up to `index`. Moves `match` and `next`, removes
  // answered appends from the in-flight window, and changes the state as described above. The
  // answers may arrive late and in any order. An answer about entries before `match` does not end
  // kProbe. Returns whether `match` has changed.
  bool Acknowledge(Index index);

  // Records that the member refused the append whose previous entry was `rejected`, and suggested
  // to continue after entry `hint`. If `rejected` is 0, the index is unknown, and the last append
  // counts as refused. Returns whether the leader should try again now. Ignores late answers.
  // The next try begins at the refused previous entry or before it, even if `hint` is too large.
  bool BackOff(Index rejected, Index hint);

  // Records that the member is alive, though appends to it may be lost. In kProbe, allows another
  // append. If the in-flight window is full, forgets the oldest append in it, to make room for
  // others.
  void Nudge();

  // Enters kSnapshot, because the entry before `next` is compacted.
  void NeedSnapshot();
  bool wants_snapshot() const { return state_ == State::kSnapshot && snapshot_index_ == 0; }
  // Records that a snapshot was sent. `index` is its last included entry.
  // REQUIRES: wants_snapshot().
  void SnapshotSent(Index index);
  // Records that the snapshot or the answer to it was lost. The next append finds out whether the
  // member has the snapshot. If not, the member gets another one.
  void SnapshotFailed();
  // Counts one tick. Calls SnapshotFailed() after `ticks_max` ticks without an answer to the sent
  // snapshot or a call of NoteSnapshotAlive().
  void TickSnapshot(uint32_t ticks_max);
  // Records that the snapshot is still being sent.
  void NoteSnapshotAlive() { snapshot_ticks_ = 0; }

  // Appends the state except for ticks to `out`, for RaftCore::EncodeState().
  void EncodeTo(std::string& out) const;

 private:
  struct InFlight {
    Index last;
    size_t bytes;
  };

  bool IsFull() const;
  // Changes the state, and forgets the in-flight window. kProbe begins with `next` = `match` + 1.
  void EnterState(State state);

  FlowLimits limits_;
  Index match_ = 0;
  Index next_;
  State state_ = State::kProbe;
  bool probe_is_out_ = false;       // kProbe: an append is in flight
  std::deque<InFlight> in_flight_;  // kReplicate: the appends with entries, oldest first
  size_t in_flight_bytes_ = 0;
  Index snapshot_index_ = 0;     // kSnapshot: the last entry of the sent snapshot; 0: none was sent
  uint32_t snapshot_ticks_ = 0;  // kSnapshot: ticks since SnapshotSent() or NoteSnapshotAlive()
};

}  // namespace tinykv::raft
