// These are the promises that the tasks of parts 2a and 3a enforce.
#pragma once

#include "graders/task/quote_required.h"

namespace tinykv::grading::promise {

constexpr const char* kElectionsMd = "docs/book/stage2/elections.md";
constexpr Promise kRoles{kElectionsMd, "Three roles",
                         "A member changes its role only along these arrows."};
constexpr Promise kHeartbeats{kElectionsMd, "Noticing the silence",
                              "A leader sends a heartbeat to all others every heartbeat_ticks"};
constexpr Promise kCampaign{
    kElectionsMd, "Noticing the silence",
    "To start an election, a member enters the next term and becomes a candidate. It votes for "
    "itself, and sends a RequestVote message to all others."};
constexpr Promise kVictory{kElectionsMd, "Noticing the silence",
                           "When a majority has voted for it, it is the leader of this term"};
constexpr Promise kOneVote{kElectionsMd, "One vote in each term",
                           "A member votes for only one candidate in a term: the first one that "
                           "asks and whose log is good enough. It remembers that candidate"};
constexpr Promise kNewTimeout{kElectionsMd, "An election without a winner",
                              "a member draws a new random timeout whenever it restarts its timer, "
                              "by default between 10 and 19 ticks."};
constexpr Promise kNewerTerm{
    kElectionsMd, "Messages from other terms",
    "Whatever its role, the member enters that term as a follower that has not voted yet, and then "
    "handles the message. If the message is one that only leaders send, such as an append or a "
    "heartbeat, the member also knows its new leader."};
constexpr Promise kOlderTerm{kElectionsMd, "Messages from other terms",
                             "An older term shows that the message is out of date, and the member "
                             "must not act on it. A request, such as a RequestVote, an append or a "
                             "heartbeat, gets a refusal. The refusal carries the newer term"};
constexpr Promise kTimer{
    kElectionsMd, "Messages from other terms",
    "A newer term alone does not restart the election timer. A member restarts it when it hears "
    "from the leader of its term, when it grants a vote, and when it starts an election."};
constexpr Promise kVoteAnswer{
    kElectionsMd, "Hole 2A-vote",
    "OnRequestVote decides about a vote, and always answers with a Vote."};
constexpr Promise kNoOp{kElectionsMd, "What a new leader does first",
                        "Second, the leader appends an entry without data, called a no-op"};
constexpr Promise kNoOpIsSent{kElectionsMd, "Hole 2A-lead", "The no-op is appended and sent."};
constexpr Promise kAllProgress{kElectionsMd, "Hole 2A-lead",
                               "Afterwards, Leader::progress has a Progress for each member"};
constexpr Promise kFollows{kElectionsMd, "Hole 2A-heartbeat",
                           "Whatever its role was, this member becomes a follower of the sender"};
constexpr Promise kHeartbeatAnswer{
    kElectionsMd, "Hole 2A-heartbeat",
    "The member answers with a HeartbeatResponse, which has two fields. commit is this member's "
    "commit index, from which the leader sees whether this member has missed a commit. round is "
    "the number that the leader has given to the heartbeat."};
constexpr Promise kElects{kElectionsMd, "Elect your first leader",
                          "They must elect a leader, keep it while it sends heartbeats, and "
                          "replace it after a crash or a partition."};

constexpr const char* kReplicationMd = "docs/book/stage2/replication.md";
constexpr Promise kMatch{
    kReplicationMd, "What the leader knows, and what it guesses",
    "match is what the leader knows: only an acknowledgement raises it, and it never goes back."};
constexpr Promise kProbe{kReplicationMd, "Finding where two logs agree",
                         "it sends one append, a probe, and waits for the answer."};
constexpr Promise kPipelining{kReplicationMd, "Sending without waiting",
                              "the leader sends each new entry at once, and moves next past it, "
                              "trusting that it will arrive."};
constexpr Promise kWindow{kReplicationMd, "Sending without waiting",
                          "The leader therefore keeps a list of the appends in flight, the window, "
                          "and sends nothing while it is full."};
constexpr Promise kCatchUp{kReplicationMd, "Sending without waiting",
                           "When a follower answers a heartbeat and is not known to have all "
                           "entries, the leader sends it another append."};
constexpr Promise kOwnMatch{
    kReplicationMd, "When an entry is committed",
    "Its own match is its stable index, because a copy in memory would not survive a crash."};
constexpr Promise kFollowerCommit{
    kReplicationMd, "When an entry is committed",
    "a follower takes the smaller of two numbers: the leader's commit index, and the index up to "
    "which this append proves the logs equal."};
constexpr Promise kLeaderCommit{kReplicationMd, "Figure 8",
                                "a leader commits the highest index that a majority has stored, "
                                "but only if that entry is of its own term."};
constexpr Promise kPropose{kReplicationMd, "Hole 2A-propose",
                           "adds one entry of the current term to the log for each Payload that it "
                           "is given, and sends the entries to all others."};
constexpr Promise kAppendContent{
    kReplicationMd, "Hole 2A-append-send",
    "It contains the index and the term of the entry before next, as many entries from next on as "
    "fit, and the commit index. Record in the Progress what was sent."};
constexpr Promise kAfterAck{kReplicationMd, "Hole 2A-append-response",
                            "it sends an append to this member in two cases: if entries are left "
                            "to send, or if MaySend() was false before this acknowledgement."};
constexpr Promise kMessagesEnd{kReplicationMd, "Hole 2A-append-response",
                               "Do not answer every acknowledgement with an append: each append is "
                               "acknowledged again, so the two members would never stop."};
constexpr Promise kBudget{kReplicationMd, "Commit your first write",
                          "If a member lacks 1,000 entries, the leader must not send it many more "
                          "than 1,000 entries in total."};
constexpr Promise kTellCommit{kReplicationMd, "Commit your first write",
                              "The leader must also respect its windows, and send a new commit "
                              "index without waiting for a heartbeat."};

constexpr const char* kLogMd = "docs/book/stage2/log.md";
constexpr Promise kPrevious{
    kLogMd, "An index and a term name an entry",
    "A follower accepts an append only if it has the previous entry. Otherwise it refuses"};
constexpr Promise kAck{kLogMd, "Repairing a log",
                       "An append proves only that the two logs are equal up to the last entry "
                       "that the append carries."};
constexpr Promise kEntries{kLogMd, "Hole 2A-log-append",
                           "the log contains all of entries afterwards. Entries that are already "
                           "there stay, and so do the entries after them. Only a conflicting entry "
                           "is removed, together with everything after it."};
constexpr Promise kStable{
    kLogMd, "Stable, committed, applied",
    "stable_ is the last entry that is stable, which means on this member's disk."};

constexpr const char* kReadyMd = "docs/book/stage2/ready.md";
constexpr Promise kRestart{kReadyMd, "A message can be a promise",
                           "After a crash, a member reads its log and its hard state from the "
                           "disk, and starts again as a follower."};
constexpr Promise kHardState{
    kReadyMd, "Hole 2A-ready",
    "hard_state is present only if it differs from the one on the disk, to avoid needless writes."};
constexpr Promise kUnstable{kReadyMd, "Hole 2A-ready",
                            "entries are all entries that the disk does not have."};
constexpr Promise kAdvance{
    kReadyMd, "Hole 2A-advance",
    "This function records that the given Ready was carried out: its hard state and its entries "
    "are on the disk, and its committed entries were handed out."};
constexpr Promise kStart{
    kReadyMd, "Start a member",
    "The core must hand out the committed entries once, and then have nothing more to do."};

constexpr const char* kWholeMd = "docs/book/stage2/whole.md";
constexpr Promise kElectionSafety{kWholeMd, "The invariants by name",
                                  "a term has at most one leader"};
constexpr Promise kLeaderAppendOnly{kWholeMd, "The invariants by name",
                                    "a leader never changes or removes entries of its own log"};
constexpr Promise kLogMatching{
    kWholeMd, "The invariants by name",
    "entries with the same index and term are equal, and so is everything before them"};
constexpr Promise kLeaderCompleteness{kWholeMd, "The invariants by name",
                                      "every later leader has every committed entry"};
constexpr Promise kStateMachineSafety{kWholeMd, "The invariants by name",
                                      "all members commit and apply the same entry at an index"};
constexpr Promise kCommittedIsStored{kWholeMd, "The invariants by name",
                                     "a committed entry is on the disks of a majority"};
constexpr Promise kAppliedIsStored{kWholeMd, "The invariants by name",
                                   "an applied entry is on the member's own disk"};
constexpr Promise kReadysEnd{kWholeMd, "The invariants by name",
                             "a core that gets no new input runs out of work after some Readys"};
constexpr Promise kPromisesAreStored{
    kWholeMd, "The invariants by name",
    "a term, a vote or an acknowledged entry is on the disk before a message tells others of it"};
constexpr Promise kOneVoteATerm{
    kWholeMd, "The invariants by name",
    "a member votes for one candidate in each term, even if it crashes"};
constexpr Promise kMonotony{
    kWholeMd, "The invariants by name",
    "the term never goes back; nor do the commit index and the applied index, except in a restart"};
constexpr Promise kReadsAreCurrent{
    kWholeMd, "The invariants by name",
    "a client's read sees everything that was committed before it was requested"};
constexpr Promise kLiveness{
    kWholeMd, "The simulated world",
    "the group must elect one leader, apply all entries everywhere, and accept a new entry"};
constexpr Promise kDeterminism{kWholeMd, "The simulated world",
                               "nothing but the seed may influence a run."};

constexpr const char* kRaftCoreH = "stage2-raftkv/raft/raft_core.h";
constexpr Promise kUnhandled{kRaftCoreH, "Step",
                             "Returns false if the core has no handler for this type of message."};
constexpr Promise kProposalsAreLimited{kRaftCoreH, "Propose",
                                       "kResourceExhausted if too many bytes are uncommitted"};
constexpr Promise kReadsEnd{kRaftCoreH, "ReadIndex",
                            "The answer comes in Ready::reads or Ready::refused_reads."};
constexpr Promise kStartElection{
    kRaftCoreH, "StartElection",
    "Starts an election, unless this member is the leader, is not a voting member, has a committed "
    "membership change to apply, or might break a leader's lease."};
constexpr Promise kSwitch{kRaftCoreH, "SwitchMembership",
                          "From now on, only the new members count: for votes, entries, reads and "
                          "the lease, also with the answers that they have already given. A leader "
                          "or a candidate that is no longer a member becomes a follower."};
constexpr Promise kChangeInProgress{
    kRaftCoreH, "HasChangeInProgress",
    "Returns whether the log has a change of membership that this member has not applied yet. "
    "While elections are held, the owner has got such a change, and has not applied it either."};

constexpr const char* kRaftLogH = "stage2-raftkv/raft/raft_log.h";
constexpr Promise kLoad{kRaftLogH, "Stored", "Stored is the state that was read from disk."};
constexpr Promise kTermAt{kRaftLogH, "TermAt",
                          "The term of the last included entry is known, too. Returns nothing for "
                          "earlier entries, and for an index after the last one."};
constexpr Promise kUpToDate{kRaftLogH, "IsUpToDate",
                            "The log with the later last term is more up-to-date; if the terms are "
                            "equal, the longer log is"};
constexpr Promise kLogAppend{kRaftLogH, "Append",
                             "Appends an entry of the leader, and sets its index."};
constexpr Promise kCompacted{
    kRaftLogH, "TryAppend",
    "Compacted entries were committed, so they count as present in both logs."};
constexpr Promise kEntriesFrom{kRaftLogH, "EntriesFrom",
                               "Returns the entries from from on, as many as fit into bytes_max "
                               "(SizeOf()), but at least one if there is one."};
constexpr Promise kNextToApply{kRaftLogH, "NextToApply",
                               "Returns the next entries to apply: those after applied that are "
                               "committed and on this disk. The limit is as in EntriesFrom()."};
constexpr Promise kCommitTo{kRaftLogH, "CommitTo",
                            "Commits the entries up to index. Never goes back."};
constexpr Promise kStableTo{kRaftLogH, "StableTo",
                            "Records that the entries up to written are on disk. Does nothing if "
                            "the log no longer contains written"};
constexpr Promise kAppliedTo{kRaftLogH, "AppliedTo",
                             "Records that the entries up to index were handed out."};
constexpr Promise kCompactTo{kRaftLogH, "CompactTo",
                             "Removes the entries up to index, because a snapshot contains them."};
constexpr Promise kRestore{kRaftLogH, "Restore",
                           "Replaces the whole log by a snapshot whose last included entry is "
                           "last. The log counts as stable and applied"};

constexpr const char* kProgressH = "stage2-raftkv/raft/progress.h";
constexpr Promise kMessageBytes{
    kProgressH, "message_bytes_max",
    "Limits the total SizeOf() of the entries in one append. A single entry may be larger."};
constexpr Promise kNewProgress{
    kProgressH, "Progress",
    "Begins in kProbe with the entry next, and knows nothing about the member."};
constexpr Promise kSent{
    kProgressH, "Sent",
    "Records an append that was sent. Its last entry is last, and its data has bytes bytes."};
constexpr Promise kAcknowledge{
    kProgressH, "Acknowledge",
    "Moves match and next, removes answered appends from the in-flight window, and changes the "
    "state as described above. The answers may arrive late and in any order. An answer about "
    "entries before match does not end kProbe. Returns whether match has changed."};
constexpr Promise kBackOff{kProgressH, "BackOff",
                           "Returns whether the leader should try again now. Ignores late answers. "
                           "The next try begins at the refused previous entry or before it"};
constexpr Promise kNudge{kProgressH, "Nudge",
                         "In kProbe, allows another append. If the in-flight window is full, "
                         "forgets the oldest append in it"};
constexpr Promise kSnapshot{
    kProgressH, "Progress",
    "The member needs compacted entries. It gets no appends until it has a snapshot."};
constexpr Promise kSnapshotFailed{kProgressH, "SnapshotFailed",
                                  "The next append finds out whether the member has the snapshot."};
constexpr Promise kSnapshotTicks{kProgressH, "TickSnapshot",
                                 "Calls SnapshotFailed() after ticks_max ticks without an answer "
                                 "to the sent snapshot or a call of NoteSnapshotAlive()."};
constexpr Promise kEncodeTo{kProgressH, "EncodeTo", "Appends the state except for ticks to out"};

constexpr Promise kRoundZero{
    "stage2-raftkv/raft/message.h", "HeartbeatResponse",
    "If that has an older term, the answer is a refusal, and its round is 0."};
constexpr Promise kSnapshotAck{"stage2-raftkv/raft/message.h", "AppendAck",
                               "Accepts an Append or a Snapshot."};
constexpr Promise kOnlyLeaders{"stage2-raftkv/raft/message.h", "IsFromLeader",
                               "which only leaders send."};
constexpr Promise kResponse{
    "stage2-raftkv/raft/message.h", "IsResponse",
    "Returns whether the message answers a RequestVote, a PreVote, an Append, a Snapshot or a "
    "Heartbeat. A member ignores a response of an older term"};

constexpr Promise kSnapshotMembers{"stage2-raftkv/raft/types.h", "members",
                                   "the membership after that entry"};

constexpr Promise kMustSync{"stage2-raftkv/raft/ready.h", "must_sync",
                            "False if there is nothing to write except for a commit index"};

constexpr Promise kPreVote{
    "stage2-raftkv/raft/options.h", "pre_vote",
    "Before a member starts an election, it asks the others whether it could win"};

constexpr Promise kFeatureHandles{
    "stage2-raftkv/raft/raft_node.h", "OnUnhandledMessage",
    "Returns whether this feature has handled the message; if so, no other feature gets it."};

constexpr const char* kTransferH = "stage3-multiraft/raft/leader_transfer.h";
constexpr Promise kForward{
    kTransferH, "LeaderTransfer",
    "Any member may get the request. It reaches the leader if this member knows one."};
constexpr Promise kNoProposals{
    kTransferH, "LeaderTransfer",
    "During a transfer, the leader refuses all proposals with kUnavailable."};
constexpr Promise kTimeoutNow{kTransferH, "LeaderTransfer",
                              "The target gets TimeoutNow once, as soon as it has all entries. It "
                              "then starts an election at once."};
constexpr Promise kTransferEnds{
    kTransferH, "LeaderTransfer",
    "A transfer ends with its term, after options().election_ticks, or at the first tick at which "
    "the target is no longer a member. A repeated request does not extend it. A request for "
    "another member replaces it, and a request for the leader itself cancels it."};
constexpr Promise kElectsAgain{
    kTransferH, "LeaderTransfer",
    "If a tick ends a transfer that has sent TimeoutNow, the leader must start it at once."};
constexpr Promise kKeepsTerm{
    kTransferH, "LeaderTransfer",
    "If the leader has sent no TimeoutNow in its term, it stays in this term."};

constexpr Promise kTransferEncoding{
    "docs/book/stage3/open.md", "Exercise 3A-transfer",
    "encode everything that decides how the feature reacts to a message, but no timer."};

constexpr Promise kOneChange{"docs/book/stage3/members.md", "Why members change one at a time",
                             "the leader refuses a change until it has applied the previous one."};
constexpr Promise kOwnEntryFirst{
    "docs/book/stage3/members.md", "Why members change one at a time",
    "it also refuses changes until it has committed an entry of its own term."};
constexpr Promise kOthersPass{"docs/book/stage3/members.md", "Hole 3A-change-allow",
                              "All other proposals pass."};

}  // namespace tinykv::grading::promise
