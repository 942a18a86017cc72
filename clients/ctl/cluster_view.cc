#include "clients/ctl/cluster_view.h"

#include <algorithm>

#include "clients/ctl/ask_scheduler.h"
#include "clients/ctl/text_format.h"
#include "common/base/status.h"
#include "common/client/connection.h"
#include "common/client/raw_status.h"

namespace tinykv::ctl {

absl::StatusOr<ClusterStatus> ReadRegions(const Session& session) {
  TKV_ASSIGN_OR_RETURN(ClusterStatus cluster, ReadClusterStatus(session.options));
  if (!cluster.regions.empty()) return cluster;
  for (const StoreCondition& store : cluster.stores) {
    if (absl::IsUnimplemented(store.error)) {
      return FailedPrecondition("a store without replication has no regions: ",
                                MessageOf(store.error));
    }
    if (!store.error.ok()) return store.error;
    if (!store.status.stopped().empty()) return Unavailable(store.address, " ", TroubleOf(store));
  }
  return FailedPrecondition("no store has a region");
}

void NoteGroupOfScheduler(const Session& session, const ClusterStatus& cluster) {
  if (session.json || std::ranges::none_of(cluster.stores, IsScheduler, &StoreCondition::status))
    return;
  session.err << "tinykv-ctl: these are the scheduler's members; for the regions with data, give "
                 "--address a store from: store list\n";
}

std::string FindStoresOfScheduler(Session& session) {
  if (session.has_transactions) return "";
  // Give up early. The command itself then waits for the servers, and reports the error.
  ClientOptions options = session.options;
  options.attempts_max = 3;
  options.deadline = std::min<Duration>(options.deadline, std::chrono::milliseconds(1500));
  options.on_attempt = [&session](const std::string& address, const absl::Status& status) {
    session.deadline.NoteAttempt(status);
    if (absl::IsUnavailable(status)) session.silent_addresses.push_back(address);
  };
  const auto connection = Connection::Open(options);
  if (!connection.ok()) return "";
  const auto status =
      (*connection)->Call(&Connection::Rpcs::StoreStatus, kvrpcpb::StoreStatusRequest());
  if (absl::IsUnimplemented(status.status())) session.has_transactions = false;
  if (!status.ok()) session.silent_addresses.clear();  // No address is better than the others.
  if (absl::IsUnavailable(status.status()) || absl::IsDeadlineExceeded(status.status())) {
    session.first_error = status.status();
  }
  if (!RawStatusOf(status).ok()) return "";
  if (!IsScheduler(*status)) {
    session.has_transactions = status->has_transactions();
    return "";
  }
  schedulerpb::GetAllStoresRequest request;
  request.set_exclude_tombstone_stores(true);
  const auto all = AskScheduler(session, &SchedulerRpcs::GetAllStores, request);
  session.first_error = all.status();
  if (all.ok() && all->stores().empty()) {
    session.first_error = FailedPrecondition(
        "there is no store yet; start one with --cluster.scheduler ", session.options.address,
        " (but if this scheduler replaces a lost one, start no new store: name the old stores with "
        "--address)");
  }
  constexpr int kEnough = 16;  // Each store names the others.
  std::string addresses;
  for (int i = 0; all.ok() && i < std::min(all->stores_size(), kEnough); ++i) {
    addresses += Concat(i == 0 ? "" : ",", all->stores(i).address());
  }
  return addresses;
}

absl::Status CheckScheduler(const Session& session, const ClusterStatus& cluster) {
  const auto is_store = [](const StoreCondition& one) {
    return one.error.ok() && one.status.cluster_id() >> 63 == 0;
  };
  const auto store = std::ranges::find_if(cluster.stores, is_store);
  if (store == cluster.stores.end()) return absl::OkStatus();
  const auto answer = AskScheduler(session, &SchedulerRpcs::IsBootstrapped);
  if (absl::IsUnimplemented(answer.status())) return absl::OkStatus();
  if (!answer.ok())
    return Annotate(answer.status(), "the scheduler of these stores does not answer");
  if (answer->bootstrapped() && answer->header().cluster_id() == store->status.cluster_id())
    return absl::OkStatus();
  return FailedPrecondition("the scheduler does not know these stores");
}

absl::StatusOr<const RegionLeader*> FindRegion(const ClusterStatus& cluster, uint64_t id) {
  const RegionLeader* found = cluster.LeaderOf(id);
  if (found != nullptr) return found;
  return NotFound("there is no region ", id, "; the command region list shows all");
}

std::string TroubleOf(const StoreCondition& store) {
  if (store.error.ok()) {
    return store.status.stopped().empty() ? "" : Concat("has stopped: ", store.status.stopped());
  }
  std::string_view why = MessageOf(store.error);
  const std::string prefix = store.address + ": ";
  if (why.starts_with(prefix)) why.remove_prefix(prefix.size());
  return Concat(
      absl::IsUnimplemented(store.error) ? "does not report its state: " : "does not answer: ",
      why);
}

std::string StateText(const metapb::Store& store, const schedulerpb::StoreStatus& status) {
  if (store.state() == metapb::Tombstone) return "removed";
  const bool is_offline = store.state() == metapb::Offline;
  if (status.is_dead()) return is_offline ? "offline, dead" : "dead";
  // This is StoreLimits::silence_max, so the dashboard shows the same state.
  constexpr uint64_t kSilentSecondsMin = 30;
  if (status.silent_seconds() >= kSilentSecondsMin || status.stats().is_stopping()) {
    return is_offline ? "offline, silent" : "silent";
  }
  return Concat(is_offline ? "offline" : "up", status.stats().is_busy() ? ", busy" : "");
}

const kvrpcpb::PeerStatus* FindWorkingPeer(const StoreCondition& store, uint64_t region_id) {
  if (!TroubleOf(store).empty()) return nullptr;
  const auto& peers = store.status.peers();
  // A peer without members has not received the data yet.
  const auto found = std::find_if(peers.begin(), peers.end(), [&](const auto& peer) {
    return peer.region().id() == region_id && !peer.region().peers().empty();
  });
  return found == peers.end() ? nullptr : &*found;
}

bool MissesLeader(const RegionLeader& region, const kvrpcpb::PeerStatus& peer) {
  return region.store_id != 0 && peer.role() == "candidate";
}

uint64_t LagOf(const RegionLeader& region, const kvrpcpb::PeerStatus& peer) {
  return region.committed - std::min(region.committed, peer.applied());
}

std::string RangeText(std::string_view start, std::string_view end, size_t columns_max) {
  return Concat(start.empty() ? "start" : ShortKey(start, columns_max), " .. ",
                end.empty() ? "end" : ShortKey(end, columns_max));
}

}  // namespace tinykv::ctl
