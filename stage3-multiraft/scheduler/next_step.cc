#include "stage3-multiraft/scheduler/next_step.h"

#include "common/base/your_code_here.h"

namespace tinykv::scheduler {

Step NextStep(const Operator& plan, const RegionReport& region) {
  // >>> SOLUTION 3C-next-step: the report alone says how far the plan is
  using Kind = Step::Kind;
  const bool adds = plan.add.store_id() != 0;
  const bool removes = plan.remove.store_id() != 0;
  const bool has_added = adds && FindPeer(region, plan.add.id()) != nullptr;
  const bool has_removed = removes && FindPeer(region, plan.remove.id()) == nullptr;
  const uint64_t changes = (has_added ? 1 : 0) + (has_removed ? 1 : 0);
  if (region.region().region_epoch().conf_ver() != plan.conf_ver + changes) {
    return {.kind = Kind::kObsolete};
  }
  if (adds && !has_added) return {.kind = Kind::kOrder, .order = AddPeer(region, plan.add)};
  if (adds && IsPending(region, plan.add.id())) return {.kind = Kind::kWait};
  if (plan.leader != 0 && region.leader().store_id() != plan.leader) {
    const metapb::Peer* next = FindPeerOn(region, plan.leader);
    if (next == nullptr) return {.kind = Kind::kObsolete};
    return {.kind = Kind::kOrder, .order = TransferLeader(region, *next)};
  }
  if (!removes || has_removed) return {.kind = Kind::kDone};
  if (region.leader().id() == plan.remove.id()) return {.kind = Kind::kObsolete};
  return {.kind = Kind::kOrder, .order = RemovePeer(region, plan.remove)};
  // <<< SOLUTION
}

}  // namespace tinykv::scheduler
