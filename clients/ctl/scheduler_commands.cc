#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "clients/ctl/ask_scheduler.h"
#include "clients/ctl/cluster_time.h"
#include "clients/ctl/cluster_view.h"
#include "clients/ctl/commands.h"
#include "clients/ctl/table.h"
#include "common/client/cluster_status.h"
#include "common/client/region_routes.h"
#include "common/storage/timestamp.h"

namespace tinykv::ctl {
namespace {

// Returns the addresses of all members, separated by commas.
absl::StatusOr<std::string> MemberAddresses(const Session& session) {
  TKV_ASSIGN_OR_RETURN(const auto scheduler, SchedulerConnection::Open(session.options));
  // If there is no leader, the members are known nevertheless.
  const absl::Status found = WaitForLeader(session, *scheduler);
  const schedulerpb::GetMembersResponse answer = scheduler->LastAnswer();
  std::string addresses;
  for (const schedulerpb::Member& member : answer.members()) {
    if (member.client_urls_size() == 0) continue;
    addresses += Concat(addresses.empty() ? "" : ",", AddressInUrl(member.client_urls(0)));
  }
  if (addresses.empty()) TKV_RETURN_IF_ERROR(found);
  return addresses;
}

// Returns the state of the Raft group in which the members keep their data.
absl::StatusOr<ClusterStatus> ReadMembers(const Session& session) {
  ClientOptions options = session.options;
  const absl::StatusOr<std::string> addresses = MemberAddresses(session);
  if (addresses.ok()) options.address = *addresses;
  absl::StatusOr<ClusterStatus> group = ReadClusterStatus(options);
  // During their first start, the members list no others, but tell their own state.
  const bool has_member =
      group.ok() && std::ranges::any_of(group->stores, IsScheduler, &StoreCondition::status);
  if (!has_member) TKV_RETURN_IF_ERROR(addresses.status());
  return group;
}

// Requests one timestamp.
absl::StatusOr<uint64_t> TakeTimestamp(const Session& session) {
  TKV_ASSIGN_OR_RETURN(const auto scheduler, SchedulerConnection::Open(session.options));
  TKV_RETURN_IF_ERROR(WaitForLeader(session, *scheduler));
  TKV_ASSIGN_OR_RETURN(const SchedulerConnection::Member* leader,
                       WaitFor(InlineExecutor(), scheduler->FindLeader()));
  grpc::ClientContext context;
  const Duration now = session.clock.Now();
  const Duration timeout = EndOfCall(session.options, now) - now;
  SetDeadline(context, timeout);
  const auto stream = leader->stub->Tso(&context);
  schedulerpb::TsoRequest request;
  request.mutable_header()->set_cluster_id(scheduler->cluster_id());
  request.set_count(1);
  schedulerpb::TsoResponse response;
  const bool has_answer = stream->Write(request) && stream->Read(&response);
  stream->WritesDone();
  const Attempt attempt = {.address = leader->address, .timeout = timeout};
  TKV_RETURN_IF_ERROR(StatusOfAttempt(attempt, stream->Finish(), nullptr));
  if (!has_answer) return Unavailable(leader->address, ": the scheduler has returned no timestamp");
  return ToNumber(response.timestamp());
}

}  // namespace

absl::Status RunOperatorList(Session& session, const Arguments& /*arguments*/) {
  TKV_ASSIGN_OR_RETURN(const auto running, AskScheduler(session, &SchedulerRpcs::GetAllOperators));
  std::vector<TableRow> rows = {{"region", "goal"}};
  for (const schedulerpb::GetOperatorResponse& one : running.operators()) {
    rows.push_back({Concat(one.region_id()), one.desc()});
    if (!session.json) continue;
    session.PrintJson({{"region", one.region_id()}, {"goal", one.desc()}});
  }
  if (!session.json) session.out << TableText(rows);
  return absl::OkStatus();
}

absl::StatusOr<ExitCode> RunSchedulerMembers(Session& session, const Arguments& /*arguments*/) {
  TKV_ASSIGN_OR_RETURN(const auto group, ReadMembers(session));
  std::vector<TableRow> rows = {{"member", "address", "role", "term", "applied", "lag"}};
  bool all_answer = true;
  for (const StoreCondition& store : group.stores) {
    const uint64_t id = store.store_id;
    const bool is_outside = std::ranges::any_of(group.regions, [id](const RegionLeader& region) {
      return region.store_id != 0 && PeerOnStore(region.region, id) == nullptr;
    });
    // The settings of the others may still name a member that was removed.
    if (!store.error.ok() && id != 0 && is_outside) continue;
    all_answer = all_answer && store.Works();
    TableRow& row = rows.emplace_back(TableRow{id == 0 ? "?" : Concat(id), store.address});
    nlohmann::ordered_json object = {{"member", id}, {"address", store.address}, {"trouble", ""}};
    // The group has only one region.
    const kvrpcpb::PeerStatus* peer =
        group.regions.empty() ? nullptr : FindWorkingPeer(store, group.regions.back().region_id);
    if (peer == nullptr) {
      const char* why = is_outside ? "is not a member" : "has no data yet";
      object["trouble"] = row.emplace_back(store.Works() ? why : TroubleOf(store));
    } else {
      const uint64_t lag = LagOf(group.regions.back(), *peer);
      row.insert(row.end(),
                 {peer->role(), Concat(peer->term()), Concat(peer->applied()), Concat(lag)});
      object.update({{"role", peer->role()},
                     {"term", peer->term()},
                     {"applied", peer->applied()},
                     {"lag", lag}});
    }
    if (session.json) session.PrintJson(object);
  }
  if (!session.json) session.out << TableText(rows);
  if (group.regions.empty() || group.regions.front().store_id == 0) {
    if (!session.json) session.err << "tinykv-ctl: no member leads; the command doctor says why\n";
    return ExitCode::kNotFound;
  }
  return all_answer ? ExitCode::kOk : ExitCode::kNotFound;
}

absl::Status RunSchedulerConfig(Session& session, const Arguments& arguments) {
  TKV_ASSIGN_OR_RETURN(const auto config, AskScheduler(session, &SchedulerRpcs::GetClusterConfig));
  metapb::Cluster cluster = config.cluster();
  if (arguments.replicas) {
    cluster.set_max_peer_count(*arguments.replicas);
    schedulerpb::PutClusterConfigRequest request;
    *request.mutable_cluster() = cluster;
    TKV_RETURN_IF_ERROR(AskScheduler(session, &SchedulerRpcs::PutClusterConfig, request).status());
  }
  if (session.json) {
    session.PrintJson({{"cluster", cluster.id()}, {"replicas", cluster.max_peer_count()}});
  } else {
    session.out << TableText(
        {{"cluster", Concat(cluster.id())}, {"replicas", Concat(cluster.max_peer_count())}});
  }
  return absl::OkStatus();
}

absl::Status RunTso(Session& session, const Arguments& arguments) {
  TKV_ASSIGN_OR_RETURN(const auto timestamp,
                       arguments.timestamp ? *arguments.timestamp : TakeTimestamp(session));
  const std::string time = DateText(timestamp);
  const uint64_t counter = timestamp & ((1 << kLogicalBits) - 1);
  // A given timestamp needs no cluster.
  if (!arguments.timestamp) {
    TKV_ASSIGN_OR_RETURN(const auto timeline,
                         ReadTimeline(session.options, session.clock, timestamp));
    const std::string doubt = DoubtAboutDate(timestamp, timeline);
    if (!doubt.empty() && !session.json) session.err << "tinykv-ctl: " << doubt << '\n';
  }
  if (session.json) {
    // Many programs read numbers in JSON as floating-point numbers, which would change this one.
    session.PrintJson({{"timestamp", Concat(timestamp)}, {"time", time}, {"counter", counter}});
  } else {
    session.out << TableText(
        {{"timestamp", Concat(timestamp)}, {"time", time}, {"counter", Concat(counter)}});
  }
  return absl::OkStatus();
}

}  // namespace tinykv::ctl
