// LeaderWatch is the part of StepWatch that follows one member while it leads. It checks what the
// leader knows about the others, what it commits, and which appends and heartbeats it sends.
//
// A leader may send more than it must, and may join messages. It may also hold back entries from a
// member that has appends in flight, as long as no commit waits for this member.
//
// Thread-safety: none.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "graders/task/finding.h"
#include "stage2-raftkv/raft/raft_core.h"

namespace tinykv::grading {

class LeaderWatch {
 public:
  struct Input {
    const raft::Message* message = nullptr;  // a message of the member's term
    bool is_tick = false;
    bool has_entries = false;  // The input has appended entries.
    // The members have changed, perhaps several times, so any of them may have joined anew.
    bool has_switched = false;
  };

  // Checks the core after an input.
  Result OnInput(const raft::RaftCore& core, const Input& input);
  // Checks all messages that the core has sent since the last call.
  Result OnMessages(const raft::RaftCore& core, const std::vector<const raft::Message*>& messages);

 private:
  // Window has the facts of a Progress that determine which appends are allowed.
  struct Window {
    raft::Progress::State state = raft::Progress::State::kProbe;
    raft::Index next = 0;
    bool may_send = true;
    size_t messages = 0;
    size_t bytes = 0;
  };
  // Reason says why an append is due.
  struct Reason {
    Promise promise = {};
    const char* text = nullptr;  // null if none is due
  };
  struct Peer {
    raft::Index match = 0;
    Window window = {};  // after the last input
    // This is the window after the messages so far. It is unknown after an answer of the peer.
    Window sent = {};
    bool is_sent_known = false;
    uint32_t silent_ticks = 0;  // since its last heartbeat
    Reason reason = {};
    raft::Index due_commit = 0;  // The peer must be told this commit index.
    raft::Index told_commit = 0;
  };

  static Window WindowOf(const raft::Progress& progress);
  void Begin(const raft::RaftCore& core);
  Result CheckPeer(const raft::RaftCore& core, raft::PeerId id, const Input& input);
  void NoteDueAppends(const raft::RaftCore& core, raft::PeerId id, const Input& input);
  Result CheckCommit(const raft::RaftCore& core, const Input& input) const;
  Result CheckAppend(const raft::RaftCore& core, const raft::Message& message) const;
  Result CheckWindow(const raft::RaftCore& core, const raft::Message& message);
  Result CheckAllSent(const raft::RaftCore& core, raft::PeerId id);

  raft::Term term_ = 0;         // the last term in which the member has led
  raft::Index first_own_ = 0;   // its first entry of that term
  raft::Index committed_ = 0;   // after the last input
  raft::Index old_commit_ = 0;  // These two are from the last call of OnMessages().
  raft::Index old_last_ = 0;
  std::map<raft::PeerId, Peer> peers_;
};

}  // namespace tinykv::grading
