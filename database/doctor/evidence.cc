#include "database/doctor/evidence.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_join.h"
#include "clients/ctl/cluster_view.h"
#include "database/ctl/operator_commands.h"
#include "database/recovery/rebuild.h"

namespace tinykv::ctl {
namespace {

using Addresses = std::vector<std::string>;

// Each server tells of the others, so a few of them are enough.
constexpr int kWitnesses = 3;
constexpr size_t kFirstAddressesMax = 16;

// Returns options whose calls take at most this share of the time that is left.
ClientOptions ShareOfTime(const Session& session, int percent, Addresses addresses = {}) {
  ClientOptions options = session.options;
  const Duration left = session.deadline.limit().end() - SystemClock().Now();
  options.deadline = std::min(
      options.deadline, std::max<Duration>(left / 100 * percent, std::chrono::milliseconds(1)));
  std::erase_if(addresses, [](const std::string& one) { return !CheckStoreAddress(one).ok(); });
  addresses.resize(std::min(addresses.size(), kFirstAddressesMax));
  if (!addresses.empty()) options.address = absl::StrJoin(addresses, ",");
  return options;
}

absl::StatusOr<carepb::HealthReport> AskForHealth(const Session& session,
                                                  const std::string& address, int percent) {
  return control::ControlClient(ShareOfTime(session, percent))
      .Ask(address, &control::ControlClient::Stub::GetHealth, carepb::HealthRequest());
}

// Returns the addresses of the living members of the scheduler, that of the leader first.
Addresses LivingMembers(const control::HealthMap& servers) {
  Addresses found;
  Addresses stalled;  // A call to one of these may take all the time.
  for (const auto& [server, health] : servers) {
    if (!server.is_scheduler) continue;
    Addresses& list = control::StateOf(health) == control::State::kStalled ? stalled : found;
    list.insert(health.leads() ? list.begin() : list.end(), health.server().address());
  }
  found.insert(found.end(), stalled.begin(), stalled.end());
  return found;
}

bool HasAnswer(const ClusterStatus& servers) {
  return std::ranges::any_of(servers.stores,
                             [](const StoreCondition& one) { return one.error.ok(); });
}

void GatherHealth(const Session& session, const ClusterStatus& servers, bool are_schedulers,
                  Evidence& evidence) {
  control::HealthMap& known = evidence.health;
  int asked = 0;
  for (const StoreCondition& one : servers.stores) {
    const control::ServerId server = {are_schedulers, one.store_id};
    if (!one.error.ok()) continue;
    if (++asked <= kWitnesses || !known.contains(server)) {
      const auto report = AskForHealth(session, one.address, 30);
      if (report.ok()) control::AddReport(*report, known);
      // A student's server has no more to tell.
      if (!known.contains(server) && !absl::IsUnimplemented(report.status()))
        evidence.later_error.Update(report.status());
    }
    if (!known.contains(server)) known[server].mutable_server()->set_address(one.address);
    // The status is a second newer than the health.
    *known[server].mutable_findings() = one.status.findings();
  }
  // A server whose disk hangs tells no status, but still its health.
  for (const StoreCondition& one : servers.stores) {
    if (!known.empty() || ++asked > kWitnesses) return;
    if (const auto report = AskForHealth(session, one.address, 20); report.ok())
      control::AddReport(*report, known);
  }
}

absl::Status AskLeadingScheduler(const Session& session, Evidence& evidence) {
  TKV_ASSIGN_OR_RETURN(const auto all, AskScheduler(session, &SchedulerRpcs::GetAllStores));
  if (!all.stores().empty()) evidence.has_scheduler = true;
  evidence.stores.assign(all.stores().begin(), all.stores().end());
  TKV_ASSIGN_OR_RETURN(evidence.has_unfinished_restore, HasUnfinishedRestore(session));
  if (all.stores().empty()) return absl::OkStatus();  // It is a standalone server.
  TKV_ASSIGN_OR_RETURN(const auto config, AskScheduler(session, &SchedulerRpcs::GetClusterConfig));
  evidence.replicas = static_cast<int>(config.cluster().max_peer_count());
  TKV_ASSIGN_OR_RETURN(evidence.registrar,
                       AskRegistrar(session, &control::ControlClient::Stub::Examine));
  evidence.blocking_hold = DescribeBlockingHold(session);
  TKV_ASSIGN_OR_RETURN(evidence.late_backups, DescribeLateBackups(session));
  TKV_ASSIGN_OR_RETURN(evidence.faulty_backups, DescribeFaultyBackups(session));
  return absl::OkStatus();
}

// `servers` may be members or stores. All know the members, even while none leads.
absl::Status GatherMembers(const Session& session, const Addresses& servers, Evidence& evidence) {
  TKV_ASSIGN_OR_RETURN(const auto connection,
                       SchedulerConnection::Open(ShareOfTime(session, 100, servers)));
  const auto leader = WaitFor(InlineExecutor(), connection->FindLeader());
  const schedulerpb::GetMembersResponse answer = connection->LastAnswer();
  Addresses members;
  std::map<std::string, uint64_t> ids;
  for (const schedulerpb::Member& member : answer.members()) {
    if (member.client_urls().empty()) continue;
    ids[members.emplace_back(AddressInUrl(member.client_urls(0)))] = member.member_id();
  }
  if (members.empty()) return leader.status();
  TKV_ASSIGN_OR_RETURN(evidence.members, ReadClusterStatus(ShareOfTime(session, 50, members)));
  for (StoreCondition& member : evidence.members.stores) {
    if (member.store_id == 0) member.store_id = ids[member.address];
  }
  GatherHealth(session, evidence.members, /*are_schedulers=*/true, evidence);
  return absl::OkStatus();
}

void GatherScheduler(const Session& session, Evidence& evidence) {
  Addresses servers = LivingMembers(evidence.health);
  evidence.has_scheduler = !servers.empty();
  for (const StoreCondition& store : evidence.cluster.stores) {
    if (store.error.ok()) servers.push_back(store.address);
  }
  if (servers.empty()) return;
  const ClientOptions options = ShareOfTime(session, 50, servers);
  const Session there = session.With(session.client, options);
  evidence.scheduler_error = CheckScheduler(there, evidence.cluster);
  if (!evidence.scheduler_error.ok()) {
    evidence.has_scheduler = true;
  } else if (const absl::Status status = AskLeadingScheduler(there, evidence);
             !absl::IsUnimplemented(status)) {
    evidence.later_error.Update(status);
    // CheckScheduler() has asked nothing if no store answers.
    if (evidence.stores.empty() && !HasAnswer(evidence.cluster))
      evidence.scheduler_error = Annotate(status, "the scheduler does not answer");
  }
  if (evidence.has_scheduler)
    evidence.later_error.Update(GatherMembers(session, servers, evidence));
}

// Asks the servers at `addresses`, by default those of the session, and all that they name.
absl::Status GatherServers(const Session& session, const Addresses& addresses, Evidence& evidence) {
  TKV_ASSIGN_OR_RETURN(evidence.cluster, ReadClusterStatus(ShareOfTime(session, 40, addresses)));
  for (const StoreCondition& one : evidence.cluster.stores) {
    const bool is_refused =
        absl::IsUnauthenticated(one.error) || absl::IsPermissionDenied(one.error);
    if (is_refused && !HasAnswer(evidence.cluster)) return one.error;
  }
  const bool are_members =
      std::ranges::any_of(evidence.cluster.stores, IsScheduler, &StoreCondition::status);
  GatherHealth(session, evidence.cluster, are_members, evidence);
  if (are_members) {
    // GatherMembers() learns nothing from schedulers that still wait for each other.
    evidence.members = std::exchange(evidence.cluster, ClusterStatus());
    std::erase_if(evidence.members.stores,
                  [](const StoreCondition& one) { return one.store_id == 0; });
  }
  // Others may know which server has an address that is silent.
  std::vector<StoreCondition>& stores = evidence.cluster.stores;
  for (const auto& [server, health] : evidence.health) {
    const auto silent =
        std::ranges::find(stores, health.server().address(), &StoreCondition::address);
    if (silent == stores.end() || silent->store_id != 0) continue;
    silent->store_id = server.id;
    if (server.is_scheduler) stores.erase(silent);
  }
  return absl::OkStatus();
}

// The first answers may come from schedulers, or from stores that have just started and know no
// others.
absl::Status GatherHeardStores(const Session& session, Evidence& evidence) {
  const std::vector<StoreCondition>& asked = evidence.cluster.stores;
  Addresses addresses;
  for (const auto& [server, health] : evidence.health) {
    if (server.is_scheduler || std::ranges::count(asked, server.id, &StoreCondition::store_id) > 0)
      continue;
    addresses.push_back(health.server().address());
  }
  if (addresses.empty()) return absl::OkStatus();
  for (const StoreCondition& one : asked) addresses.push_back(one.address);
  return GatherServers(session, addresses, evidence);
}

absl::Status GatherStores(const Session& session, Evidence& evidence) {
  absl::Status status = GatherServers(session, {}, evidence);
  if (status.ok()) status = GatherHeardStores(session, evidence);
  if (!evidence.cluster.stores.empty()) return status;
  // The scheduler hears no store, or is a student's and does not tell.
  const ClientOptions options = ShareOfTime(session, 40);
  Session first = session.With(session.client, options);
  const auto stores = ParseStoreAddresses(FindStoresOfScheduler(first));
  if (absl::IsFailedPrecondition(first.first_error)) {
    if (evidence.members.stores.empty()) return first.first_error;
    evidence.lone_scheduler = session.options.address;
  }
  return stores.ok() ? GatherServers(session, *stores, evidence) : status;
}

}  // namespace

absl::StatusOr<Evidence> GatherEvidence(const Session& session) {
  Evidence evidence;
  TKV_RETURN_IF_ERROR(GatherStores(session, evidence));
  GatherScheduler(session, evidence);
  TKV_RETURN_IF_ERROR(GatherHeardStores(session, evidence));
  for (const metapb::Store& store : evidence.stores) {
    if (store.state() != metapb::Tombstone) continue;
    evidence.health.erase({.id = store.id()});
    std::erase_if(evidence.cluster.stores,
                  [&](const StoreCondition& one) { return one.store_id == store.id(); });
  }
  // A peer that waits for its data does not know its region.
  for (ClusterStatus* all : {&evidence.cluster, &evidence.members})
    std::erase_if(all->regions, [](const RegionLeader& one) { return one.region.peers().empty(); });
  return evidence;
}

std::vector<metapb::Region> MissingKeys(const ClusterStatus& cluster) {
  std::vector<metapb::Region> known;
  for (const RegionLeader& region : cluster.regions) known.push_back(region.region);
  return control::Without(metapb::Region(), known);
}

}  // namespace tinykv::ctl
