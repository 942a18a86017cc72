// These are the promises that the tasks of part 3b enforce.
#pragma once

#include "graders/task/quote_required.h"

namespace tinykv::grading::promise {

constexpr const char* kSplitH = "stage3-multiraft/raftstore/split.h";
constexpr Promise kCheckSplit{
    kSplitH, "CheckSplit",
    "Returns OK if region can be split like this. Errors: kInvalidArgument in each of these cases"};
constexpr Promise kSplitParts{kSplitH, "Split",
                              "The region keeps the keys before the split key, and a new region "
                              "gets the others. Both have peers on the same stores"};
constexpr Promise kSplitVersion{kSplitH, "Split",
                                "The version of both is one higher than that of the old region"};
constexpr Promise kSplitPeers{kSplitH, "ApplySplit",
                              "The new peers get their ids in the order of the old peers. Both "
                              "regions have the old conf_ver."};

constexpr const char* kChangePeerH = "stage3-multiraft/raftstore/change_peer.h";
constexpr Promise kCheckChange{kChangePeerH, "CheckChange",
                               "Returns OK if the leader core of region may propose the change."};
constexpr Promise kSenseless{
    kChangePeerH, "CheckChange",
    "The peer has no id or no store. Or the peer to remove is not a member. Or the peer to add "
    "already is a member, or its store already has a peer of the region."};
constexpr Promise kHarmful{kChangePeerH, "CheckChange",
                           "The change would remove the leader or the last peer. Or the members "
                           "that answer would be no majority after the change"};
constexpr Promise kChanges{
    kChangePeerH, "ChangePeer",
    "ChangePeer is the admin command that adds a peer to a region, or removes one."};
constexpr Promise kConfVer{kChangePeerH, "ChangePeer",
                           "Each change increases the region's conf_ver by one."};
constexpr Promise kObsolete{kChangePeerH, "ApplyChange",
                            "kInvalidArgument if the peer to add is already there, or the peer to "
                            "remove is not; region stays the same then."};

constexpr const char* kStrangerH = "stage3-multiraft/raftstore/stranger_policy.h";
constexpr Promise kNeverBack{kStrangerH, "JudgeStranger", "A removed peer never comes back."};
constexpr Promise kLaterPeer{
    kStrangerH, "JudgeStranger",
    "A later peer of the region on this store, which has another id, does begin."};
constexpr Promise kOnlyMembers{
    kStrangerH, "JudgeStranger",
    "Only a message of a leader, or a candidate's request for a vote or a pre-vote, shows that the "
    "peer is a member. All other messages are dropped."};
constexpr Promise kOverlap{kStrangerH, "JudgeStranger",
                           "If the peer could begin, but another region of the store has some of "
                           "its keys, the message is kept."};

constexpr const char* kExtensionsH = "stage3-multiraft/raftstore/region_extensions.h";
constexpr Promise kExtensions{
    kExtensionsH, "RegionExtensions",
    "Returns the admin commands, Raft features and the policy of stage 3"};
constexpr Promise kCommands{
    kExtensionsH, "RegionExtensions",
    "The store then handles CompactLog, TransferLeader, ChangePeer and Split (admin_handlers.h). A "
    "leader proposes no command that the checks of its header refuse. A command that is no longer "
    "possible when it is applied fails, and changes nothing."};

constexpr Promise kMovesBoundaries{"stage2-raftkv/raftstore/admin_handlers.h", "moves_boundaries",
                                   "Set if the command can move keys to another region."};

constexpr const char* kPolicyH = "stage2-raftkv/raftstore/peer_policy.h";
constexpr Promise kTombstone{
    kPolicyH, "tombstone",
    "The region when this store last removed its peer, or null if that never happened."};
constexpr Promise kHandles{kPolicyH, "kBegin", "creates the peer, which then handles the message"};
constexpr Promise kKeeps{kPolicyH, "kKeep",
                         "keeps the last message of each region until a split creates the peer"};

constexpr const char* kLifeH = "stage2-raftkv/raftstore/region_life.h";
constexpr Promise kPeerBegins{kLifeH, "RegionLife",
                              "A peer begins when its region splits off from another one, or when "
                              "a message for it arrives and the policy allows it"};
constexpr Promise kPeerEnds{kLifeH, "RegionLife",
                            "A peer ends only if a message proves its removal."};
constexpr Promise kEndsAtProof{kLifeH, "RegionLife",
                               "A peer ends soon after a message has proved its removal."};
constexpr Promise kComesToRest{kLifeH, "RegionLife",
                               "Without new messages, the store comes to rest."};
constexpr Promise kLeavesNothing{
    kLifeH, "RegionLife",
    "A removed peer leaves a tombstone, and neither data, nor a log, nor an entry in the map. A "
    "later peer of the region inherits nothing from it. The keys of other regions stay"};
constexpr Promise kKeepsVote{
    kLifeH, "RegionLife",
    "A peer that has not ended keeps its term and its vote, even if it has no data yet."};
constexpr Promise kSplitBegins{
    kLifeH, "RegionLife",
    "A region that a split creates has a peer here, or else a tombstone. It need not wait for an "
    "election timeout if this store has led the old region."};
constexpr Promise kQuestion{
    kLifeH, "RegionLife",
    "A removed peer learns of its removal even if all members that it knows were removed, too. So "
    "a store with a tombstone that is newer than the question passes the question on. Any other "
    "tombstone ends the question"};
constexpr Promise kBoundedMemory{kLifeH, "RegionLife",
                                 "Messages for peers that never begin need only bounded memory."};
constexpr Promise kErrorStops{kLifeH, "RegionLife", "An error of any method stops the store."};

constexpr const char* kApplierH = "stage2-raftkv/raftstore/applier.h";
constexpr Promise kRegionBegins{
    kApplierH, "Begin",
    "adds its RegionLocalState and its apply state to batch, and the region to applied.begun. Its "
    "log begins after raft::kBootstrapEntry. If its peer on this store was already removed, the "
    "region stays away, and none of its data remains."};
constexpr Promise kRegionEnds{
    kApplierH, "Remove",
    "Replaces the states of a region by a tombstone, and deletes its data if it has any. The "
    "change is atomic, and durable when this returns OK. Afterwards, regions_ lacks the region."};

}  // namespace tinykv::grading::promise
