#include "database/regions/merges/merge_command.h"

#include <algorithm>

#include "common/base/status.h"
#include "stage2-raftkv/raftstore/engines.h"
#include "stage2-raftkv/raftstore/region.h"

namespace tinykv::control {
namespace {

using raft_cmdpb::MergeRequest;

// Each step raises the version of a region. The new region comes after the freeze and the commit.
constexpr uint64_t kVersionsOfMerge = 3;

bool IsSameState(const metapb::Region& a, const metapb::Region& b) {
  return a.start_key() == b.start_key() && a.end_key() == b.end_key() &&
         a.region_epoch().version() == b.region_epoch().version() &&
         a.region_epoch().conf_ver() == b.region_epoch().conf_ver() && HaveSameStores(a, b);
}

absl::Status CheckMergePlan(const metapb::Merge& plan) {
  const metapb::Region& left = plan.left();
  const metapb::Region& right = plan.right();
  const metapb::Region& merged = plan.merged();
  if (left.end_key().empty() || left.end_key() != right.start_key() || left.id() == right.id() ||
      !HaveSameStores(left, right)) {
    return InvalidArgument("regions ", left.id(), " and ", right.id(),
                           " are not neighbours on the same stores");
  }
  const raft::Membership members = raftstore::MembersOf(merged);
  const bool has_new_ids = merged.id() > raftstore::kFirstRegion && merged.id() != left.id() &&
                           merged.id() != right.id() && !members.contains(raft::kNone) &&
                           std::ssize(members) == merged.peers_size();
  if (!has_new_ids || plan.is_committed() || merged.has_merge() ||
      !IsSameState(merged, PlanMerge(left, right).merged())) {
    return InvalidArgument("region ", merged.id(), " cannot replace regions ", left.id(), " and ",
                           right.id());
  }
  return absl::OkStatus();
}

absl::Status Freeze(const metapb::Merge& plan, metapb::Region& region) {
  TKV_RETURN_IF_ERROR(CheckMergePlan(plan));
  const metapb::Region& planned = region.id() == plan.left().id() ? plan.left() : plan.right();
  if (region.has_merge() || region.id() != planned.id() || !IsSameState(region, planned))
    return raftstore::EpochNotMatch(region);
  *region.mutable_merge() = plan;
  return absl::OkStatus();
}

absl::Status Decide(const MergeRequest& request, metapb::Region& region) {
  const metapb::Merge& plan = region.merge();
  if (!region.has_merge() || plan.is_committed() ||
      plan.merged().id() != request.plan().merged().id())
    return FailedPrecondition("region ", region.id(), " does not wait for this merge");
  if (request.step() == MergeRequest::Abort) {
    region.clear_merge();
  } else if (request.step() == MergeRequest::Commit && region.id() == plan.left().id()) {
    region.mutable_merge()->set_is_committed(true);
  } else {
    return InvalidArgument("region ", region.id(), " cannot take this step of a merge");
  }
  return absl::OkStatus();
}

absl::Status CheckMergeStep(const raft::RaftCore& core, const metapb::Region& region,
                            const raft_cmdpb::AdminRequest& request) {
  metapb::Region next = region;
  TKV_RETURN_IF_ERROR(ApplyMerge(request.merge(), next));
  if (request.merge().step() != MergeRequest::Freeze) return absl::OkStatus();
  // The merge needs all peers. Without one, the region would stop serving in vain.
  for (const metapb::Peer& peer : region.peers()) {
    if (peer.id() != core.id() && !core.HearsFrom(peer.id()))
      return FailedPrecondition("peer ", peer.id(), " does not answer");
  }
  return absl::OkStatus();
}

}  // namespace

bool HaveSameStores(const metapb::Region& left, const metapb::Region& right) {
  return std::ranges::is_permutation(left.peers(), right.peers(), {}, &metapb::Peer::store_id,
                                     &metapb::Peer::store_id) &&
         std::ranges::none_of(left.peers(), &metapb::Peer::is_learner) &&
         std::ranges::none_of(right.peers(), &metapb::Peer::is_learner);
}

metapb::Merge PlanMerge(const metapb::Region& left, const metapb::Region& right) {
  metapb::Merge plan;
  *plan.mutable_left() = left;
  *plan.mutable_right() = right;
  metapb::Region& merged = *plan.mutable_merged();
  merged.set_start_key(left.start_key());
  merged.set_end_key(right.end_key());
  merged.mutable_region_epoch()->set_version(
      std::max(left.region_epoch().version(), right.region_epoch().version()) + kVersionsOfMerge);
  merged.mutable_region_epoch()->set_conf_ver(1);
  for (const metapb::Peer& peer : left.peers()) merged.add_peers()->set_store_id(peer.store_id());
  return plan;
}

raft_cmdpb::RaftCmdRequest MergeCommand(const metapb::Region& region, MergeRequest::Step step,
                                        const metapb::Merge& plan) {
  raft_cmdpb::RaftCmdRequest command;
  command.mutable_header()->set_region_id(region.id());
  *command.mutable_header()->mutable_region_epoch() = region.region_epoch();
  raft_cmdpb::AdminRequest& admin = *command.mutable_admin_request();
  admin.set_cmd_type(raft_cmdpb::Merge);
  admin.mutable_merge()->set_step(step);
  *admin.mutable_merge()->mutable_plan() = plan;
  return command;
}

absl::Status ApplyMerge(const MergeRequest& request, metapb::Region& region) {
  TKV_RETURN_IF_ERROR(request.step() == MergeRequest::Freeze ? Freeze(request.plan(), region)
                                                             : Decide(request, region));
  region.mutable_region_epoch()->set_version(region.region_epoch().version() + 1);
  return absl::OkStatus();
}

raftstore::AdminHandler MergeHandler() {
  return {.propose = CheckMergeStep,
          .apply = [](const raft::EntryId&, const raft_cmdpb::AdminRequest& request,
                      raftstore::AppliedRegion& applied,
                      raftstore::Effect&) { return ApplyMerge(request.merge(), applied.region); }};
}

}  // namespace tinykv::control
