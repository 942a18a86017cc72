#include "stage3-multiraft/scheduler/next_step.h"

namespace tinykv::scheduler {

Step NextStep(const Operator& plan, const RegionReport& region) {
  const bool adds = plan.add.store_id() != 0;
  const bool removes = plan.remove.store_id() != 0;
  const bool has_added = adds && FindPeer(region, plan.add.id()) != nullptr;
  const bool has_removed = removes && FindPeer(region, plan.remove.id()) == nullptr;
  const uint64_t expected = plan.conf_ver + (has_added ? 1 : 0) + (has_removed ? 1 : 0);
  if (region.region().region_epoch().conf_ver() != expected) return {Step::Kind::kObsolete};
  if (adds && !has_added) {
    if (has_removed) return {Step::Kind::kObsolete};
    return {Step::Kind::kOrder, AddPeer(region, plan.add)};
  }
  if (adds && IsPending(region, plan.add.id())) return {Step::Kind::kWait};
  if (plan.leader != 0 && plan.leader != region.leader().store_id()) {
    const metapb::Peer* next = FindPeerOn(region, plan.leader);
    if (next == nullptr) return {Step::Kind::kObsolete};
    return {Step::Kind::kOrder, TransferLeader(region, *next)};
  }
  if (!removes || has_removed) return {Step::Kind::kDone};
  if (region.leader().id() == plan.remove.id()) return {Step::Kind::kObsolete};
  return {Step::Kind::kOrder, RemovePeer(region, plan.remove)};
}

}  // namespace tinykv::scheduler
