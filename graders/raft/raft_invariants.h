// RaftInvariants checks after every event that a Raft group is in a valid state, whatever faults
// there are.
//
// It observes the members from outside, and remembers what it has seen. A violation names the peers
// and the entries that contradict each other. docs/book/stage2/whole.md lists the invariants. The
// first five have their names from the Raft paper (Figure 3).
//
// The invariants make no assumption about how a student has solved the task. RaftInvariants is a
// value, so that the exhaustive search can copy it.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "graders/raft/raft_member.h"
#include "graders/task/finding.h"

namespace tinykv::grading {

struct RaftViolation {
  std::string invariant;  // its name, such as "ElectionSafety"
  std::string sentence;   // the peers and entries that contradict each other
  Promise promise = {};
};

Finding FindingOf(const RaftViolation& violation);

// RaftMemberView is the state of one member. `member` is null while it is down.
struct RaftMemberView {
  raft::PeerId id = raft::kNone;
  const RaftMember* member = nullptr;
  const RaftDisk* disk = nullptr;
};
using RaftGroupView = std::vector<RaftMemberView>;

class RaftInvariants {
 public:
  using Result = std::optional<RaftViolation>;

  // Checks the group after `id` has started or restarted.
  Result OnStart(const RaftGroupView& group, raft::PeerId id);
  // Checks the group after an event at `id`. REQUIRES: `id` is running.
  Result OnEvent(const RaftGroupView& group, raft::PeerId id);
  // Checks a Ready of `id` before it is written to `disk`.
  static Result OnReady(raft::PeerId id, const raft::Ready& ready, const RaftDisk& disk);
  // Returns the violation of ReadysEnd: after one input, a member has more than `readys` Readys.
  static Result NoEnd(raft::PeerId id, int readys);
  // Checks a message that leaves its sender. `disk` is the sender's disk.
  Result OnSend(const raft::Message& message, const RaftDisk& disk);
  // Checks whether the leader `core` was right to accept or to refuse a proposal of `bytes` bytes.
  // Before this proposal, `uncommitted` bytes of the leader's own proposals were uncommitted.
  static Result OnProposal(const raft::RaftCore& core, size_t uncommitted, size_t bytes,
                           bool is_accepted);
  // Records a read that a client requests from `id`. The next two methods check how it ends.
  void OnReadAsked(raft::PeerId id, uint64_t request);
  Result OnReadAnswered(raft::PeerId id, const raft::ReadState& read);
  Result OnReadRefused(raft::PeerId id, uint64_t request);
  // Checks that no read is waiting.
  Result CheckReadsEnd() const;

  // Returns the highest commit index of all members.
  raft::Index committed() const { return chosen_.empty() ? 0 : chosen_.rbegin()->first; }
  // Appends an encoding of the observations to `out`. The exhaustive search needs it, because two
  // groups in the same state with different histories may violate different invariants later.
  void EncodeTo(std::string& out) const;

 private:
  struct Chosen {
    raft::Entry entry;
    raft::Term in_term;  // the term in which it was first committed
    raft::PeerId by;
  };
  struct Known {  // an entry that a member has or had
    raft::Payload data;
    std::optional<raft::Term> previous_term;
    raft::PeerId at;
  };
  struct Seen {  // the last observed state of a process
    raft::Term term = 0;
    raft::Role role = raft::Role::kFollower;
    raft::PeerId vote = raft::kNone;  // a crash may undo it if the member has not sent it
    bool was_alone = false;           // it was the only member of its group
    raft::Index committed = 0;
    raft::Index applied = 0;
    raft::EntryId last_included = {};
    std::vector<raft::Term> terms = {};  // the terms of the entries after last_included
  };

  Result CheckMonotony(const RaftMemberView& view, const Seen& seen) const;
  Result CheckLeader(const RaftMemberView& view, const Seen& seen);
  Result CheckVote(raft::PeerId voter, raft::Term term, raft::PeerId candidate);
  Result CheckLog(const RaftMemberView& view, const Seen& seen);
  Result CheckEntry(const RaftMemberView& view, raft::Index index);
  Result CheckCommit(const RaftGroupView& group, const RaftMemberView& view, const Seen& seen);
  Result CheckStored(const RaftGroupView& group, const RaftMemberView& view) const;
  Result CheckApplied(const RaftMemberView& view);
  void ForgetUnwritten(const RaftMemberView& view);
  static void Remember(const RaftMemberView& view, Seen& seen);

  absl::btree_map<raft::Term, raft::PeerId> leaders_;
  absl::btree_map<std::pair<raft::PeerId, raft::Term>, raft::PeerId> votes_;
  absl::btree_map<std::pair<raft::Index, raft::Term>, Known> known_;
  absl::btree_map<raft::Index, Chosen> chosen_;
  absl::btree_map<raft::Index, std::pair<uint64_t, raft::PeerId>>
      chains_;  // the hash of the state machine after an entry, and the peer that had it first
  absl::btree_map<raft::PeerId, raft::Term> told_;  // the highest term in the messages of a member
  absl::btree_map<raft::PeerId, Seen> seen_;
  struct Read {
    raft::PeerId asked;
    raft::Index committed;  // at the time of the request
  };
  absl::btree_map<uint64_t, Read> reads_;  // the reads that are waiting, by request number
};

}  // namespace tinykv::grading
