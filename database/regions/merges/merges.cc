#include "database/regions/merges/merges.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "common/base/log.h"
#include "common/base/status.h"
#include "database/recovery/rebuild.h"
#include "database/regions/merges/merge_command.h"
#include "stage2-raftkv/raftstore/bootstrap.h"
#include "stage2-raftkv/raftstore/new_peers.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage2-raftkv/raftstore/stored_message.h"

namespace tinykv::control {
namespace {

using raft_cmdpb::MergeRequest;
using raft_serverpb::MergeNote;
using raft_serverpb::RegionLocalState;
using raftstore::Incoming;
using raftstore::Peer;
using raftstore::RegionId;

// A merge is aborted if a store is not ready after this many election timeouts.
constexpr uint64_t kReadyTimeouts = 2;

bool Leads(const Peer* peer) {
  return peer != nullptr && peer->core().role() == raft::Role::kLeader;
}

// Returns what any applied state of the left region proves. It may be a tombstone.
MergeNote::State DecisionIn(const metapb::Region& left, const metapb::Merge& plan) {
  if (left.merge().is_committed() && left.merge().merged().id() == plan.merged().id())
    return MergeNote::Committed;
  const metapb::RegionEpoch& before = plan.left().region_epoch();
  const bool has_gone_on = left.region_epoch().version() > before.version() + 1 ||
                           left.region_epoch().conf_ver() > before.conf_ver();
  return has_gone_on ? MergeNote::Aborted : MergeNote::Waiting;
}

RegionLocalState TombstoneOf(const metapb::Region& region, const metapb::Merge& plan) {
  RegionLocalState local;
  local.set_state(raft_serverpb::Tombstone);
  metapb::Region& last = *local.mutable_region();
  last = region;
  last.mutable_region_epoch()->set_conf_ver(kLastConfVersion);
  last.mutable_merge()->mutable_merged()->set_id(plan.merged().id());
  last.mutable_merge()->set_is_committed(true);
  return local;
}

class StoreMerger final : public raftstore::Merger {
 public:
  StoreMerger(raftstore::Store& store, const raftstore::StoreOptions& options,
              raftstore::RegionLife& life, raftstore::LifeServices services)
      : store_(store),
        life_(life),
        services_(std::move(services)),
        timeout_ticks_(kReadyTimeouts * options.raft.election_ticks) {
    for (const auto& [id, peer] : services_.peers) OnChange(*peer);
  }

  void OnChange(const Peer& peer) override {
    const metapb::Merge& plan = peer.region().merge();
    if (peer.region().has_merge()) merges_.try_emplace(plan.merged().id(), Running{.plan = plan});
    has_news_ = true;
  }

  bool Intercept(Incoming& incoming) override {
    if (incoming.merge != nullptr) {
      OnNote(*incoming.merge, incoming.from.store_id());
      return true;
    }
    if (!merges_.empty() && Withhold(incoming)) return true;
    return incoming.asking && store_.peer(incoming.region) == nullptr && AnswerStalePeer(incoming);
  }

  void Tick() override {
    for (auto& [id, merge] : merges_) {
      ++merge.ticks;
      merge.proposed.clear();
      if (merge.decision == MergeNote::Waiting) TellAll(merge);
    }
    has_news_ = true;
  }

  absl::Status EndTurn() override {
    if (!std::exchange(has_news_, false)) return absl::OkStatus();
    for (auto& [id, merge] : merges_) TKV_RETURN_IF_ERROR(Continue(merge));
    std::erase_if(merges_, [](const auto& entry) { return entry.second.stage == Stage::kOver; });
    return absl::OkStatus();
  }

 private:
  enum class Stage { kFreezing, kSyncing, kReady, kReplacing, kReplaced, kOver };

  // Running is a merge for which this store has a frozen peer.
  struct Running {
    metapb::Merge plan;
    Stage stage = Stage::kFreezing;
    MergeNote::State decision = MergeNote::Waiting;
    std::set<StoreId> ready = {};
    uint64_t ticks = 0;
    std::set<RegionId> proposed = {};  // the regions that got a command since the last tick
    bool campaigns = false;
    std::optional<Incoming> kept = {};  // the last message for the new region
  };

  // Returns a state without an id if this store has never had the region.
  absl::StatusOr<RegionLocalState> StateOf(RegionId region) const {
    TKV_ASSIGN_OR_RETURN(const auto state,
                         raftstore::ReadStored<RegionLocalState>(
                             services_.engines.kv, raftstore::kMetaFamily,
                             raftstore::RegionStateKey(region), "the state of a region"));
    return state.value_or(RegionLocalState());
  }

  // Returns null unless this store's peer of `region` is frozen for `plan`.
  const Peer* FrozenPeer(const metapb::Region& region, const metapb::Merge& plan) const {
    const Peer* peer = store_.peer(region.id());
    const bool is_frozen =
        peer != nullptr && peer->region().merge().merged().id() == plan.merged().id();
    return is_frozen ? peer : nullptr;
  }

  void Tell(StoreId store, const metapb::Merge& plan, MergeNote::State state) const {
    raft_serverpb::RaftMessage message;
    message.mutable_from_peer()->set_store_id(store_.id());
    message.mutable_to_peer()->set_store_id(store);
    *message.mutable_merge()->mutable_plan() = plan;
    message.mutable_merge()->set_state(state);
    services_.transport.Send(store, message.SerializeAsString()).IgnoreError();
  }

  void TellAll(const Running& merge) const {
    const bool is_ready = merge.decision == MergeNote::Waiting && merge.stage == Stage::kReady;
    for (const metapb::Peer& peer : merge.plan.merged().peers()) {
      if (peer.store_id() != store_.id())
        Tell(peer.store_id(), merge.plan, is_ready ? MergeNote::Ready : merge.decision);
    }
  }

  void OnNote(const MergeNote& note, StoreId sender) {
    const bool asks = note.state() == MergeNote::Waiting || note.state() == MergeNote::Ready;
    if (const auto left = StateOf(note.plan().left().id()); asks && left.ok()) {
      const MergeNote::State decision = DecisionIn(left->region(), note.plan());
      if (decision != MergeNote::Waiting) Tell(sender, note.plan(), decision);
    }
    const auto found = merges_.find(note.plan().merged().id());
    if (found == merges_.end()) return;
    Running& merge = found->second;
    if (raftstore::FindPeerOnStore(merge.plan.merged(), sender) == nullptr) return;
    if (note.state() == MergeNote::Ready) merge.ready.insert(sender);
    const bool decides = note.state() == MergeNote::Committed || note.state() == MergeNote::Aborted;
    if (decides && merge.decision == MergeNote::Waiting) merge.decision = note.state();
    has_news_ = true;
  }

  // Returns true if the message is for a peer that a merge is creating or removing.
  bool Withhold(Incoming& incoming) {
    for (auto& [id, merge] : merges_) {
      if (incoming.region == id && merge.stage != Stage::kFreezing) {
        // The new region exists. This proof works even if the other stores of the plan are lost.
        merge.decision = MergeNote::Committed;
        merge.kept = std::move(incoming);
        has_news_ = true;
        return true;
      }
      const bool is_for_old =
          incoming.region == merge.plan.left().id() || incoming.region == merge.plan.right().id();
      if (is_for_old && merge.stage >= Stage::kReplacing) return true;
    }
    return false;
  }

  // Answers the question whether a peer was removed. Returns false unless its region was merged.
  bool AnswerStalePeer(const Incoming& question) const {
    const auto state = StateOf(question.region);
    if (!state.ok() || !state->region().merge().is_committed()) return false;
    const StoreId asking = question.asking->store_id();
    // The last members need their data for the new region.
    if (raftstore::FindPeerOnStore(state->region(), asking) != nullptr) return true;
    raft_serverpb::RaftMessage answer;
    answer.set_region_id(question.region);
    *answer.mutable_from_peer() = question.to;
    *answer.mutable_to_peer() = *question.asking;
    *answer.mutable_region_epoch() = state->region().region_epoch();
    answer.set_is_tombstone(true);
    services_.transport.Send(asking, answer.SerializeAsString()).IgnoreError();
    return true;
  }

  absl::Status Continue(Running& merge) {
    if (merge.stage == Stage::kReplaced) return StartMerged(merge);
    if (merge.stage == Stage::kReplacing) return absl::OkStatus();
    const metapb::Merge& plan = merge.plan;
    const Peer* left = FrozenPeer(plan.left(), plan);
    const Peer* right = FrozenPeer(plan.right(), plan);
    const bool has_both = left != nullptr && right != nullptr;
    if (merge.decision == MergeNote::Waiting) {
      TKV_ASSIGN_OR_RETURN(const RegionLocalState state, StateOf(plan.left().id()));
      merge.decision = DecisionIn(state.region(), plan);
    }
    if (left == nullptr && right == nullptr) {
      // The applier's answer must find the merge.
      if (merge.stage != Stage::kSyncing) merge.stage = Stage::kOver;
    } else if (merge.decision == MergeNote::Aborted) {
      Propose(merge, right, MergeRequest::Abort);
    } else if (has_both && merge.stage == Stage::kFreezing) {
      // A scheduler that was started from an old copy may use an id again.
      TKV_ASSIGN_OR_RETURN(const RegionLocalState former, StateOf(plan.merged().id()));
      if (!former.has_region()) Write(merge, {}, Stage::kSyncing);
    } else if (has_both && merge.stage == Stage::kReady && merge.decision == MergeNote::Committed) {
      merge.campaigns = Leads(left);
      has_news_ = true;
      // A peer that is applying may hold back a snapshot, which would overwrite the tombstone.
      if (!left->IsApplying() && !right->IsApplying()) Replace(merge);
    }
    if (merge.decision == MergeNote::Waiting && left != nullptr) WorkForDecision(merge, *left);
    return absl::OkStatus();
  }

  void WorkForDecision(Running& merge, const Peer& left) {
    const metapb::Merge& plan = merge.plan;
    const Peer* right = store_.peer(plan.right().id());
    bool is_hopeless = merge.ticks > timeout_ticks_;
    if (right != nullptr && right->HasRegion() && FrozenPeer(plan.right(), plan) == nullptr) {
      const metapb::RegionEpoch& epoch = right->region().region_epoch();
      is_hopeless = is_hopeless || epoch.version() > plan.right().region_epoch().version() ||
                    epoch.conf_ver() > plan.right().region_epoch().conf_ver();
      if (!is_hopeless) Propose(merge, right, MergeRequest::Freeze);
    }
    if (std::ssize(merge.ready) == plan.merged().peers_size()) {
      Propose(merge, &left, MergeRequest::Commit);
    } else if (is_hopeless) {
      Propose(merge, &left, MergeRequest::Abort);
    }
  }

  // Does nothing unless `peer` leads. After an error, the next tick tries again.
  void Propose(Running& merge, const Peer* peer, MergeRequest::Step step) {
    if (!Leads(peer) || !merge.proposed.insert(peer->region_id()).second) return;
    store_.Propose(MergeCommand(peer->region(), step, merge.plan),
                   [step, region = peer->region_id()](const absl::Status& status) {
                     if (status.ok() && step == MergeRequest::Abort)
                       log::Info("gave up a merge", {{"region", region}});
                   });
  }

  // Keeps the merge in `stage` until the applier has made the write durable.
  void Write(Running& merge, raftstore::DurableWrite write, Stage stage) {
    merge.stage = stage;
    write.done = [this, id = merge.plan.merged().id()] {
      store_.Inspect([this, id](const raftstore::Peers&) { OnDurable(merges_.at(id)); });
    };
    services_.applier.Apply(std::move(write));
  }

  void OnDurable(Running& merge) {
    has_news_ = true;
    merge.stage = merge.stage == Stage::kSyncing ? Stage::kReady : Stage::kReplaced;
    if (merge.stage == Stage::kReplaced) return;
    merge.ready.insert(store_.id());
    TellAll(merge);
  }

  // The old peers stay until the new one starts, because a recovery would take keys without a peer
  // for lost. They get no more messages, and the applier drops their entries.
  void Replace(Running& merge) {
    const metapb::Merge& plan = merge.plan;
    if (merge.campaigns) TellAll(merge);
    raftstore::DurableWrite write;
    for (const metapb::Region* old : {&plan.left(), &plan.right()}) {
      raftstore::PutRegionState(TombstoneOf(*old, plan).region(), raft_serverpb::Tombstone,
                                write.batch);
      write.batch.Delete(raftstore::kMetaFamily, raftstore::ApplyStateKey(old->id()));
      write.ended.push_back(old->id());
    }
    raftstore::PutRegionState(plan.merged(), raft_serverpb::Normal, write.batch);
    write.batch.Put(raftstore::kMetaFamily, raftstore::ApplyStateKey(plan.merged().id()),
                    raftstore::ApplyStateBehind(raft::kBootstrapEntry).SerializeAsString());
    Write(merge, std::move(write), Stage::kReplacing);
  }

  absl::Status StartMerged(Running& merge) {
    const metapb::Merge& plan = merge.plan;
    merge.stage = Stage::kOver;
    for (const metapb::Region* old : {&plan.left(), &plan.right()}) {
      services_.stop(old->id());
      services_.map.Remove(old->id());
      // This needs no sync: the region never gets data again, and a restart deletes its log.
      lsm::WriteBatch batch;
      raftstore::AddDeletionOfPeer(old->id(), batch);
      TKV_RETURN_IF_ERROR(services_.engines.raft.Write({.sync = false}, batch));
      TKV_RETURN_IF_ERROR(life_.Load(TombstoneOf(*old, plan)));
    }
    TKV_RETURN_IF_ERROR(services_.start(plan.merged(), merge.campaigns).status());
    if (merge.kept) services_.deliver(*std::move(merge.kept));
    log::Info(
        "merged two regions",
        {{"left", plan.left().id()}, {"right", plan.right().id()}, {"into", plan.merged().id()}});
    return absl::OkStatus();
  }

  raftstore::Store& store_;
  raftstore::RegionLife& life_;
  const raftstore::LifeServices services_;
  const uint64_t timeout_ticks_;
  std::map<RegionId, Running> merges_;  // by the id of the new region
  bool has_news_ = false;               // whether EndTurn() may have something to do
};

}  // namespace

void AddMerges(raftstore::Extensions& extensions) {
  extensions.handlers[raft_cmdpb::Merge] = MergeHandler();
  extensions.make_merger = [](raftstore::Store& store, const raftstore::StoreOptions& options,
                              raftstore::RegionLife& life, raftstore::LifeServices services) {
    return std::make_unique<StoreMerger>(store, options, life, std::move(services));
  };
}

}  // namespace tinykv::control
