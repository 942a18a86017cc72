#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "clients/ctl/cluster_view.h"
#include "clients/ctl/commands.h"
#include "clients/ctl/table.h"
#include "common/base/status.h"
#include "common/client/backup.h"
#include "common/client/cluster_status.h"

namespace tinykv::ctl {
namespace {

using Json = nlohmann::ordered_json;

// Returns nullopt if the region has no leader.
std::optional<uint64_t> MaybeLagOf(const ClusterStatus& cluster, const kvrpcpb::PeerStatus& peer) {
  const RegionLeader* leader = cluster.LeaderOf(peer.region().id());
  if (leader == nullptr || leader->store_id == 0) return std::nullopt;
  return LagOf(*leader, peer);
}

std::string KeysText(const metapb::Region& region) {
  if (region.start_key().empty() && region.end_key().empty()) return "all";
  std::string from = region.start_key().empty() ? "" : "from " + Quote(region.start_key());
  if (region.end_key().empty()) return from;
  return Concat(from, from.empty() ? "" : " ", "up to ", Quote(region.end_key()));
}

TableRow RowOf(const ClusterStatus& cluster, const StoreCondition& store,
               const kvrpcpb::PeerStatus& peer) {
  const metapb::RegionEpoch& epoch = peer.region().region_epoch();
  const auto lag = MaybeLagOf(cluster, peer);
  return {std::to_string(store.store_id),
          store.address,
          peer.role(),
          std::to_string(peer.term()),
          std::to_string(peer.first_index()),
          std::to_string(peer.last_index()),
          std::to_string(peer.committed()),
          std::to_string(peer.applied()),
          lag ? std::to_string(*lag) : "-",
          std::to_string(peer.region().id()),
          Concat(epoch.conf_ver(), "/", epoch.version()),
          KeysText(peer.region())};
}

void PrintText(Session& session, const ClusterStatus& cluster) {
  std::vector<TableRow> rows = {{"store", "address", "role", "term", "first", "last", "commit",
                                 "applied", "lag", "region", "epoch", "keys"}};
  for (const StoreCondition& store : cluster.stores) {
    for (const auto& peer : store.status.peers()) rows.push_back(RowOf(cluster, store, peer));
    const std::string id = store.store_id == 0 ? "?" : std::to_string(store.store_id);
    const std::string trouble = TroubleOf(store);
    if (!trouble.empty()) {
      rows.push_back({id, store.address, trouble});
    } else if (store.status.peers().empty()) {
      rows.push_back({id, store.address, "has no region"});
    }
  }
  session.out << TableText(rows);
  for (const RegionLeader& region : cluster.regions) {
    session.out << "region " << region.region_id << ": ";
    if (region.store_id == 0) {
      session.out << "no store leads it\n";
    } else {
      session.out << "store " << region.store_id << " leads it in term " << region.term << '\n';
    }
  }
}

Json JsonOf(const ClusterStatus& cluster, const kvrpcpb::PeerStatus& peer) {
  const auto lag = MaybeLagOf(cluster, peer);
  return {{"region", peer.region().id()},
          {"start", Escape(peer.region().start_key())},
          {"end", Escape(peer.region().end_key())},
          {"version", peer.region().region_epoch().version()},
          {"conf_ver", peer.region().region_epoch().conf_ver()},
          {"role", peer.role()},
          {"term", peer.term()},
          {"first_index", peer.first_index()},
          {"last_index", peer.last_index()},
          {"committed", peer.committed()},
          {"applied", peer.applied()},
          {"lag", lag ? Json(*lag) : Json()}};
}

void PrintObjects(Session& session, const ClusterStatus& cluster) {
  for (const StoreCondition& store : cluster.stores) {
    Json object = {
        {"store", store.store_id}, {"address", store.address}, {"answers", store.error.ok()}};
    if (!store.error.ok()) {
      object["error"] = std::string(MessageOf(store.error));
      object["code"] = absl::StatusCodeToString(store.error.code());
    } else {
      object["stopped"] = store.status.stopped();
      object["peers"] = Json::array();
      for (const auto& peer : store.status.peers()) {
        object["peers"].push_back(JsonOf(cluster, peer));
      }
    }
    session.PrintJson(object);
  }
  for (const RegionLeader& region : cluster.regions) {
    session.PrintJson(
        {{"region", region.region_id}, {"leader", region.store_id}, {"term", region.term}});
  }
}

}  // namespace

absl::StatusOr<ExitCode> RunCluster(Session& session, const Arguments& /*arguments*/) {
  TKV_ASSIGN_OR_RETURN(const auto cluster, ReadClusterStatus(session.options));
  if (session.json) {
    PrintObjects(session, cluster);
  } else {
    PrintText(session, cluster);
    for (const StoreCondition& store : cluster.stores) {
      const std::string advice = AdviceOnTls(store.error);
      if (!advice.empty()) session.err << "tinykv-ctl: " << store.address << ": " << advice << '\n';
    }
  }
  NoteGroupOfScheduler(session, cluster);
  if (!cluster.IsWhole()) return ExitCode::kNotFound;
  const absl::Status scheduler = CheckScheduler(session, cluster);
  if (!scheduler.ok()) session.err << "tinykv-ctl: " << MessageOf(scheduler) << '\n';
  return scheduler.ok() ? ExitCode::kOk : ExitCode::kNotFound;
}

ExitCode RunBackup(Session& session, const Arguments& arguments) {
  if (!session.deadline.is_chosen()) session.deadline.ForEachCall();
  const auto backup = MakeBackup(session.options, arguments.backup_name);
  if (!backup.ok()) return session.Fail(backup.status());
  if (session.json) {
    session.PrintJson({{"store", backup->store_id()},
                       {"directory", backup->directory()},
                       {"applied", backup->applied()},
                       {"bytes", backup->bytes()}});
  } else {
    session.out << "store " << backup->store_id() << ": " << backup->directory()
                << ", applied up to entry " << backup->applied() << ", " << backup->bytes()
                << " bytes\n";
  }
  return ExitCode::kOk;
}

}  // namespace tinykv::ctl
