// These are the promises that the tasks of parts 2b and 2c enforce on single classes.
#pragma once

#include "graders/task/quote_required.h"

namespace tinykv::grading::promise {

constexpr const char* kStoreMd = "docs/book/stage2/store.md";
constexpr Promise kAnswersOnce{
    kStoreMd, "The invariants",
    "A store that keeps running answers every request exactly once, and the answer is true."};
constexpr Promise kAppliedOnce{
    kStoreMd, "The invariants",
    "An acknowledged write is on the disks of a majority. Everything that a store has applied is "
    "in its data completely, and exactly once."};
constexpr Promise kOneBatch{kStoreMd, "Why a store has two engines",
                            "it gives all waiting messages to its peers, and writes their results "
                            "in one batch, with one sync."};
constexpr Promise kRefuses{kStoreMd, "Hole 2B-apply",
                           "Check it again, because the region may have changed since."};
constexpr Promise kAllOrNothing{
    kStoreMd, "Hole 2B-apply",
    "All changes of a command take effect, or none. A refused command still counts as applied."};
constexpr Promise kErrorsUnchanged{kStoreMd, "Hole 2B-apply", "Return errors unchanged."};
constexpr Promise kTake{kStoreMd, "Hole 2B-match",
                        "It returns the callback of the request that waits for exactly this entry, "
                        "if such a request exists. Requests whose entry can never be committed any "
                        "more get stale command now. All others continue to wait."};
constexpr Promise kSends{kStoreMd, "Holes 2B-send-early, 2B-send-late",
                         "MaySendBeforeSync tells you where each message belongs"};
constexpr Promise kOneEntry{kStoreMd, "The simulated tasks",
                            "One Write must never become two entries."};
constexpr Promise kReadIndex{
    kStoreMd, "Why a read must wait",
    "confirms with a round of heartbeats that it still leads. When it has applied the log up to "
    "the read index, its data contains every write that was acknowledged before the read began. "
    "Only then may it take the view"};
constexpr Promise kReaderContext{kStoreMd, "Hole 2B-read",
                                 "Given code records the leader's term there"};

constexpr const char* kOpen2Md = "docs/book/stage2/open.md";
constexpr Promise kTakeOut{kOpen2Md, "Exercises 2B-proposal-queue, 2B-waiting-reads",
                           "A callback may call Add, which changes your container. So take the "
                           "callback out before you call it."};
constexpr Promise kSize{kOpen2Md, "Exercises 2B-proposal-queue, 2B-waiting-reads",
                        "size() counts the requests that have no answer yet."};

constexpr const char* kSnapshotsMd = "docs/book/stage2/snapshots.md";
constexpr Promise kDurable{
    kSnapshotsMd, "The invariant",
    "Before an entry is deleted from the log, its effect is durable in the data."};
constexpr Promise kChosen{kSnapshotsMd, "Hole 2C-want-compact",
                          "Return nothing if there is nothing to delete."};
constexpr Promise kChosenTerm{kSnapshotsMd, "Hole 2C-want-compact",
                              "The result needs the term of its entry, too"};
constexpr Promise kWriteTable{
    kSnapshotsMd, "Hole 2C-build-snapshot",
    "writes one column family of the region to such a table, as it was in the view moment. If the "
    "column family is empty, it creates no file and returns false."};

constexpr const char* kCompactLogH = "stage2-raftkv/raftstore/compact_log.h";
constexpr Promise kCompacts{
    kCompactLogH, "ApplyCompactLog",
    "Returns OK and changes nothing if the log already begins there or later. Errors: "
    "kInvalidArgument if the command would delete its own entry or a later one."};
constexpr Promise kCommonEntry{
    kCompactLogH, "ChooseCompaction",
    "the last applied entry that all members have, or nothing if that is already deleted."};
constexpr Promise kHalfGoes{
    kCompactLogH, "ChooseCompaction",
    "If the log is_far_too_long, at least half of its applied entries must be deleted"};

constexpr Promise kReplace{
    "stage2-raftkv/raftstore/applier.h", "Replace",
    "Replaces all data of region with the data of snapshot, and updates region. This covers the "
    "clients' column families, the region's state, and its apply state, which then says that the "
    "log begins after the snapshot. The change is atomic, and durable when this returns OK."};

constexpr Promise kHandler{"stage2-raftkv/raftstore/admin_handlers.h", "apply",
                           "Applies the command, which is in entry id."};

constexpr const char* kProposalsH = "stage2-raftkv/raftstore/proposals.h";
constexpr Promise kAddProposal{
    kProposalsH, "Add",
    "Adds a command that has become the entry id of this leader's log, and answers no other one."};
constexpr Promise kGiveUpProposals{
    kProposalsH, "GiveUp",
    "Answers \"stale command\" to all proposals that were added before tick."};

constexpr const char* kReadsH = "stage2-raftkv/raftstore/waiting_reads.h";
constexpr Promise kReadWaits{kReadsH, "WaitingReads", "The read waits until this index is applied"};
constexpr Promise kLateAnswer{
    kReadsH, "Confirm",
    "The answer may also come for a read that was given up, and so may Refuse()."};
constexpr Promise kServe{kReadsH, "Serve",
                         "Calls done of all confirmed reads whose index is applied."};
constexpr Promise kReadDone{kReadsH, "ReadDone",
                            "A ReadDone is called once: with the region when the read may start, "
                            "or with an error if this peer cannot serve it."};
constexpr Promise kGiveUpReads{
    kReadsH, "GiveUp", "Refuses the reads that were added before tick and are not confirmed."};

constexpr const char* kPeerStorageH = "stage2-raftkv/raftstore/peer_storage.h";
constexpr Promise kLoads{kPeerStorageH, "Load", "Returns the stored state of the peer of region."};
constexpr Promise kDataLoss{
    kPeerStorageH, "Load",
    "kDataLoss if the log is missing, has a gap, or ends before the applied index."};
constexpr Promise kLoadErrors{
    kPeerStorageH, "Load",
    "Other errors are those of the engines, also of a write that discards an old log."};
constexpr Promise kSnapshotTerm{kPeerStorageH, "Load",
                                "If an installed snapshot has a later term than the hard state, "
                                "the peer enters it, without a vote."};
constexpr Promise kSaveReady{
    kPeerStorageH, "SaveReady",
    "Adds to batch everything that Raft wants to store: the entries, the hard state and the end of "
    "the log. A snapshot replaces the whole log"};
constexpr Promise kOnlyCommit{kPeerStorageH, "SaveReady",
                              "If only the commit index has changed, adds nothing"};
constexpr Promise kDeleteLog{kPeerStorageH, "DeleteLogTo",
                             "Adds to batch the deletion of all entries up to index."};

constexpr const char* kPeerH = "stage2-raftkv/raftstore/peer.h";
constexpr Promise kQueues{kPeerH, "Propose",
                          "Queues the command for the next BeginWrite(), or answers it with the "
                          "error of CheckCommand()."};
constexpr Promise kProposeAll{
    kPeerH, "ProposeAll",
    "Appends all queued commands to the log at once, each as one entry, and adds them to "
    "proposals_. If Raft refuses them, answers all with \"server is busy\", or with \"not leader\" "
    "if this peer does not lead any more; that error names Leader()."};

constexpr Promise kTimeout{
    "stage2-raftkv/raftstore/store_options.h", "request_timeout_ticks",
    "A peer that is not the leader gives up commands and reads that have waited longer than this."};

constexpr const char* kRaftStorageH = "stage2-raftkv/raftstore/raft_storage.h";
constexpr Promise kWrite{kRaftStorageH, "Write",
                         "Replicates and applies writes. Errors: region errors; kInvalidArgument "
                         "if a key or the write set is too large; errors of the kv engine."};
constexpr Promise kReader{kRaftStorageH, "Reader",
                          "Returns a reader for the region, which sees all writes that were "
                          "acknowledged before this call."};
constexpr Promise kReaderErrors{
    kRaftStorageH, "RaftStorage",
    "If any of this is out of date, the error contains the current values."};

}  // namespace tinykv::grading::promise
