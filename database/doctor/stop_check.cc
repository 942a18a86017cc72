// One rule decides whether servers can stop: each of their Raft groups must keep a connected
// majority of up-to-date replicas, none of which is less fit than a server that stops. In doubt, a
// stopping server counts as fit, and a remaining one as unfit.
#include <algorithm>
#include <map>

#include "absl/strings/str_join.h"
#include "clients/ctl/cluster_view.h"
#include "common/base/address.h"
#include "common/base/status.h"
#include "database/doctor/judgement.h"
#include "stage2-raftkv/raftstore/region.h"

namespace tinykv::ctl {
namespace {

using control::ServerId;
using control::State;
using Leaving = std::map<ServerId, State>;  // with the state that the others must match

// Waiting is cheap, and an outage is not. So a shorter wait than for a finding is a reason.
constexpr uint64_t kDoubtfulWaitMillis = 2000;

const ClusterStatus& GroupsOf(const Evidence& evidence, ServerId server) {
  return server.is_scheduler ? evidence.members : evidence.cluster;
}

// Returns the best state that a server may have as a follower. From kStopping on, it is of no use.
State FitnessOf(const Evidence& evidence, ServerId server) {
  const auto health = evidence.health.find(server);
  if (health == evidence.health.end()) {
    // It may work beyond a partition, unless the scheduler misses it, too.
    const auto& problems = evidence.registrar.problems();
    const State state = control::Diagnosis({}, {problems.begin(), problems.end()}).StateOf(server);
    return state >= State::kStopped ? state : State::kServing;
  }
  State state = State::kServing;
  for (const control::Symptom& one : control::SymptomsOf(health->second)) {
    if (one.cause == control::Cause::kHungDisk) return State::kStopped;
    // Such a symptom concerns only the regions that it shares with the other server.
    if (one.other.id == 0) state = std::max(state, control::RuleOf(one.cause).state);
  }
  // A stalled server may still store the entries of another leader.
  const auto is_followed = [&](const RegionLeader& led) {
    return led.store_id != 0 && led.store_id != server.id &&
           raftstore::FindPeerOnStore(led.region, server.id) != nullptr;
  };
  const bool follows = std::ranges::any_of(GroupsOf(evidence, server).regions, is_followed);
  return state == State::kStalled && !follows ? State::kStopped : state;
}

// Returns why a region cannot rely on its peer on `server` in place of one in the state `needed`.
std::string WhyUnreliable(const Evidence& evidence, ServerId server, const RegionLeader& region,
                          State needed, const Leaving& leaving) {
  // If a link fails in both directions, it explains what the server lacks from the other end.
  const auto is_cut_from = [&](StoreId id) {
    return control::FindBrokenLink(evidence.health, server, {server.is_scheduler, id}) != nullptr &&
           control::FindBrokenLink(evidence.health, {server.is_scheduler, id}, server) != nullptr;
  };
  if (const auto found = evidence.health.find(server); found != evidence.health.end()) {
    carepb::Health health = found->second;
    health.clear_waits();
    for (const carepb::Wait& wait : found->second.waits()) {
      if (!is_cut_from(wait.leader())) *health.add_waits() = wait;
    }
    if (control::StateOf(health) > needed) return control::WorstSymptomOf(health).text;
    for (const carepb::Wait& wait : health.waits()) {
      // The leader counts on this replica only when it has advanced, whatever it waits for.
      const bool is_queued = wait.others_advance() && wait.region() != region.region_id;
      const bool is_doubtful = wait.waited_ms() >= kDoubtfulWaitMillis && !is_queued;
      const bool is_matched = wait.leader() == 0 && needed == State::kStalled;
      if (!is_matched && (is_doubtful || control::StandsStill(wait))) return "lags behind";
    }
    // A handover ends a stall, but not its cause, such as a link that only a leader would use.
    const auto is_innocent = [&](const auto& one) {
      const auto known = evidence.health.find(one.first);
      return one.second == State::kServing && known != evidence.health.end() &&
             !known->second.was_stalled();
    };
    if (health.was_stalled() && std::ranges::none_of(found->second.waits(), control::StandsStill) &&
        std::ranges::all_of(leaving, is_innocent))
      return "was stalled a moment ago";
  }
  const auto& all = GroupsOf(evidence, server).stores;
  const auto store = std::ranges::find(all, server.id, &StoreCondition::store_id);
  if (store == all.end() || !store->error.ok()) return "does not answer";
  const kvrpcpb::PeerStatus* peer = FindWorkingPeer(*store, region.region_id);
  if (peer == nullptr) return "has no working copy";
  const bool gets_new_leader =
      leaving.contains({server.is_scheduler, region.store_id}) && is_cut_from(region.store_id);
  if (region.store_id == 0 || (peer->leader_store_id() != region.store_id && !gets_new_leader))
    return "hears no leader";
  const auto leader = std::ranges::find(all, region.store_id, &StoreCondition::store_id);
  const auto* leading = FindWorkingPeer(*leader, region.region_id);
  const bool needs_snapshot = leading != nullptr && peer->last_index() + 1 < leading->first_index();
  const auto lag_max = server.is_scheduler && !gets_new_leader ? kMemberLagMax : kMissingEntriesMax;
  return needs_snapshot || LagOf(region, *peer) > lag_max ? "lags behind" : "";
}

// Returns why a group would be worse off without the leaving servers, or "".
std::string WhyWorse(const Evidence& evidence, const RegionLeader& region, bool is_scheduler,
                     const Leaving& leaving) {
  std::vector<ServerId> all;
  State needed = State::kStalled;
  for (const metapb::Peer& peer : region.region.peers()) {
    if (peer.is_learner()) continue;
    const auto leaves = leaving.find(all.emplace_back(ServerId{is_scheduler, peer.store_id()}));
    if (leaves != leaving.end()) needed = std::min(needed, leaves->second);
  }
  std::vector<ServerId> left = all;
  const auto voters = static_cast<int>(all.size());
  const auto stopped = std::erase_if(left, [&](ServerId one) { return leaving.contains(one); });
  if (stopped == 0) return "";
  if (2 * stopped >= all.size())
    return Concat(stopped, " of ", Counted(voters, "voter"), " would stop");
  std::set<std::string> troubles;
  std::erase_if(left, [&](ServerId server) {
    const std::string why = WhyUnreliable(evidence, server, region, needed, leaving);
    if (!why.empty()) troubles.insert(Concat(server.Name(), " ", why));
    return !why.empty();
  });
  // One of the remaining servers must reach enough others to lead.
  for (const ServerId leader : left) {
    const auto is_connected = [&](ServerId other) {
      const bool is_cut = control::FindBrokenLink(evidence.health, leader, other) != nullptr;
      if (is_cut) troubles.insert(Concat(leader.Name(), " cannot reach ", other.Name()));
      return !is_cut && control::FindBrokenLink(evidence.health, other, leader) == nullptr;
    };
    if (2 * std::ranges::count_if(left, is_connected) <= voters) continue;
    const bool ends_writes = needed < State::kFailing && HaveSpace(evidence, all, voters) &&
                             !HaveSpace(evidence, left, voters);
    return ends_writes ? "the others have too little disk space" : "";
  }
  return absl::StrJoin(troubles, "; ");
}

std::vector<std::string> ReasonsOfGroups(const Evidence& evidence, const Leaving& leaving) {
  std::vector<std::string> reasons;
  // Stores come first in the map, and members of the scheduler last.
  for (const bool is_scheduler :
       std::set{leaving.begin()->first.is_scheduler, leaving.rbegin()->first.is_scheduler}) {
    const ClusterStatus& groups = GroupsOf(evidence, {is_scheduler});
    std::map<std::string, std::vector<uint64_t>> by_reason;
    for (const RegionLeader& region : groups.regions)
      by_reason[WhyWorse(evidence, region, is_scheduler, leaving)].push_back(region.region_id);
    by_reason.erase("");
    for (const auto& [why, ids] : by_reason) {
      const std::string more = ids.size() == 1 ? "" : Concat(" and ", ids.size() - 1, " more");
      const std::string who = is_scheduler ? "the scheduler" : Concat("region ", ids.front(), more);
      reasons.push_back(Concat(who, " would lack a majority: ", why));
    }
    const char* what = is_scheduler ? "members of the scheduler" : "regions of some keys";
    const char* why = is_scheduler ? "" : ", because no store that answers has them";
    if (!MissingKeys(groups).empty()) reasons.push_back(Concat("the ", what, " are unknown", why));
  }
  return reasons;
}

}  // namespace

absl::StatusOr<std::set<ServerId>> FindServers(const Evidence& evidence, const std::string& name) {
  std::set<ServerId> found;
  std::set<ServerId> on_host;
  const auto consider = [&](ServerId server, const std::string& address) {
    if (server.id == 0 || name.empty()) return;
    if (name == Concat(server.id) || name == address) found.insert(server);
    const absl::StatusOr<Address> parsed = ParseAddress(address);
    if (parsed.ok() && parsed->host == name) on_host.insert(server);
  };
  for (const auto& one : evidence.cluster.stores) consider({false, one.store_id}, one.address);
  for (const auto& one : evidence.members.stores) consider({true, one.store_id}, one.address);
  for (const auto& [server, health] : evidence.health) consider(server, health.server().address());
  for (const metapb::Store& store : evidence.stores) {
    if (found.empty() && on_host.empty()) consider({false, store.id()}, store.address());
  }
  if (found.size() == 1) return found;
  if (found.empty() && !on_host.empty()) return on_host;
  if (found.empty()) {
    return NotFound("no server with the number, address or host ", Quote(name),
                    " was found; the commands cluster and scheduler members show all");
  }
  return InvalidArgument(Quote(name), " may be ", found.begin()->Name(), " or ",
                         found.rbegin()->Name(), "; give the address");
}

std::vector<std::string> ReasonsNotToStop(const Evidence& evidence,
                                          const std::set<ServerId>& stopping) {
  Leaving leaving;
  for (const ServerId server : stopping) {
    if (const State state = FitnessOf(evidence, server); state < State::kStopping)
      leaving[server] = state;
  }
  if (leaving.empty()) return {};
  std::vector<std::string> reasons = ReasonsOfGroups(evidence, leaving);
  // New leaders of regions cannot serve without the scheduler.
  absl::Status error = evidence.scheduler_error;
  error.Update(evidence.later_error);
  if (!error.ok())
    reasons.push_back(Concat("a part of the cluster's state is unknown: ", MessageOf(error)));
  return reasons;
}

bool IsReplaceable(const Evidence& evidence, ServerId server) {
  return ReasonsOfGroups(evidence, {{server, State::kFailing}}).empty();
}

bool HaveSpace(const Evidence& evidence, const std::vector<ServerId>& servers, int voters) {
  bool has_leader = false;
  int followers = 0;
  for (const ServerId server : servers) {
    const auto found = evidence.health.find(server);
    const bool is_full = found != evidence.health.end() && !found->second.refuses_writes().empty();
    has_leader = has_leader || !is_full;
    followers += !is_full || found->second.disk().free() >= found->second.reserve_bytes() / 2;
  }
  return has_leader && 2 * followers > voters;
}

}  // namespace tinykv::ctl
