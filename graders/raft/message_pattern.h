// A MessagePattern selects messages in a script, or describes a message to send:
//
//   1->2 Append term 3 prev 4@2 entries 5@3,6@3 commit 4
//
//   1->2, *->2, 1->*       sender and receiver; "*" is any peer
//   Append, RequestVote …  the type, as in raft::NameOf()
//   term 3                 the term
//   commit 4               Append, HeartbeatResponse: the sender's commit index
//   prev 4@2               Append: the entry before the new ones, here entry 4 of term 2
//   last 4@2               RequestVote, PreVote: the last entry of the candidate
//   index 4                AppendResponse: the last entry in both logs, or the hint of a refusal
//   rejected 4             AppendResponse: the previous entry of the refused append
//   round 2                Heartbeat, HeartbeatResponse: the round of heartbeats
//   entries 5@3:x,6@3      Append: exactly these entries; ":x" is their data; "none": no entry
//   snapshot 4@2           Snapshot: the last included entry
//   reject, accept         a response that refuses or accepts the request
//
// Thread-safety: none.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "stage2-raftkv/raft/message.h"

namespace tinykv::grading {

// A message matches if it has the value of each field that is set.
struct MessagePattern {
  std::optional<raft::PeerId> from = {};
  std::optional<raft::PeerId> to = {};
  std::optional<std::string> type = {};
  std::optional<raft::Term> term = {};
  std::optional<raft::EntryId> position = {};  // the value after "prev" or "last"
  std::optional<raft::Index> index = {};
  std::optional<std::vector<raft::Entry>> entries = {};
  std::optional<raft::Index> commit = {};
  std::optional<raft::EntryId> snapshot = {};
  std::optional<bool> reject = {};
  std::optional<raft::Index> rejected = {};
  std::optional<uint64_t> round = {};

  // Parses and removes words from the front of `words`, as long as they belong to a pattern.
  // Errors: kInvalidArgument, which names the word.
  static absl::StatusOr<MessagePattern> Parse(std::vector<std::string>& words);

  bool Matches(const raft::Message& message) const;
  // Returns a message with these fields. Fields that are not set are 0. REQUIRES: `type` is set.
  raft::Message ToMessage() const;
};

// Parses "4@2", which is entry 4 of term 2. Errors: kInvalidArgument.
absl::StatusOr<raft::EntryId> ParseEntryId(const std::string& word);
absl::StatusOr<uint64_t> ParseNumber(const std::string& word);

// Returns a text such as "1->2 Append term 3, …".
std::string Describe(const raft::Message& message);

}  // namespace tinykv::grading
