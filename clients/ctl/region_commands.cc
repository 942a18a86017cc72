#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "clients/ctl/ask_scheduler.h"
#include "clients/ctl/cluster_view.h"
#include "clients/ctl/commands.h"
#include "clients/ctl/table.h"
#include "common/base/key_codec.h"
#include "common/base/status.h"
#include "common/client/cluster_status.h"
#include "common/client/region_change.h"
#include "common/client/region_routes.h"

namespace tinykv::ctl {
namespace {

using Json = nlohmann::ordered_json;

// This limits the width of a key in the table.
constexpr size_t kKeyColumnsMax = 20;

constexpr char kLegend[] = "L leads, o follows, ~ lags, x is missing, . is not a member\n";

// Member is the state of a region on one store.
struct Member {
  char mark = '.';   // kLegend explains it.
  uint64_t lag = 0;  // the number of committed entries that the peer has not applied
};

Member MemberOn(uint64_t id, const ClusterStatus& cluster, const RegionLeader& region) {
  Member member;
  if (PeerOnStore(region.region, id) == nullptr) return member;
  member.mark = 'x';
  for (const StoreCondition& store : cluster.stores) {
    if (store.store_id != id) continue;
    const kvrpcpb::PeerStatus* peer = FindWorkingPeer(store, region.region_id);
    if (peer == nullptr) continue;
    member.lag = LagOf(region, *peer);
    member.mark = member.lag > kMissingEntriesMax || MissesLeader(region, *peer) ? '~' : 'o';
    if (region.store_id == id) member.mark = 'L';
  }
  return member;
}

// Returns the ids of all stores. If a new store has the address of a lost one, the lost one does
// not appear in the state of the cluster, but regions may still have it as a member.
std::set<uint64_t> StoresOf(const ClusterStatus& cluster) {
  std::set<uint64_t> ids;
  for (const StoreCondition& store : cluster.stores) ids.insert(store.store_id);
  for (const RegionLeader& region : cluster.regions) {
    for (const metapb::Peer& peer : region.region.peers()) ids.insert(peer.store_id());
  }
  ids.erase(0);  // the stores whose id is unknown
  return ids;
}

std::string ShortRange(std::string_view start, std::string_view end) {
  return RangeText(start, end, kKeyColumnsMax);
}

// Returns the ranges of keys that are in none of the sorted `regions`.
std::vector<std::string> GapsIn(const std::vector<RegionLeader>& regions) {
  std::vector<std::string> gaps;
  std::string next;  // All keys before this one have a region.
  for (const RegionLeader& led : regions) {
    if (led.region.start_key() > next) gaps.push_back(ShortRange(next, led.region.start_key()));
    if (led.region.end_key().empty()) return gaps;
    next = std::max(next, led.region.end_key());
  }
  gaps.push_back(ShortRange(next, ""));
  return gaps;
}

std::string StoresText(const metapb::Region& region) {
  std::string text;
  for (const metapb::Peer& peer : region.peers()) {
    text += Concat(text.empty() ? "" : ", ", peer.store_id());
  }
  return text;
}

// Returns OK if `store` has a peer of the region. Errors: kInvalidArgument, naming the stores.
absl::Status CheckMember(const metapb::Region& region, uint64_t store) {
  if (PeerOnStore(region, store) != nullptr) return absl::OkStatus();
  return InvalidArgument("region ", region.id(), " has no peer on store ", store,
                         ", only on these: ", StoresText(region));
}

// Returns OK if the region can get a peer on `store`. Errors: kInvalidArgument.
absl::Status CheckNewMember(const ClusterStatus& cluster, const metapb::Region& region,
                            uint64_t store) {
  if (PeerOnStore(region, store) != nullptr) {
    return InvalidArgument("region ", region.id(), " already has a peer on store ", store);
  }
  if (std::ranges::contains(cluster.stores, store, &StoreCondition::store_id))
    return absl::OkStatus();
  return InvalidArgument("the cluster has no store ", store, "; the command cluster lists all");
}

// Returns OK if the region can be split at `key`. Errors: kInvalidArgument.
absl::Status CheckSplitKey(const metapb::Region& region, const std::string& key) {
  const bool is_inside =
      key > region.start_key() && (region.end_key().empty() || key < region.end_key());
  if (key.empty() || is_inside) return absl::OkStatus();
  return InvalidArgument("key ", Quote(key), " does not divide region ", region.id(),
                         ", which has the keys ", ShortRange(region.start_key(), region.end_key()));
}

absl::Status CheckChange(const ClusterStatus& cluster, const metapb::Region& region,
                         const kvrpcpb::ChangeRegionRequest& change) {
  switch (change.change_case()) {
    case kvrpcpb::ChangeRegionRequest::kTransferTo:
      return CheckMember(region, change.transfer_to());
    case kvrpcpb::ChangeRegionRequest::kAddPeerOn:
      return CheckNewMember(cluster, region, change.add_peer_on());
    case kvrpcpb::ChangeRegionRequest::kRemovePeerFrom:
      return CheckMember(region, change.remove_peer_from());
    default:
      return CheckSplitKey(region, change.split_at());
  }
}

// Returns whether region `id` is now as `change` would leave it.
bool IsDone(const Session& session, uint64_t id, const kvrpcpb::ChangeRegionRequest& change) {
  const auto cluster = ReadRegions(session);
  if (!cluster.ok()) return false;
  return std::ranges::any_of(cluster->regions, [&](const RegionLeader& led) {
    const metapb::Region& region = led.region;
    if (!change.split_at().empty()) return region.end_key() == change.split_at();
    if (led.region_id != id || led.store_id == 0) return false;
    if (change.has_add_peer_on()) return PeerOnStore(region, change.add_peer_on()) != nullptr;
    return change.has_remove_peer_from() &&
           PeerOnStore(region, change.remove_peer_from()) == nullptr;
  });
}

// Makes `change` in region `id`, after a check that finds most mistakes. A split key is as users
// know it.
absl::Status Change(const Session& session, uint64_t id, kvrpcpb::ChangeRegionRequest change) {
  TKV_ASSIGN_OR_RETURN(const ClusterStatus cluster, ReadRegions(session));
  if (change.has_split_at() &&
      std::ranges::any_of(cluster.stores, IsScheduler, &StoreCondition::status)) {
    return Unimplemented(
        "this is the address of a scheduler, whose own region cannot be split; "
        "give --address a store from: store list");
  }
  TKV_ASSIGN_OR_RETURN(const RegionLeader* found, FindRegion(cluster, id));
  TKV_RETURN_IF_ERROR(CheckChange(cluster, found->region, change));
  const kvrpcpb::ChangeRegionRequest wanted = change;
  if (cluster.HasTransactions() && !change.split_at().empty()) {
    change.set_split_at(EncodeBytes(change.split_at()));
  }
  change.mutable_context()->set_region_id(id);
  *change.mutable_context()->mutable_region_epoch() = found->region.region_epoch();
  const absl::Status status = ChangeRegion(session.options, std::move(change));
  if (status.ok() || absl::IsDeadlineExceeded(status)) return status;
  // The client repeats a request whose answer is late. The copy fails if the first has succeeded.
  return IsDone(session, id, wanted) ? absl::OkStatus() : status;
}

ExitCode RunChange(Session& session, uint64_t id, kvrpcpb::ChangeRegionRequest change) {
  return session.Report(Change(session, id, std::move(change)), "region", id);
}

}  // namespace

absl::StatusOr<ExitCode> RunRegionList(Session& session, const Arguments& /*arguments*/) {
  TKV_ASSIGN_OR_RETURN(ClusterStatus cluster, ReadRegions(session));
  // Leave out the regions that only new peers without data know.
  std::erase_if(cluster.regions,
                [](const RegionLeader& led) { return led.region.peers().empty(); });
  std::ranges::sort(cluster.regions, {}, [](const auto& led) { return led.region.start_key(); });
  const std::set<uint64_t> stores = StoresOf(cluster);
  std::vector<TableRow> rows = {{"region", "keys", "peers", "leader"}};
  for (const uint64_t id : stores) rows[0].push_back(Concat("s", id));
  std::string troubles;
  for (const StoreCondition& store : cluster.stores) {
    if (!store.error.ok()) {
      troubles += Concat("a store does not answer: ", MessageOf(store.error), "\n");
    } else if (!store.status.stopped().empty()) {
      troubles += Concat("store ", store.store_id, " has stopped: ", store.status.stopped(), "\n");
    }
  }
  bool is_whole = true;
  for (const RegionLeader& led : cluster.regions) {
    const metapb::Region& region = led.region;
    const uint64_t leader = led.store_id;
    rows.push_back({std::to_string(region.id()), ShortRange(region.start_key(), region.end_key()),
                    std::to_string(region.peers_size()), leader == 0 ? "-" : Concat(leader)});
    Json peers = Json::array();
    for (const uint64_t id : stores) {
      const auto [mark, lag] = MemberOn(id, cluster, led);
      rows.back().push_back({mark});
      if (mark != '.') peers.push_back({{"store", id}, {"missing", mark == 'x'}, {"lag", lag}});
      is_whole = is_whole && mark != 'x';
    }
    if (leader == 0) troubles += Concat("region ", region.id(), " has no leader\n");
    is_whole = is_whole && leader != 0;
    if (!session.json) continue;
    session.PrintJson({{"region", region.id()},
                       {"start", Escape(region.start_key())},
                       {"end", Escape(region.end_key())},
                       {"version", region.region_epoch().version()},
                       {"conf_ver", region.region_epoch().conf_ver()},
                       {"leader", leader},
                       {"peers", std::move(peers)}});
  }
  for (const std::string& gap : GapsIn(cluster.regions)) {
    troubles += Concat("no store has reported a region for the keys ", gap, "\n");
    is_whole = false;
  }
  if (!session.json) session.out << TableText(rows) << kLegend << troubles;
  NoteGroupOfScheduler(session, cluster);
  return is_whole ? ExitCode::kOk : ExitCode::kNotFound;
}

ExitCode RunRegionSplit(Session& session, const Arguments& arguments) {
  const auto key = BytesOfText(arguments.key, arguments.form());
  if (!key.ok()) return session.Fail(key.status());
  kvrpcpb::ChangeRegionRequest change;
  change.set_split_at(*key);
  return RunChange(session, arguments.region_id, std::move(change));
}

ExitCode RunRegionTransfer(Session& session, const Arguments& arguments) {
  kvrpcpb::ChangeRegionRequest change;
  change.set_transfer_to(arguments.store_id);
  return RunChange(session, arguments.region_id, std::move(change));
}

ExitCode RunRegionAddPeer(Session& session, const Arguments& arguments) {
  kvrpcpb::ChangeRegionRequest change;
  change.set_add_peer_on(arguments.store_id);
  return RunChange(session, arguments.region_id, std::move(change));
}

ExitCode RunRegionRemovePeer(Session& session, const Arguments& arguments) {
  kvrpcpb::ChangeRegionRequest change;
  change.set_remove_peer_from(arguments.store_id);
  return RunChange(session, arguments.region_id, std::move(change));
}

ExitCode RunRegionMove(Session& session, const Arguments& arguments) {
  schedulerpb::MoveRegionRequest request;
  request.set_region_id(arguments.region_id);
  request.set_from_store_id(arguments.from_store_id);
  request.set_to_store_id(arguments.store_id);
  return session.Report(
      AskScheduler(session, &SchedulerRpcs::MoveRegion, request).status(), "region",
      arguments.region_id,
      "the scheduler will move the region; the command region list shows the progress");
}

}  // namespace tinykv::ctl
