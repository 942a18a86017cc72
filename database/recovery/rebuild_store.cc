#include <algorithm>

#include "common/base/status.h"
#include "database/recovery/rebuild.h"
#include "database/regions/ingestion/ingest.h"
#include "database/regions/merges/merge_command.h"
#include "stage2-raftkv/raftstore/bootstrap.h"
#include "stage2-raftkv/raftstore/new_peers.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage2-raftkv/raftstore/write_command.h"
#include "stage3-multiraft/raftstore/change_peer.h"
#include "stage3-multiraft/raftstore/split.h"

namespace tinykv::control {
namespace {

bool Ends(const carepb::RebuildRequest& order, const raft_serverpb::RegionLocalState& local) {
  return local.state() != raft_serverpb::Tombstone &&
         std::ranges::count(order.ended(), local.region().id()) > 0;
}

// Applies a command like the applier, but keeps the changes of the region in `region`.
absl::Status Replay(const raft_cmdpb::RaftCmdRequest& command, metapb::Region& region,
                    lsm::WriteBatch& batch) {
  TKV_RETURN_IF_ERROR(raftstore::CheckEpoch(command, region));
  const raft_cmdpb::AdminRequest& admin = command.admin_request();
  if (admin.cmd_type() == raft_cmdpb::ChangePeer)
    return raftstore::ApplyChange(admin.change_peer(), region);
  if (admin.cmd_type() == raft_cmdpb::Split) {
    TKV_RETURN_IF_ERROR(raftstore::CheckSplit(region, admin.split()));
    raftstore::ApplySplit(admin.split(), region);
  }
  if (admin.cmd_type() == raft_cmdpb::Ingest) return AddIngested(admin.ingest(), region, batch);
  if (admin.cmd_type() == raft_cmdpb::Merge) return ApplyMerge(admin.merge(), region);
  if (command.has_admin_request()) return absl::OkStatus();
  TKV_RETURN_IF_ERROR(raftstore::CheckKeys(command, region));
  return raftstore::AddWrites(command, batch);
}

}  // namespace

absl::Status AddUnapplied(raftstore::Engines engines, raftstore::RegionId region,
                          lsm::WriteBatch& batch) {
  TKV_ASSIGN_OR_RETURN(raftstore::LoadedPeer peer, raftstore::LoadPeer(engines, region));
  for (const raft::Entry& entry : peer.raft.entries) {
    if (entry.index <= peer.apply_state.applied_index()) continue;
    TKV_ASSIGN_OR_RETURN(const auto command,
                         raftstore::ParseCommand(entry.data.view(), entry.type));
    lsm::WriteBatch writes;
    if (Replay(command, peer.region, writes).ok()) batch.Append(writes);
  }
  return absl::OkStatus();
}

absl::Status CheckRebuild(lsm::DB& kv, const carepb::RebuildRequest& order) {
  TKV_ASSIGN_OR_RETURN(const auto states, raftstore::ReadRegionStates(kv));
  std::set<raftstore::RegionId> ids = {0, raftstore::kFirstRegion};
  std::vector<metapb::Region> staying;
  for (const auto& local : states) {
    ids.insert(local.region().id());
    if (local.state() != raft_serverpb::Tombstone && !Ends(order, local))
      staying.push_back(local.region());
  }
  for (const metapb::Region& region : order.begun()) {
    const bool is_own = region.peers_size() == 1 && region.peers(0).id() != 0 &&
                        region.peers(0).store_id() == order.store().store_id();
    const bool has_keys = region.end_key().empty() || region.start_key() < region.end_key();
    const auto overlaps = [&](const metapb::Region& other) {
      return raftstore::SharesKeys(region, other);
    };
    if (!is_own || !has_keys || !ids.insert(region.id()).second ||
        std::ranges::any_of(staying, overlaps)) {
      return FailedPrecondition("the new region ", region.id(),
                                " does not fit the regions of this store");
    }
    staying.push_back(region);
  }
  return absl::OkStatus();
}

absl::Status RebuildStore(raftstore::Engines engines, const carepb::RebuildRequest& order) {
  TKV_RETURN_IF_ERROR(CheckRebuild(engines.kv, order));
  TKV_ASSIGN_OR_RETURN(const auto states, raftstore::ReadRegionStates(engines.kv));
  const std::vector<metapb::Region> begun(order.begun().begin(), order.begun().end());
  lsm::WriteBatch batch;
  for (const auto& local : states) {
    if (!Ends(order, local)) continue;
    metapb::Region last = local.region();
    TKV_RETURN_IF_ERROR(AddUnapplied(engines, last.id(), batch));
    for (const metapb::Region& part : Without(last, begun)) {
      for (const auto& keys : raftstore::ReplacedKeys(part, part))
        batch.DeleteRange(keys.column_family, keys.begin, keys.end);
    }
    // The next start deletes the log of a tombstone.
    last.mutable_region_epoch()->set_conf_ver(kLastConfVersion);
    raftstore::PutRegionState(last, raft_serverpb::Tombstone, batch);
    batch.Delete(raftstore::kMetaFamily, raftstore::ApplyStateKey(last.id()));
  }
  for (const metapb::Region& region : begun) {
    raftstore::PutRegionState(region, raft_serverpb::Normal, batch);
    batch.Put(raftstore::kMetaFamily, raftstore::ApplyStateKey(region.id()),
              raftstore::ApplyStateBehind(raft::kBootstrapEntry).SerializeAsString());
  }
  return engines.kv.Write({.sync = true}, batch);
}

}  // namespace tinykv::control
