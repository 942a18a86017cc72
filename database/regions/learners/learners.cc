#include "database/regions/learners/learners.h"

#include <algorithm>
#include <map>
#include <utility>

#include "common/base/log.h"
#include "common/base/status.h"
#include "common/storage/region_error.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage3-multiraft/raftstore/change_peer.h"
#include "stage3-multiraft/raftstore/region_commands.h"

namespace tinykv::control {
namespace {

constexpr Monitor::Job kPromotionJob = {.name = "promote",
                                        .trouble = "cannot let a new peer vote",
                                        .remedy = "start all stores of the region",
                                        .tolerance = std::chrono::seconds(30),
                                        .is_remote = true};

bool HasLearner(const metapb::Region& region, raft::PeerId id) {
  const metapb::Peer* peer = raftstore::FindPeer(region, id);
  return peer != nullptr && peer->is_learner();
}

bool IsPromotion(const raft_cmdpb::ChangePeerRequest& change, const metapb::Region& region) {
  return change.change_type() == eraftpb::AddNode && !change.peer().is_learner() &&
         HasLearner(region, change.peer().id());
}

absl::Status CheckPromotion(const raft::RaftCore& core) {
  const raft::Membership& voters = core.members();
  const auto answering = std::ranges::count_if(
      voters, [&](raft::PeerId id) { return id == core.id() || core.HearsFrom(id); });
  // The learner answers, too.
  if (2 * (answering + 1) > std::ssize(voters) + 1) return absl::OkStatus();
  return FailedPrecondition("too few voters answer");
}

absl::Status CheckWithLearners(const raft::RaftCore& core, const metapb::Region& region,
                               const raft_cmdpb::ChangePeerRequest& change) {
  if (IsPromotion(change, region)) return CheckPromotion(core);
  metapb::Region next = region;
  TKV_RETURN_IF_ERROR(raftstore::ApplyChange(change, next));
  if (raftstore::VotersIn(next) == raftstore::VotersIn(region)) return absl::OkStatus();
  metapb::Region voters = region;
  voters.clear_peers();
  for (const metapb::Peer& peer : region.peers()) {
    if (!peer.is_learner()) *voters.add_peers() = peer;
  }
  return raftstore::CheckChange(core, voters, change);
}

// LogToLearners sends data only in reply to a learner's message. So a silent learner costs nothing
// but heartbeats.
class LogToLearners final : public raftstore::LearnerReplication {
 public:
  explicit LogToLearners(raftstore::Peer& leader) : leader_(leader), core_(leader.core()) {}

  void Tick() override {
    ++tick_;
    std::erase_if(learners_,
                  [this](const auto& entry) { return !HasLearner(leader_.region(), entry.first); });
    for (const metapb::Peer& peer : leader_.region().peers()) {
      if (peer.is_learner()) Send(peer.id(), raft::Heartbeat{});
    }
  }

  void OnMessage(const raft::Message& message) override {
    if (message.term != core_.term() || !HasLearner(leader_.region(), message.from)) return;
    const raft::Index committed = core_.log().committed();
    const Learner first = {.progress = raft::Progress(committed + 1, core_.options().flow),
                           .goal = committed,
                           .goal_tick = tick_};
    Learner& learner = learners_.try_emplace(message.from, first).first->second;
    raft::Progress& progress = learner.progress;
    if (raft::Is<raft::HeartbeatResponse>(message)) {
      progress.Nudge();
      if (!progress.wants_snapshot() && !leader_.snapshot_sender().IsSending(message.from))
        progress.SnapshotFailed();
    } else if (const auto* ack = std::get_if<raft::AppendAck>(&message.body)) {
      progress.Acknowledge(std::min(ack->match, committed));
      if (HasCaughtUp(learner)) Promote(message.from);
      if (progress.next() > committed) return;
    } else if (const auto* refusal = std::get_if<raft::AppendRefusal>(&message.body)) {
      if (!progress.BackOff(refusal->rejected, refusal->hint.index)) return;
    } else {
      return;
    }
    Feed(message.from, progress);
  }

 private:
  // A round ends when the learner has the entry `goal`, which was the last one at `goal_tick`.
  struct Learner {
    raft::Progress progress;
    raft::Index goal = 0;
    uint64_t goal_tick = 0;
  };

  void Send(raft::PeerId to, raft::MessageBody body) {
    leader_.Send({.from = core_.id(), .to = to, .term = core_.term(), .body = std::move(body)});
  }

  void Feed(raft::PeerId to, raft::Progress& progress) {
    const raft::RaftLog& log = core_.log();
    const raft::Index previous = progress.next() - 1;
    if (progress.MaySend() && !log.TermAt(previous)) progress.NeedSnapshot();
    if (progress.wants_snapshot()) {
      const raft::Snapshot* snapshot = leader_.snapshot_sender().Get();
      if (snapshot == nullptr) return;
      progress.SnapshotSent(snapshot->last.index);
      Send(to, *snapshot);
    } else if (progress.MaySend()) {
      raft::Append append = {
          .previous = {.index = previous, .term = log.TermAt(previous).value_or(0)},
          .entries = log.EntriesFrom(previous + 1, core_.options().flow.message_bytes_max),
          .commit = log.committed()};
      std::erase_if(append.entries,
                    [&](const raft::Entry& entry) { return entry.index > log.committed(); });
      size_t bytes = 0;
      for (const raft::Entry& entry : append.entries) bytes += entry.data.size();
      progress.Sent(previous + append.entries.size(), bytes);
      Send(to, std::move(append));
    }
  }

  // Returns whether a round has ended within an election timeout. Begins the next round.
  bool HasCaughtUp(Learner& learner) {
    if (learner.progress.match() < learner.goal) return false;
    learner.goal = core_.log().committed();
    return tick_ - std::exchange(learner.goal_tick, tick_) <= core_.options().election_ticks;
  }

  // If the leader refuses the change, the next round asks again.
  void Promote(raft::PeerId id) {
    if (core_.HasChangeInProgress()) return;
    metapb::Peer voter = *raftstore::FindPeer(leader_.region(), id);
    voter.set_is_learner(false);
    raftstore::Command command;
    *command.request.mutable_header()->mutable_region_epoch() = leader_.region().region_epoch();
    *command.request.mutable_admin_request() =
        raftstore::ChangePeerCommand(eraftpb::AddNode, voter);
    command.data = command.request.SerializeAsString();
    command.done = [&monitor = leader_.monitor(), region = leader_.region_id(),
                    store = voter.store_id()](const auto& status) {
      monitor.Report(kPromotionJob, Annotate(status, raftstore::NameOf(region)), region);
      if (status.ok()) log::Info("a learner votes now", {{"region", region}, {"store", store}});
    };
    leader_.Accept(std::move(command));
  }

  raftstore::Peer& leader_;
  const raft::RaftCore& core_;
  uint64_t tick_ = 0;
  std::map<raft::PeerId, Learner> learners_;  // those that have answered
};

}  // namespace

void AddLearners(raftstore::Extensions& extensions, std::function<bool()> is_allowed) {
  using raft_cmdpb::AdminRequest;
  extensions.prepare = [is_allowed = std::move(is_allowed)](AdminRequest& request) {
    const bool adds = request.cmd_type() == raft_cmdpb::ChangePeer &&
                      request.change_peer().change_type() == eraftpb::AddNode;
    if (adds) request.mutable_change_peer()->mutable_peer()->set_is_learner(is_allowed());
  };
  extensions.make_learner_replication = [](raftstore::Peer& leader) {
    return std::make_unique<LogToLearners>(leader);
  };

  raftstore::AdminHandler& change = extensions.handlers.at(raft_cmdpb::ChangePeer);
  change.propose = [](const raft::RaftCore& core, const metapb::Region& region,
                      const AdminRequest& request) {
    return CheckWithLearners(core, region, request.change_peer());
  };
  change.apply = [apply = change.apply](const raft::EntryId& id, const AdminRequest& request,
                                        raftstore::AppliedRegion& applied,
                                        raftstore::Effect& effect) {
    if (!IsPromotion(request.change_peer(), applied.region))
      return apply(id, request, applied, effect);
    for (metapb::Peer& peer : *applied.region.mutable_peers()) {
      if (peer.id() == request.change_peer().peer().id()) peer.set_is_learner(false);
    }
    return absl::OkStatus();
  };

  raftstore::AdminHandler& transfer = extensions.handlers.at(raft_cmdpb::TransferLeader);
  transfer.propose = [propose = transfer.propose](const raft::RaftCore& core,
                                                  const metapb::Region& region,
                                                  const AdminRequest& request) {
    const raft::PeerId target = request.transfer_leader().peer().id();
    if (!HasLearner(region, target)) return propose(core, region, request);
    // Clients try again after this error, and a small region needs less than a second.
    return ServerIsBusy(Concat("peer ", target, " of ", raftstore::NameOf(region.id()),
                               " is new, and cannot lead before it has caught up"));
  };
}

}  // namespace tinykv::control
