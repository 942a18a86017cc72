#include "graders/cluster/store_watch.h"

#include "common/base/proto_text.h"
#include "common/base/strings.h"
#include "stage2-raftkv/raft/wire.h"
#include "stage2-raftkv/raftstore/stored_message.h"

namespace tinykv::grading {
namespace store_watch {

// Reading the engines is slow, so it follows only one in this many changes of a peer.
constexpr uint64_t kChangesPerRead = 16;

std::optional<raft_serverpb::RaftLocalState> RaftStateOf(lsm::DB& raft, uint64_t region) {
  const auto state = raftstore::ReadStored<raft_serverpb::RaftLocalState>(
      raft, raftstore::kLogFamily, raftstore::RaftStateKey(region), "the raft state");
  return state.ok() ? std::optional(state->value_or(raft_serverpb::RaftLocalState()))
                    : std::nullopt;
}

// Returns whether messages of this type must wait for the disk, and have the sender's term.
bool MakesPromises(eraftpb::MessageType type) {
  return type == eraftpb::MsgRequestVote || type == eraftpb::MsgRequestVoteResponse ||
         type == eraftpb::MsgAppendResponse || type == eraftpb::MsgHeartbeatResponse;
}

// Returns the candidate that gets the sender's vote by this message, or kNone.
raft::PeerId VoteIn(const raft::Message& message) {
  if (raft::Is<raft::RequestVote>(message)) return message.from;
  const auto* vote = std::get_if<raft::Vote>(&message.body);
  return vote != nullptr && vote->is_granted ? message.to : raft::kNone;
}

std::string CheckStored(const raft::Message& message, const raft_serverpb::RaftLocalState& state) {
  const eraftpb::HardState& hard = state.hard_state();
  // A Ready may acknowledge entries in an older term, and replace them in a newer one. That is
  // safe, because the newer leader has all entries that these acknowledgements can commit.
  if (hard.term() > message.term) return "";
  const raft::PeerId vote = VoteIn(message);
  const auto* ack = std::get_if<raft::AppendAck>(&message.body);
  if (hard.term() == message.term && (vote == raft::kNone || vote == hard.vote()) &&
      (ack == nullptr || ack->match <= state.last_index())) {
    return "";
  }
  return Concat("sends \"", raft::ToString(message), "\" to peer ", message.to,
                ", but its disk has term ", hard.term(), ", vote ", hard.vote(),
                " and a log up to entry ", state.last_index(),
                ": store a promise before others hear of it");
}

std::string CheckKvEngine(const raftstore::Peer& peer, lsm::DB& kv) {
  const auto read_state = [&] {
    return raftstore::ReadStored<raft_serverpb::RaftApplyState>(
        kv, raftstore::kMetaFamily, raftstore::ApplyStateKey(peer.region_id()), "the apply state");
  };
  const auto state = read_state();
  // A merge deletes the states before it stops the peer.
  if (!state.ok() || !state->has_value()) return "";
  const raft::Index applied = (*state)->applied_index();
  const raft::EntryId begin{.index = (*state)->truncated_state().index(),
                            .term = (*state)->truncated_state().term()};
  const raft::RaftLog& log = peer.core().log();
  const bool is_installing = peer.applied().index < log.last_included().index;
  const bool fits_log = begin.index >= log.last_included().index &&
                        log.TermAt(begin.index).value_or(begin.term) == begin.term;
  if (applied < peer.applied().index || applied < begin.index || (!is_installing && !fits_log)) {
    return Concat("has applied entry ", peer.applied().index, ", and its log begins after ",
                  raft::ToString(log.last_included()), "; but its apply state says ", applied,
                  " and ", raft::ToString(begin));
  }
  if (applied > peer.applied().index) return "";
  const auto local = raftstore::ReadStored<raft_serverpb::RegionLocalState>(
      kv, raftstore::kMetaFamily, raftstore::RegionStateKey(peer.region_id()), "the region state");
  if (!local.ok() || !local->has_value()) return "";
  const metapb::Region& stored = (*local)->region();
  if (stored.SerializeAsString() == peer.region().SerializeAsString()) return "";
  // An applier with a thread of its own may have written between the two reads.
  const auto again = read_state();
  if (!again.ok() || !again->has_value() || (*again)->applied_index() != applied) return "";
  return Concat("has the region ", Quote(ProtoText(peer.region()), 300), " after entry ", applied,
                ", but has stored ", Quote(ProtoText(stored), 300));
}

std::string CheckRaftEngine(const raftstore::Peer& peer, lsm::DB& raft) {
  const auto state = RaftStateOf(raft, peer.region_id());
  if (!state) return "";
  const raft::RaftCore& core = peer.core();
  const eraftpb::HardState& hard = state->hard_state();
  const raft::EntryId last{.index = state->last_index(), .term = state->last_term()};
  if (hard.term() == core.term() && hard.vote() == core.vote() && last == core.log().last()) {
    return "";
  }
  return Concat("has nothing more to store in term ", core.term(), " with vote ", core.vote(),
                " and last entry ", raft::ToString(core.log().last()), ", but its disk has term ",
                hard.term(), ", vote ", hard.vote(), " and last entry ", raft::ToString(last));
}

}  // namespace store_watch

std::optional<StoreWatch::Promise> StoreWatch::OnSend(const raft_serverpb::RaftMessage& sent,
                                                      raftstore::Engines engines) {
  if (!store_watch::MakesPromises(sent.message().msg_type())) return std::nullopt;
  const raft::Message message = raft::FromWire(sent.message());
  Watched& watched = Find(sent.region_id(), message.from);
  if (message.term < watched.term) return std::nullopt;
  std::optional<Promise> promise;
  if (message.term > watched.term) {
    watched.term = message.term;
    watched.vote = raft::kNone;
    watched.match = 0;
    promise = Promise::kTerm;
  }
  const raft::PeerId vote = store_watch::VoteIn(message);
  if (vote != raft::kNone && vote != watched.vote) {
    if (watched.vote != raft::kNone) {
      Report(sent.from_peer(), sent.region_id(),
             Concat("votes for peers ", watched.vote, " and ", vote, " in term ", message.term));
    }
    watched.vote = vote;
    promise = Promise::kVote;
  }
  const auto* ack = std::get_if<raft::AppendAck>(&message.body);
  if (ack != nullptr && ack->match > watched.match) {
    watched.match = ack->match;
    promise = Promise::kAck;
  }
  if (!promise) return std::nullopt;
  if (const auto state = store_watch::RaftStateOf(engines.raft, sent.region_id())) {
    Report(sent.from_peer(), sent.region_id(), store_watch::CheckStored(message, *state));
  }
  return promise;
}

void StoreWatch::Check(const raftstore::Store& store, raftstore::Engines engines) {
  // A removed peer has no more duties. But one that has not been seen since the restart may be
  // waiting for a message that creates it again.
  std::erase_if(peers_, [&](const auto& entry) {
    return entry.second.numbers && store.peer(entry.first) == nullptr;
  });
  for (const auto& [region, peer] : store.peers()) {
    Watched& watched = Find(region, peer->self().id());
    Report(peer->self(), region, CheckPromises(*peer, watched));
    if (!peer->HasRegion()) continue;
    Report(peer->self(), region, CheckGrowth(*peer, watched));
    if (!watched.is_read_due || !store.status().ok()) continue;
    watched.is_read_due = false;
    Report(peer->self(), region, store_watch::CheckKvEngine(*peer, engines.kv));
    // The first Ready may also store what PeerStorage::Load() has repaired.
    if (peer->core().log().last() != watched.first_last && !peer->HasWork() &&
        !peer->IsApplying()) {
      Report(peer->self(), region, store_watch::CheckRaftEngine(*peer, engines.raft));
    }
  }
}

void StoreWatch::OnRestart() {
  for (auto& [region, watched] : peers_) watched.numbers.reset();
}

StoreWatch::Watched& StoreWatch::Find(raftstore::RegionId region, raft::PeerId id) {
  Watched& watched = peers_[region];
  if (watched.id != id) watched = {.id = id};
  return watched;
}

std::string StoreWatch::CheckPromises(const raftstore::Peer& peer, const Watched& watched) {
  const raft::RaftCore& core = peer.core();
  // In a later term, the old vote does not matter, and the old entries may have been replaced.
  if (core.term() > watched.term) return "";
  constexpr char kAdvice[] = ": sync a promise before others hear of it";
  if (core.term() < watched.term) {
    return Concat("has told others of term ", watched.term, ", but is now in term ", core.term(),
                  kAdvice);
  }
  if (watched.vote != raft::kNone && core.vote() != watched.vote) {
    return Concat("has voted for peer ", watched.vote, " in term ", watched.term,
                  ", but has forgotten this vote", kAdvice);
  }
  if (core.log().last_index() >= watched.match) return "";
  return Concat("has acknowledged entry ", watched.match, " in term ", watched.term,
                ", but its log now ends with entry ", core.log().last_index(), kAdvice);
}

std::string StoreWatch::CheckGrowth(const raftstore::Peer& peer, Watched& watched) {
  constexpr const char* kNames[] = {"term", "commit index", "applied index", "version", "conf_ver"};
  const raft::RaftLog& log = peer.core().log();
  const raft::EntryId& applied = peer.applied();
  const metapb::RegionEpoch& epoch = peer.region().region_epoch();
  const Numbers numbers = {peer.core().term(), log.committed(), applied.index, epoch.version(),
                           epoch.conf_ver()};
  if (numbers == watched.numbers) return "";
  for (size_t i = 0; watched.numbers && i < numbers.size(); ++i) {
    if (numbers[i] >= (*watched.numbers)[i]) continue;
    return Concat("has lowered its ", kNames[i], " from ", (*watched.numbers)[i], " to ",
                  numbers[i]);
  }
  if (!watched.numbers) watched.first_last = log.last();
  const raft::Index begin = log.last_included().index;
  watched.is_read_due = !watched.numbers || begin != watched.log_begin ||
                        ++watched.changes % store_watch::kChangesPerRead == 0;
  watched.numbers = numbers;
  if (begin < watched.log_begin) {
    return Concat("had deleted its log up to entry ", watched.log_begin,
                  ", but now the log begins after entry ", begin,
                  ": make the apply state durable first");
  }
  if (applied.index < begin) return "";  // The applier is still installing a snapshot.
  watched.log_begin = begin;
  if (applied.index <= log.committed() && log.TermAt(applied.index) == applied.term) return "";
  return Concat("has applied entry ", raft::ToString(applied),
                ", which is not a committed entry of its log");
}

void StoreWatch::Report(const metapb::Peer& peer, raftstore::RegionId region,
                        const std::string& broken) {
  if (broken.empty() || finding_) return;
  finding_ = Wrong(Concat("peer ", peer.id(), " of region ", region, " on store ", peer.store_id(),
                          ' ', broken));
}

}  // namespace tinykv::grading
