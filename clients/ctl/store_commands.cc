#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "clients/ctl/ask_scheduler.h"
#include "clients/ctl/cluster_view.h"
#include "clients/ctl/commands.h"
#include "clients/ctl/progress_bar.h"
#include "clients/ctl/table.h"

namespace tinykv::ctl {
namespace {

using Json = nlohmann::ordered_json;

// StoreRow is what the scheduler knows about a store.
struct StoreRow {
  metapb::Store store = {};
  schedulerpb::StoreStatus status = {};

  // Returns false if the store has not reported to this scheduler yet.
  bool has_reported() const { return status.stats().store_id() != 0; }
};

// Returns all stores, ordered by id. `with_removed` says whether they include removed ones.
absl::StatusOr<std::vector<StoreRow>> ReadStores(const Session& session, bool with_removed) {
  schedulerpb::GetAllStoresRequest request;
  request.set_exclude_tombstone_stores(!with_removed);
  TKV_ASSIGN_OR_RETURN(const schedulerpb::GetAllStoresResponse response,
                       AskScheduler(session, &SchedulerRpcs::GetAllStores, request));
  std::vector<StoreRow> rows;
  for (const metapb::Store& store : response.stores()) {
    const auto i = static_cast<int>(rows.size());
    rows.push_back({.store = store});
    if (i < response.statuses_size()) rows.back().status = response.statuses(i);
  }
  return rows;
}

std::string SizeText(uint64_t bytes) { return BytesText(static_cast<double>(bytes)); }

TableRow StoreCells(const StoreRow& row) {
  TableRow cells = {Concat(row.store.id()), row.store.address(), StateText(row.store, row.status)};
  if (!row.has_reported()) {
    cells.push_back("has not reported yet");
    return cells;
  }
  const schedulerpb::StoreStats& stats = row.status.stats();
  cells.insert(cells.end(), {Concat(stats.region_count()), Concat(row.status.leader_count()),
                             SizeText(stats.used_size()), SizeText(stats.available()),
                             Concat(row.status.silent_seconds(), " s")});
  return cells;
}

void PrintStore(Session& session, const StoreRow& row) {
  const schedulerpb::StoreStats& stats = row.status.stats();
  std::vector<TableRow> lines = {
      {"store", Concat(row.store.id())},
      {"address", row.store.address()},
      {"location", row.store.location().empty() ? "unknown" : row.store.location()},
      {"state", StateText(row.store, row.status)}};
  if (row.has_reported()) {
    const std::string snapshots =
        Concat("sends ", stats.sending_snap_count(), ", receives ", stats.receiving_snap_count(),
               ", applies ", stats.applying_snap_count());
    lines.push_back({"regions", Concat(stats.region_count())});
    lines.push_back({"leaders", Concat(row.status.leader_count())});
    lines.push_back({"snapshots", snapshots});
    lines.push_back({"data", SizeText(stats.used_size())});
    lines.push_back(
        {"free", Concat(SizeText(stats.available()), " of ", SizeText(stats.capacity()))});
    lines.push_back({"silent", Concat(row.status.silent_seconds(), " s")});
  }
  session.out << TableText(lines);
}

void PrintStoreObject(Session& session, const StoreRow& row) {
  const schedulerpb::StoreStats& stats = row.status.stats();
  session.PrintJson({{"store", row.store.id()},
                     {"address", row.store.address()},
                     {"location", row.store.location()},
                     {"state", StateText(row.store, row.status)},
                     {"reported", row.has_reported()},
                     {"regions", stats.region_count()},
                     {"leaders", row.status.leader_count()},
                     {"data_bytes", stats.used_size()},
                     {"free_bytes", stats.available()},
                     {"disk_bytes", stats.capacity()},
                     {"silent_seconds", row.status.silent_seconds()}});
}

ExitCode SetState(Session& session, uint64_t id, metapb::StoreState state) {
  schedulerpb::SetStoreStateRequest request;
  request.set_store_id(id);
  request.set_state(state);
  const absl::Status status =
      AskScheduler(session, &SchedulerRpcs::SetStoreState, request).status();
  return session.Report(status, "store", id);
}

}  // namespace

absl::Status RunStoreList(Session& session, const Arguments& /*arguments*/) {
  TKV_ASSIGN_OR_RETURN(const auto stores, ReadStores(session, /*with_removed=*/false));
  if (session.json) {
    for (const StoreRow& row : stores) PrintStoreObject(session, row);
    return absl::OkStatus();
  }
  std::vector<TableRow> rows = {
      {"store", "address", "state", "regions", "leaders", "data", "free", "silent"}};
  for (const StoreRow& row : stores) rows.push_back(StoreCells(row));
  session.out << TableText(rows);
  return absl::OkStatus();
}

absl::Status RunStoreShow(Session& session, const Arguments& arguments) {
  const uint64_t id = arguments.store_id;
  TKV_ASSIGN_OR_RETURN(const auto rows, ReadStores(session, /*with_removed=*/true));
  const auto row = std::ranges::find(rows, id, [](const StoreRow& one) { return one.store.id(); });
  if (row == rows.end())
    return NotFound("there is no store ", id, "; the command store list shows all");
  (session.json ? PrintStoreObject : PrintStore)(session, *row);
  return absl::OkStatus();
}

ExitCode RunStoreOffline(Session& session, const Arguments& arguments) {
  return SetState(session, arguments.store_id, metapb::Offline);
}

ExitCode RunStoreOnline(Session& session, const Arguments& arguments) {
  return SetState(session, arguments.store_id, metapb::Up);
}

ExitCode RunStoreRemove(Session& session, const Arguments& arguments) {
  return SetState(session, arguments.store_id, metapb::Tombstone);
}

}  // namespace tinykv::ctl
