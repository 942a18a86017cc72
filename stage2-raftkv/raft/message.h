// This file defines the messages between the members of a Raft group. Each type of message is a
// struct with exactly the fields that it needs. raft/wire.h converts messages to protobuf and back.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "common/env/clock.h"
#include "stage2-raftkv/raft/types.h"

namespace tinykv::raft {

// ---- elections (Raft paper 5.2) ----

// A candidate sends a RequestVote to all other members.
struct RequestVote {
  EntryId last = {};       // the last entry of the candidate's log
  bool by_leader = false;  // true if the leader itself asked for this election (thesis 3.10)

  bool operator==(const RequestVote&) const = default;
};

// Answers a RequestVote.
struct Vote {
  bool is_granted = false;

  bool operator==(const Vote&) const = default;
};

// ---- replication (Raft paper 5.3) ----

// The leader sends an Append with new entries, a new commit index, or both.
struct Append {
  EntryId previous = {};            // the entry just before the new ones
  std::vector<Entry> entries = {};  // the new entries; the first one has index previous.index + 1
  Index commit = 0;                 // the leader's commit index

  bool operator==(const Append&) const = default;
};

// Accepts an Append or a Snapshot.
struct AppendAck {
  Index match = 0;  // the follower's log agrees with the leader's log up to this index

  bool operator==(const AppendAck&) const = default;
};

// Refuses an Append, because the follower's log does not contain the previous entry. Also refuses
// an Append or a Snapshot of an older term.
struct AppendRefusal {
  Index rejected = 0;  // previous.index of the refused Append; 0 if it is unknown
  // The leader should next try to append after this entry. The term is 0 if it is not known.
  EntryId hint = {};

  bool operator==(const AppendRefusal&) const = default;
};

// The leader sends Heartbeats at regular intervals. They say nothing about the log.
struct Heartbeat {
  uint64_t round = 0;  // the number of this round of heartbeats (extras/heartbeat_rounds.h)

  bool operator==(const Heartbeat&) const = default;
};

// Answers a Heartbeat. If that has an older term, the answer is a refusal, and its round is 0.
struct HeartbeatResponse {
  Index commit = 0;    // the follower's commit index
  uint64_t round = 0;  // copied from the heartbeat

  bool operator==(const HeartbeatResponse&) const = default;
};

// A Snapshot (types.h) is sent to a follower that needs compacted entries (Raft paper 7).

// ---- extras ----

// Asks whether a RequestVote with the same fields would be granted in the message's term. The
// sender has not entered this term yet (thesis 9.6).
struct PreVote {
  EntryId last = {};

  bool operator==(const PreVote&) const = default;
};

// Answers a PreVote. The message's term is the requested term if the vote would be granted, and the
// sender's own term otherwise.
struct PreVoteResponse {
  bool is_granted = false;

  bool operator==(const PreVoteResponse&) const = default;
};

// ---- messages that the core has no handler for ----

// Asks the leader to hand over the leadership to the member in Message::from, which need not be the
// sender (stage 3). The term may be 0, because the sender need not know it.
struct TransferLeader {
  bool operator==(const TransferLeader&) const = default;
};

// Tells a member to start an election at once (stage 3).
struct TimeoutNow {
  bool operator==(const TimeoutNow&) const = default;
};

// Asks for the receiver's term (raftstore/extras/rejoin.h).
struct AskTerm {
  uint64_t number = 0;  // the answer repeats it

  bool operator==(const AskTerm&) const = default;
};

// Answers an AskTerm. The message's term is the answer.
struct TellTerm {
  uint64_t number = 0;  // copied from the question

  bool operator==(const TellTerm&) const = default;
};

// Tells a follower that the region is idle, and that the leader sends no more heartbeats until
// something happens (raftstore/store_watch.h).
struct Sleep {
  Index last = 0;  // the last entry of the leader's log, which is committed

  bool operator==(const Sleep&) const = default;
};

// UnknownMessage has a type that this version does not know, because its sender is newer. The rules
// about terms still apply to it.
struct UnknownMessage {
  int type = 0;  // the number of the type on the wire

  bool operator==(const UnknownMessage&) const = default;
};

// ---- the envelope ----

using MessageBody =
    std::variant<RequestVote, Vote, Append, AppendAck, AppendRefusal, Heartbeat, HeartbeatResponse,
                 Snapshot, PreVote, PreVoteResponse, TransferLeader, TimeoutNow, AskTerm, TellTerm,
                 Sleep, UnknownMessage>;

struct Message {
  PeerId from = kNone;
  PeerId to = kNone;
  Term term = 0;  // the sender's term, except for PreVote and PreVoteResponse
  MessageBody body = {};
  // A store sets this in a received HeartbeatResponse: the sender votes for no other member for
  // this time. Without it, the lease assumes that all members have the same options (options.h).
  std::optional<Duration> promise = {};

  bool operator==(const Message&) const = default;
};

// Overloaded combines lambdas into one visitor for std::visit().
template <typename... Visitors>
struct Overloaded : Visitors... {
  using Visitors::operator()...;
};
template <typename... Visitors>
Overloaded(Visitors...) -> Overloaded<Visitors...>;

// Returns whether `message` has a body of type `Body`.
template <typename Body>
bool Is(const Message& message) {
  return std::holds_alternative<Body>(message.body);
}

// Returns whether this is an Append, a Heartbeat, a Snapshot or a Sleep, which only leaders send.
bool IsFromLeader(const Message& message);
// Returns whether the message answers a RequestVote, a PreVote, an Append, a Snapshot or a
// Heartbeat. A member ignores a response of an older term, but refuses a request of an older term.
bool IsResponse(const Message& message);

// Returns the name of the message's type, such as "Append" or "RequestVoteResponse".
std::string NameOf(const Message& message);
// Describes the message without its sender and receiver: "Append term 2, after 3 of term 1, entries
// 4 to 6 of term 2, commit 3".
std::string ToString(const Message& message);

// Encodes the message for the exhaustive search (graders/raft/raft_search.h), which recognizes
// states by these bytes. Omits heartbeat rounds and similar numbers: each is used only once, so no
// state would ever occur twice with them. Messages that differ otherwise have different encodings.
std::string EncodeMessage(const Message& message);

}  // namespace tinykv::raft
