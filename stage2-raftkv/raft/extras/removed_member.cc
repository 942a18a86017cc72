#include "stage2-raftkv/raft/extras/removed_member.h"

#include "stage2-raftkv/raft/raft_core.h"

namespace tinykv::raft {
namespace {

// Returns the last entry of the sender's log, if the message asks for a vote.
EntryId* LastOf(Message& message) {
  if (auto* request = std::get_if<RequestVote>(&message.body)) return &request->last;
  if (auto* request = std::get_if<PreVote>(&message.body)) return &request->last;
  return nullptr;
}

// Returns the committed part of a log.
RaftLog CommittedPartOf(const RaftLog& log) {
  const Index last = log.committed();
  return RaftLog({.last_included = {.index = last, .term = log.TermAt(last).value_or(0)},
                  .committed = last,
                  .applied = last});
}

}  // namespace

std::optional<Message> AskRemovedMember(const RaftCore& core, const Message& message) {
  if (!Is<RequestVote>(message) && !Is<PreVote>(message)) return std::nullopt;
  const Membership& remaining = core.members();
  if (remaining.contains(core.id()) || remaining.size() % 2 == 0) return std::nullopt;
  Message equal = message;
  EntryId* last = LastOf(equal);
  const RaftLog& log = core.log();
  if (log.IsUpToDate(*last)) return std::nullopt;
  if (!CommittedPartOf(log).IsUpToDate(*last)) return std::nullopt;
  *last = log.last();
  return equal;
}

}  // namespace tinykv::raft
