#include <nlohmann/json.hpp>

#include "absl/strings/str_join.h"
#include "clients/ctl/cluster_view.h"
#include "clients/ctl/commands.h"
#include "clients/ctl/table.h"
#include "common/client/key_at_bound.h"
#include "database/ctl/dump_check.h"
#include "database/ctl/operator_commands.h"
#include "database/recovery/rebuild.h"
#include "database/recovery/stopped_store.h"
#include "stage2-raftkv/raftstore/new_peers.h"

namespace tinykv::ctl {
namespace {

KeySpan KeysOf(const StoppedStore& store, const metapb::Region& region) {
  const auto key = [&](const std::string& bound) {
    return store.stage() < 4 ? bound : KeyAtBound(bound).value_or(bound);
  };
  return {key(region.start_key()), key(region.end_key())};
}

absl::StatusOr<raftstore::LoadedPeer> PeerOf(StoppedStore& store, const metapb::Region& region) {
  TKV_ASSIGN_OR_RETURN(const raftstore::Engines engines, store.engines());
  return raftstore::LoadPeer(engines, region.id());
}

absl::Status ApplyLog(StoppedStore& store, const metapb::Region& region) {
  TKV_ASSIGN_OR_RETURN(const raftstore::Engines engines, store.engines());
  lsm::WriteBatch batch;
  TKV_RETURN_IF_ERROR(control::AddUnapplied(engines, region.id(), batch));
  return batch.empty() ? absl::OkStatus() : store.kv().Write({.sync = false}, batch);
}

// Returns an error that says what a dump lacks, or only a note if `is_allowed`.
absl::Status ReportLack(Session& session, const std::string& lack, bool is_allowed,
                        const char* kind) {
  if (!is_allowed) return FailedPrecondition(lack, "; to dump the rest, add --without ", kind);
  session.err << "note: " << lack << '\n';
  return absl::OkStatus();
}

absl::StatusOr<KeyAccess::PageSource> ScanDirectory(Session& session, const Arguments& arguments,
                                                    StoppedStore& store, const KeySpan& range) {
  const Without& without = arguments.without;
  for (const metapb::Region& gap : control::Without(metapb::Region(), store.regions())) {
    const auto [start, end] = KeysOf(store, gap);
    if ((!end.empty() && end <= range.start) || (!range.end.empty() && range.end <= start))
      continue;
    TKV_RETURN_IF_ERROR(ReportLack(session,
                                   "this store lacks the keys " + RangeText(start, end, 60),
                                   without.missing_ranges, "missing-ranges"));
  }
  // Any region may decide a transaction in the range.
  for (const metapb::Region& region : store.regions()) {
    const absl::Status status = ApplyLog(store, region);
    if (status.ok()) continue;
    TKV_RETURN_IF_ERROR(ReportLack(
        session,
        Concat("region ", region.id(), " may lack its last writes: ", store.TextOf(status)),
        without.last_writes, "last-writes"));
  }
  const int64_t now_ms = session.clock.UnixMillis();
  const bool has_transactions = store.stage() == 4;
  const auto read = [&](const backup::Position& start, const backup::Position& end) {
    return absl::StatusOr<backup::RecordSource>(store.ReadRawKeys(start, end, now_ms));
  };
  TKV_RETURN_IF_ERROR(CheckDumpIsComplete(arguments, range, has_transactions, read));
  TKV_ASSIGN_OR_RETURN(const ColumnFamily family, arguments.column_family());
  const bool is_raw = !has_transactions || arguments.column_family_name;
  auto pages = store.Scan(range, is_raw ? std::optional(family) : std::nullopt, now_ms);
  if (store.undecided() == 0) return pages;
  TKV_RETURN_IF_ERROR(ReportLack(
      session,
      Counted(store.undecided(), "write") +
          " may be missing, because only another store knows whether the transaction is committed",
      without.last_writes, "last-writes"));
  return pages;
}

ExitCode FailWith(Session& session, const StoppedStore& store, const absl::Status& error) {
  return session.Fail(WithMessage(error, store.TextOf(error)));
}

}  // namespace

ExitCode RunDirectoryShow(Session& session, const Arguments& arguments) {
  StoppedStore store(arguments.directory);
  if (const absl::Status status = store.Open(); !status.ok())
    return FailWith(session, store, status);
  const uint64_t id = store.ident().store_id();
  const uint64_t cluster = store.ident().cluster_id() << 1 >> 1;  // without the bit of schedulers
  if (session.json)
    session.PrintJson({{"store", id}, {"cluster", cluster}, {"stage", store.stage()}});
  std::vector<TableRow> rows = {{"region", "keys", "stores", "term", "applied", "last"}};
  for (const metapb::Region& region : store.regions()) {
    const auto [start, end] = KeysOf(store, region);
    std::vector<StoreId> stores;
    for (const metapb::Peer& peer : region.peers()) stores.push_back(peer.store_id());
    TableRow row = {Concat(region.id()), RangeText(start, end, 24), absl::StrJoin(stores, ",")};
    nlohmann::ordered_json object = {{"region", region.id()},
                                     {"start", Escape(start)},
                                     {"end", Escape(end)},
                                     {"stores", stores}};
    if (const auto peer = PeerOf(store, region); peer.ok()) {
      object["term"] = peer->raft.hard_state.term;
      object["applied"] = peer->apply_state.applied_index();
      object["last_index"] = peer->raft.last_included.index + peer->raft.entries.size();
      for (const char* name : {"term", "applied", "last_index"}) row.push_back(object[name].dump());
    } else {
      object["trouble"] = row.emplace_back(store.TextOf(peer.status()));
    }
    rows.push_back(std::move(row));
    if (session.json) session.PrintJson(object);
  }
  if (!session.json)
    session.out << "store " << id << " of cluster " << cluster << ", stage " << store.stage()
                << '\n'
                << TableText(rows);
  return ExitCode::kOk;
}

ExitCode RunDirectoryVerify(Session& session, const Arguments& arguments) {
  StoppedStore store(arguments.directory);
  const absl::Status opened = store.Open();
  if (!opened.ok() && !absl::IsDataLoss(opened)) return FailWith(session, store, opened);
  std::set<std::string> damage;
  const auto is_whole = [&](const absl::Status& status) {
    if (!status.ok()) damage.insert(store.TextOf(status));
    return status.ok();
  };
  const auto verify = [&](lsm::DB& engine) {
    for (lsm::VerifyCursor cursor; !cursor.is_done;)
      is_whole(engine.Verify(cursor, 64 << 20).error);
  };
  if (is_whole(opened)) {
    verify(store.kv());
    if (is_whole(store.engines().status())) verify(store.engines()->raft);
    for (const metapb::Region& region : store.regions()) is_whole(PeerOf(store, region).status());
  }
  if (session.json) {
    session.PrintJson({{"damage", damage}});
  } else {
    session.out << (damage.empty() ? "no damage was found" : absl::StrJoin(damage, "\n")) << '\n';
  }
  return damage.empty() ? ExitCode::kOk : ExitCode::kNotFound;
}

ExitCode RunDirectoryDump(Session& session, const Arguments& arguments) {
  StoppedStore store(arguments.directory);
  if (const absl::Status status = store.Open(); !status.ok())
    return FailWith(session, store, status);
  const auto scan = [&](const KeySpan& range) {
    return ScanDirectory(session, arguments, store, range);
  };
  return DumpPages(session, arguments, scan, "writes that this store has not received");
}

}  // namespace tinykv::ctl
