#include <algorithm>
#include <cstdint>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "clients/ctl/cluster_view.h"
#include "clients/ctl/commands.h"
#include "clients/ctl/table.h"
#include "common/base/status.h"
#include "common/client/cluster_status.h"
#include "common/client/region_routes.h"

namespace tinykv::ctl {
namespace {

using Json = nlohmann::ordered_json;

// PeerRow is a peer of the region, or a peer that is still on a store although it was removed.
struct PeerRow {
  uint64_t store = 0;
  uint64_t peer = 0;  // 0 if it was removed
  std::string address = {};
  const kvrpcpb::PeerStatus* status = nullptr;  // null if `trouble` says why
  std::string trouble = {};
};

std::vector<PeerRow> PeerRowsOf(const ClusterStatus& cluster, const RegionLeader& region) {
  std::vector<PeerRow> rows;
  for (const StoreCondition& store : cluster.stores) {
    const metapb::Peer* member = PeerOnStore(region.region, store.store_id);
    PeerRow row{.store = store.store_id,
                .address = store.address,
                .status = FindWorkingPeer(store, region.region_id)};
    if (member != nullptr) {
      row.peer = member->id();
      if (row.status == nullptr) row.trouble = TroubleOf(store);
      if (row.status == nullptr && row.trouble.empty()) row.trouble = "has not received its data";
    } else if (row.status != nullptr) {
      row.status = nullptr;
      row.trouble = "was removed from the region, and will be deleted";
    } else {
      continue;
    }
    rows.push_back(std::move(row));
  }
  for (const metapb::Peer& member : region.region.peers()) {
    if (std::ranges::contains(rows, member.store_id(), &PeerRow::store)) continue;
    rows.push_back({.store = member.store_id(),
                    .peer = member.id(),
                    .address = "?",
                    .trouble = "no store knows its address"});
  }
  return rows;
}

TableRow CellsOf(const RegionLeader& region, const PeerRow& row) {
  TableRow cells = {Concat(row.store), row.address, row.peer == 0 ? "-" : Concat(row.peer)};
  if (row.status == nullptr) {
    cells.push_back(row.trouble);
    return cells;
  }
  const kvrpcpb::PeerStatus& status = *row.status;
  const uint64_t lag = LagOf(region, status);
  cells.insert(cells.end(),
               {status.role(), Concat(status.term()), Concat(status.first_index()),
                Concat(status.last_index()), Concat(status.committed()), Concat(status.applied()),
                Concat(lag, lag > kMissingEntriesMax ? " (too many to lead)" : "")});
  return cells;
}

void PrintRegion(Session& session, const RegionLeader& leader, const std::vector<PeerRow>& peers) {
  const metapb::Region& region = leader.region;
  const metapb::RegionEpoch& epoch = region.region_epoch();
  constexpr size_t kWholeKey = std::numeric_limits<size_t>::max();
  session.out << "region  " << region.id() << "\nkeys    "
              << RangeText(region.start_key(), region.end_key(), kWholeKey) << "\nepoch   "
              << epoch.conf_ver() << '/' << epoch.version() << "\nleader  ";
  if (leader.store_id == 0) {
    session.out << "none\n\n";
  } else {
    session.out << "store " << leader.store_id << " in term " << leader.term << "\n\n";
  }
  std::vector<TableRow> rows = {
      {"store", "address", "peer", "role", "term", "first", "last", "commit", "applied", "lag"}};
  for (const PeerRow& peer : peers) rows.push_back(CellsOf(leader, peer));
  session.out << TableText(rows);
}

void PrintRegionObject(Session& session, const RegionLeader& leader,
                       const std::vector<PeerRow>& rows) {
  Json peers = Json::array();
  for (const PeerRow& row : rows) {
    Json peer = {{"store", row.store},
                 {"address", row.address},
                 {"peer", row.peer},
                 {"trouble", row.trouble}};
    if (row.status != nullptr) {
      peer.update({{"role", row.status->role()},
                   {"term", row.status->term()},
                   {"first_index", row.status->first_index()},
                   {"last_index", row.status->last_index()},
                   {"committed", row.status->committed()},
                   {"applied", row.status->applied()},
                   {"lag", LagOf(leader, *row.status)}});
    }
    peers.push_back(std::move(peer));
  }
  const metapb::Region& region = leader.region;
  session.PrintJson({{"region", region.id()},
                     {"start", Escape(region.start_key())},
                     {"end", Escape(region.end_key())},
                     {"version", region.region_epoch().version()},
                     {"conf_ver", region.region_epoch().conf_ver()},
                     {"leader", leader.store_id},
                     {"term", leader.term},
                     {"peers", std::move(peers)}});
}

// Returns the region that the arguments name. Errors: kInvalidArgument, kNotFound.
absl::StatusOr<const RegionLeader*> NamedRegion(const ClusterStatus& cluster,
                                                const Arguments& arguments) {
  if (!arguments.region_key) return FindRegion(cluster, arguments.region_id);
  TKV_ASSIGN_OR_RETURN(const std::string key, BytesOfText(*arguments.region_key, arguments.form()));
  if (const RegionLeader* found = cluster.FindKey(key)) return found;
  return NotFound("no store has reported a region with the key ", Quote(key));
}

}  // namespace

absl::StatusOr<ExitCode> RunRegionShow(Session& session, const Arguments& arguments) {
  TKV_ASSIGN_OR_RETURN(const auto cluster, ReadRegions(session));
  TKV_ASSIGN_OR_RETURN(const auto region, NamedRegion(cluster, arguments));
  const std::vector<PeerRow> peers = PeerRowsOf(cluster, *region);
  (session.json ? PrintRegionObject : PrintRegion)(session, *region, peers);
  const bool is_whole =
      region->store_id != 0 && std::all_of(peers.begin(), peers.end(), [](const PeerRow& row) {
        return row.peer == 0 || row.status != nullptr;
      });
  return is_whole ? ExitCode::kOk : ExitCode::kNotFound;
}

}  // namespace tinykv::ctl
