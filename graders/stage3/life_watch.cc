#include "graders/stage3/life_watch.h"

#include <algorithm>
#include <string>
#include <vector>

#include "common/base/strings.h"
#include "graders/cluster/region_watch.h"
#include "graders/stage3/region_promises.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage2-raftkv/raftstore/stored_message.h"

namespace tinykv::grading {
namespace {

std::string NameOfPeer(raft::PeerId peer, uint64_t region) {
  return Concat("peer ", peer, " of region ", region);
}

bool HasLog(lsm::DB& raft, uint64_t region) {
  const auto entry = raft.NewIterator(
      {.lower_bound = raftstore::LogKey(region, 0), .upper_bound = raftstore::LogKey(region, 1000)},
      raftstore::kLogFamily);
  entry->SeekToFirst();
  return entry->Valid();
}

}  // namespace

bool IsForMember(const raft_serverpb::RaftMessage& message) {
  const std::set<eraftpb::MessageType> types = {eraftpb::MsgAppend, eraftpb::MsgHeartbeat,
                                                eraftpb::MsgRequestVote,
                                                eraftpb::MsgRequestPreVote};
  return message.has_message() && types.contains(message.message().msg_type());
}

bool LifeWatch::OnMessage(const raft_serverpb::RaftMessage& message) {
  const raft::PeerId to = message.to_peer().id();
  const eraftpb::Message& content = message.message();
  if (content.msg_type() != eraftpb::MsgRequestPreVote)
    told_[to] = std::max(told_[to], content.term());
  if (content.msg_type() == eraftpb::MsgRequestVote) asked_.insert({to, content.term()});

  const uint64_t conf_ver = message.region_epoch().conf_ver();
  const raftstore::Peer* running = lone_.store().peer(message.region_id());
  Life& known = life(message.region_id());
  bool ends_running = false;
  for (const auto& [peer, removed_at] : history_.regions.at(message.region_id()).removals) {
    const bool concerns = message.is_tombstone() ? peer == to : peer != to && IsForMember(message);
    if (!concerns || conf_ver < removed_at) continue;
    if (running != nullptr && running->self().id() == peer) {
      const uint64_t own = running->region().region_epoch().conf_ver();
      if (conf_ver < own || (conf_ver == own && !message.is_tombstone())) continue;
      ends_running = true;
    }
    proven_.insert(peer);
    known.proven_at = std::max(known.proven_at, conf_ver);
  }
  return ends_running;
}

Result LifeWatch::OnStranger(const raftstore::Stranger& stranger, raftstore::Reaction reaction) {
  const uint64_t region = stranger.region.id();
  Life& known = life(region);
  const raft::Message& message = stranger.message;
  if (reaction == raftstore::Reaction::kBegin) known.invited = message.to;
  if (reaction != raftstore::Reaction::kDrop) known.kept = {};
  if (reaction == raftstore::Reaction::kKeep && !raft::Is<raft::PreVote>(message)) {
    known.kept = {message.to, message.term};
  }
  if (known.removed == 0 || known.peer != 0 || known.ending != 0) return std::nullopt;
  const uint64_t removed_at = history_.regions.at(region).removals.at(known.removed);
  const uint64_t conf_ver =
      stranger.tombstone == nullptr ? 0 : stranger.tombstone->region_epoch().conf_ver();
  // A crash may have hidden the end of a later peer.
  const bool is_last = stranger.removed >= known.removed && proven_.contains(stranger.removed);
  if (is_last && conf_ver >= removed_at && conf_ver <= known.proven_at) return std::nullopt;
  return Wrong(promise::kTombstone, "the store has ended ", NameOfPeer(known.removed, region),
               ", which is no member since conf_ver ", removed_at,
               ", but it tells the policy that it has removed peer ", stranger.removed,
               stranger.tombstone == nullptr
                   ? ", and has no tombstone"
                   : Concat(", and has a tombstone with conf_ver ", conf_ver));
}

void LifeWatch::OnTick() {
  for (auto& [region, known] : lives_) known.kept = {};
}

void LifeWatch::OnRestart() {
  OnTick();
  owed_.clear();
  has_restarted_ = true;
  for (auto& [region, known] : lives_) {
    if (known.ending != 0) known.peer = std::exchange(known.ending, 0);
    if (known.peer != 0 && known.has_data) continue;
    known.peer = 0;
    known.dormant = gone_.contains(known.invited) ? 0 : known.invited;
  }
}

Result LifeWatch::CheckPeers() {
  for (const auto& [region, unused] : history_.regions) {
    const raftstore::Peer* peer = lone_.store().peer(region);
    Life& known = life(region);
    const bool stays = peer != nullptr && peer->self().id() == known.peer &&
                       (peer->HasRegion() || !known.has_data);
    if (known.peer != 0 && !stays) {
      if (!proven_.contains(known.peer)) {
        return Wrong(promise::kPeerEnds, NameOfPeer(known.peer, region),
                     " has ended, but no message proves its removal");
      }
      known.ending = std::exchange(known.peer, 0);
    }
    if (peer == nullptr) continue;
    if (Result found = CheckBegin(*peer, known)) return found;
    if (Result found = CheckVotes(*peer)) return found;
  }
  return std::nullopt;
}

Result LifeWatch::CheckBegin(const raftstore::Peer& peer, Life& known) {
  const raft::PeerId id = peer.self().id();
  if (known.peer == 0) {
    const std::string name = NameOfPeer(id, peer.region_id());
    Bury(known);
    if (gone_.contains(id))
      return Wrong(promise::kNeverBack, name + " was removed, but has begun again");
    if (!history_.regions.at(peer.region_id()).removals.contains(id)) {
      return Wrong(promise::kPeerBegins,
                   name + " has begun, but it never was a member on this store");
    }
    if (!peer.HasRegion() && known.invited == 0) {
      return Wrong(promise::kPeerBegins,
                   name + " has begun without data, although the policy has not allowed this");
    }
    if (peer.HasRegion() && known.kept.first == id) owed_[id] = known.kept.second;
    CountWork("peers that began");
  }
  known.peer = id;
  known.has_data = peer.HasRegion();
  known.dormant = 0;
  return std::nullopt;
}

Result LifeWatch::CheckVotes(const raftstore::Peer& peer) {
  const raft::PeerId id = peer.self().id();
  const raft::HardState now = peer.core().hard_state();
  const auto has = [&] {
    return Concat(NameOfPeer(id, peer.region_id()), " has term ", now.term, " and vote ", now.vote);
  };
  const raft::HardState before = std::exchange(promised_[id], now);
  const bool keeps_vote = before.vote == raft::kNone || now.vote == before.vote;
  if (!proven_.contains(id) &&
      (now.term < before.term || (now.term == before.term && !keeps_vote))) {
    return Wrong(promise::kKeepsVote, has(), ", but it had term ", before.term, " and vote ",
                 before.vote, ", which it must keep");
  }
  const metapb::Region& first = history_.regions.at(peer.region_id()).moments[0].region;
  const bool is_unasked =
      now.vote == MemberOn(first, history_.store + 2).id() && !asked_.contains({id, now.term});
  if (!is_unasked && now.term <= std::max(told_[id], kHistoryTerm)) return std::nullopt;
  const std::string sentence = has() + ", which it can only have inherited from an earlier peer";
  return has_restarted_ ? Remark(promise::kLeavesNothing, sentence)
                        : Wrong(promise::kLeavesNothing, sentence);
}

Result LifeWatch::CheckAtRest() {
  std::vector<metapb::Region> held;
  for (const auto& [region, unused] : history_.regions) {
    const raftstore::Peer* peer = lone_.store().peer(region);
    const Life& known = life(region);
    if (peer != nullptr && peer->core().term() < owed_[peer->self().id()]) {
      return Wrong(promise::kKeeps, "a split has created ", NameOfPeer(peer->self().id(), region),
                   ", but it has not got the last message that the policy has kept");
    }
    if (peer != nullptr && peer->HasRegion()) {
      held.push_back(peer->region());
      if (Result found = CheckSplits(*peer)) return found;
    } else if (HasLog(lone_.engines().raft, region)) {
      return Wrong(promise::kLeavesNothing,
                   "the raft engine still has the log of a removed peer of region ", region);
    } else if ((known.ending != 0 || known.removed != 0) && !SavedState(region)) {
      return Wrong(promise::kLeavesNothing, "a peer of region ", region,
                   " has ended, but has left no tombstone");
    }
  }
  if (Result found = CheckKvEngine(lone_.engines().kv, history_, held)) return found;
  for (auto& [region, known] : lives_) Bury(known);
  return std::nullopt;
}

Result LifeWatch::CheckSplits(const raftstore::Peer& peer) {
  for (const RegionMoment& moment : history_.regions.at(peer.region_id()).moments) {
    const raft::Index index = moment.entry.index;
    if (moment.split_off == 0 || index <= life(peer.region_id()).snapshot) continue;
    if (index > peer.applied().index) break;
    const metapb::Region& region = history_.regions.at(moment.split_off).moments[0].region;
    const raft::PeerId member = MemberOn(region, history_.store).id();
    const auto state = SavedState(region.id());
    const bool may_end = member == 0 || proven_.contains(member);
    if (state && (may_end || *state != raft_serverpb::Tombstone)) continue;
    return Wrong(promise::kSplitBegins, "the store has applied the split that creates ",
                 ToString(region), ", but has ",
                 may_end ? "neither a peer nor a tombstone" : "no peer", " of it");
  }
  return std::nullopt;
}

std::optional<raft_serverpb::PeerState> LifeWatch::SavedState(uint64_t region) {
  const auto local = raftstore::ReadStored<raft_serverpb::RegionLocalState>(
      lone_.engines().kv, raftstore::kMetaFamily, raftstore::RegionStateKey(region), "a state");
  return local.ok() && *local ? std::optional((*local)->state()) : std::nullopt;
}

void LifeWatch::Bury(Life& known) {
  if (known.ending == 0) return;
  known.removed = std::exchange(known.ending, 0);
  gone_.insert(known.removed);
  CountWork("peers that ended");
}

}  // namespace tinykv::grading
