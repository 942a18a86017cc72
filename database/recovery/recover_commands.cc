// docs/operate/recovery.md describes both procedures, and database/recovery/ runs them.
#include <algorithm>

#include <nlohmann/json.hpp>

#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "clients/ctl/cluster_view.h"
#include "clients/ctl/repl.h"
#include "common/base/key_codec.h"
#include "database/ctl/operator_commands.h"
#include "database/recovery/rebuild.h"

namespace tinykv::ctl {
namespace {

using Stub = control::ControlClient::Stub;

constexpr Duration kRebuildTimeMax = std::chrono::minutes(2);

// Ends a command that has changed the cluster, or not.
ExitCode Conclude(Session& session, const Arguments& arguments,
                  const absl::StatusOr<bool>& is_done) {
  session.explain = nullptr;  // The user knows of the outage.
  if (!is_done.ok()) return session.Fail(is_done.status());
  if (session.json) {
    session.PrintJson({{"recovered", *is_done}});
  } else {
    session.out << (*is_done ? "recovered; tinykv-ctl doctor shows what is left to do\n"
                             : "nothing was changed\n");
  }
  return *is_done || arguments.is_dry_run ? ExitCode::kOk : ExitCode::kNotFound;
}

// Calls `attempt` until it returns another result than kUnavailable, but at most for `time`.
absl::Status Persist(const Session& session, Duration time,
                     absl::FunctionRef<absl::Status()> attempt) {
  const auto timers = MakeThreadExecutor({.name = "recover"});
  const Duration deadline = session.clock.Now() + time;
  while (true) {
    absl::Status status = attempt();
    if (!absl::IsUnavailable(status) || session.clock.Now() > deadline) return status;
    WaitFor(InlineExecutor(), SleepFor(*timers, std::chrono::milliseconds(200)));
  }
}

uint64_t ClusterIdOf(const ClusterStatus& cluster) {
  const auto found =
      std::ranges::find_if(cluster.stores, [](const auto& one) { return one.error.ok(); });
  return found == cluster.stores.end() ? 0 : found->status.cluster_id();
}

absl::StatusOr<bool> RecoverScheduler(Session& session, const Arguments& arguments) {
  TKV_ASSIGN_OR_RETURN(const ClusterStatus cluster, ReadRegions(session));
  if (IsScheduler(cluster.stores.front().status))
    return InvalidArgument("this scheduler knows no store; name the stores with --address");
  if (CheckScheduler(session, cluster).ok())
    return FailedPrecondition("these stores lack no scheduler, so there is nothing to recover");
  carepb::ExamineRequest question;
  question.mutable_header()->set_cluster_id(ClusterIdOf(cluster));
  std::set<StoreId> present;
  // Each store that runs must have told the scheduler what it remembers.
  const absl::Status status = Persist(session, session.options.deadline, [&] {
    TKV_ASSIGN_OR_RETURN(const auto answer, AskRegistrar(session, &Stub::Examine, question));
    for (const metapb::Store& store : answer.stores()) present.insert(store.id());
    for (const StoreCondition& store : cluster.stores) {
      if (store.error.ok() && !present.contains(store.store_id))
        return Unavailable("store ", store.store_id, " has not checked in");
    }
    return absl::OkStatus();
  });
  if (!status.ok()) {
    return FailedPrecondition(
        "first move the old scheduler's directory aside, and start a scheduler at its address with "
        "--cluster.new true --cluster.id ",
        ClusterIdOf(cluster),
        ". Members with cluster.bootstrap keep their settings; move the directories of all of them "
        "aside (",
        MessageOf(status), ")");
  }
  if (session.json) {
    session.PrintJson({{"cluster", ClusterIdOf(cluster)}, {"stores", present}});
  } else {
    session.out << "The new scheduler takes over the stores " << absl::StrJoin(present, ", ")
                << ". Others may start later.\n"
                << "No key is lost. It forgets which stores were going offline, and running dumps "
                   "may fail.\n"
                << "Change streams fail, and so may reads at earlier timestamps.\n"
                << "The old scheduler must never run again.\n";
  }
  TKV_ASSIGN_OR_RETURN(const bool is_wanted, Confirm(session, arguments));
  carepb::RecoverRequest request;
  *request.mutable_header() = question.header();
  request.set_adopts_stores(true);
  if (is_wanted) TKV_RETURN_IF_ERROR(AskRegistrar(session, &Stub::Recover, request).status());
  return is_wanted;
}

// Recovery is the plan for lost stores. Its keys are those that users know.
struct Recovery {
  ClusterStatus cluster = {};
  std::map<StoreId, std::string> addresses = {};  // of the stores that are left
  control::RebuildPlan plan = {};
  uint64_t version = 0;  // of the new regions
};

absl::StatusOr<ClusterStatus> ReadSurvivors(const Session& session, const Recovery& recovery) {
  if (recovery.addresses.empty())
    return FailedPrecondition("no store would be left; start an empty one");
  ClientOptions options = session.options;
  options.address.clear();
  for (const auto& [id, address] : recovery.addresses)
    options.address += Concat(options.address.empty() ? "" : ",", address);
  return ReadClusterStatus(options);
}

absl::StatusOr<Recovery> PlanRecovery(const Session& session, const std::set<StoreId>& lost) {
  TKV_ASSIGN_OR_RETURN(const auto all, AskScheduler(session, &SchedulerRpcs::GetAllStores));
  TKV_ASSIGN_OR_RETURN(const auto known, AskRegistrar(session, &Stub::Examine));
  if (known.needs_recovery()) return FailedPrecondition("first run tinykv-ctl recover scheduler");
  Recovery recovery = {.version = known.version_max()};
  std::map<StoreId, bool> is_removed;  // for each store that any server knows
  for (const metapb::Store& store : all.stores()) {
    is_removed[store.id()] = store.state() == metapb::Tombstone;
    if (!is_removed[store.id()] && !lost.contains(store.id()))
      recovery.addresses[store.id()] = store.address();
  }
  TKV_ASSIGN_OR_RETURN(recovery.cluster, ReadSurvivors(session, recovery));
  control::Survivors survivors;
  for (const StoreCondition& store : recovery.cluster.stores) {
    if (!TroubleOf(store).empty()) continue;
    if (lost.contains(store.store_id))
      return FailedPrecondition("store ", store.store_id, " answers, so it is not lost");
    if (!recovery.addresses.contains(store.store_id)) continue;
    survivors[store.store_id].assign(store.status.peers().begin(), store.status.peers().end());
  }
  for (const RegionLeader& region : recovery.cluster.regions) {
    recovery.version = std::max(recovery.version, region.region.region_epoch().version());
    for (const metapb::Peer& peer : region.region.peers()) is_removed.try_emplace(peer.store_id());
  }
  for (const StoreId id : lost) {
    if (!is_removed.contains(id))
      return NotFound("there is no store ", id, "; the command store list shows all");
  }
  for (const auto& [id, was_removed] : is_removed) {
    if (was_removed || lost.contains(id) || survivors.contains(id)) continue;
    return FailedPrecondition("store ", id, " does not work either; start it, or name it as lost");
  }
  recovery.version += control::kVersionMargin;
  TKV_ASSIGN_OR_RETURN(recovery.plan, control::PlanRebuild(survivors));
  return recovery;
}

std::string LossText(const control::RebuildPlan& plan) {
  std::string text;
  for (const auto& [keys, store, source] : plan.pieces) {
    text += Concat("  ", RangeText(keys.start_key(), keys.end_key(), 60), ": ",
                   source == 0 ? "no running store has a copy, so ALL KEYS ARE LOST"
                               : Concat("continues with the copy on store ", store,
                                        ", which may lack the last writes"),
                   "\n");
  }
  return text.empty()
             ? "Each region still has a majority, so no write is lost.\n"
             : Concat("These keys have lost most of their copies:\n", text,
                      "Transactions that wrote there may be left in part.\n"
                      "Their older versions can no longer be read, and change streams "
                      "over them fail.\n"
                      "Directories that are left of the removed stores may have later writes.\n"
                      "Keep them, and before clients write again, follow \"Getting later "
                      "writes back\" in docs/operate/recovery.md.\n");
}

absl::Status SendOrders(const Session& session, const Recovery& recovery,
                        const carepb::RecoverResponse& numbers) {
  const auto bound = [&](const std::string& key) {
    return recovery.cluster.HasTransactions() && !key.empty() ? EncodeBytes(key) : key;
  };
  std::vector<uint64_t> begun;
  const std::vector<uint64_t> ids(numbers.ids().begin(), numbers.ids().end());
  for (auto& [store, order] : control::OrdersFor(recovery.plan, ids, recovery.version)) {
    for (metapb::Region& region : *order.mutable_begun()) {
      begun.push_back(region.id());
      region.set_start_key(bound(region.start_key()));
      region.set_end_key(bound(region.end_key()));
    }
    order.mutable_store()->set_cluster_id(ClusterIdOf(recovery.cluster));
    order.mutable_store()->set_store_id(store);
    TKV_RETURN_IF_ERROR(control::ControlClient(session.options)
                            .Ask(recovery.addresses.at(store), &Stub::Rebuild, order)
                            .status());
  }
  return Persist(session, kRebuildTimeMax, [&] {
    TKV_ASSIGN_OR_RETURN(const ClusterStatus cluster, ReadSurvivors(session, recovery));
    for (const uint64_t region : begun) {
      const RegionLeader* found = cluster.LeaderOf(region);
      if (found == nullptr || found->store_id == 0)
        return Unavailable("the new region ", region,
                           " has no leader; read the logs of the stores");
    }
    return absl::OkStatus();
  });
}

absl::StatusOr<bool> RecoverStores(Session& session, const Arguments& arguments) {
  const std::set<StoreId> lost(arguments.lost_stores.begin(), arguments.lost_stores.end());
  TKV_ASSIGN_OR_RETURN(const Recovery shown, PlanRecovery(session, lost));
  for (const auto& [keys, store, source] : shown.plan.pieces) {
    if (session.json)
      session.PrintJson({{"start", Escape(keys.start_key())},
                         {"end", Escape(keys.end_key())},
                         {"store", store},
                         {"has_copy", source != 0}});
  }
  if (!session.json)
    session.out << "These stores are removed for good: " << absl::StrJoin(lost, ", ") << ".\n"
                << LossText(shown.plan);
  TKV_ASSIGN_OR_RETURN(const bool is_wanted, Confirm(session, arguments));
  if (!is_wanted) return false;
  TKV_ASSIGN_OR_RETURN(const Recovery recovery, PlanRecovery(session, lost));
  if (LossText(recovery.plan) != LossText(shown.plan))
    return FailedPrecondition("the cluster has changed meanwhile; run the command again");
  carepb::RecoverRequest request;
  request.mutable_lost_stores()->Add(lost.begin(), lost.end());
  request.set_ids(static_cast<uint32_t>(2 * recovery.plan.pieces.size()));
  if (std::cmp_less_equal(recovery.plan.pieces.size(), control::kRebuiltRangesMax)) {
    for (const auto& piece : recovery.plan.pieces) *request.add_rebuilt() = piece.keys;
  }
  TKV_ASSIGN_OR_RETURN(const auto numbers, AskRegistrar(session, &Stub::Recover, request));
  if (std::cmp_not_equal(numbers.ids_size(), request.ids()))
    return Internal("the scheduler has sent too few ids");
  const absl::Status status = SendOrders(session, recovery, numbers);
  if (!status.ok()) return Annotate(status, "the recovery is incomplete, so run it again");
  return true;
}

}  // namespace

absl::StatusOr<bool> Confirm(Session& session, const Arguments& arguments) {
  if (arguments.is_confirmed || arguments.is_dry_run) return arguments.is_confirmed;
  if (session.in == nullptr) return InvalidArgument("a session cannot ask; add --yes or --dry-run");
  session.out.flush();
  session.err << "Type yes to continue: ";
  return absl::StripAsciiWhitespace(LinesOf(*session.in)().value_or("")) == "yes";
}

ExitCode RunRecoverScheduler(Session& session, const Arguments& arguments) {
  session.deadline.ForEachCall();  // The command waits for the user and for the servers.
  return Conclude(session, arguments, RecoverScheduler(session, arguments));
}

ExitCode RunRecoverStores(Session& session, const Arguments& arguments) {
  session.deadline.ForEachCall();  // The command waits for the user and for the servers.
  return Conclude(session, arguments, RecoverStores(session, arguments));
}

}  // namespace tinykv::ctl
