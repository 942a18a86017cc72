#include "tests/simulation/pauses.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/client/cluster_status.h"
#include "tests/simulation/clients/shift.h"
#include "tests/simulation/lasting/sickness.h"
#include "tests/simulation/operations.h"
#include "tests/simulation/settings.h"
#include "tests/simulation/watches/running_stores.h"

namespace tinykv::simulation {
namespace {

constexpr char kPausedKey[] = "paused/key";

// Returns the server that has the lease of a region, or null. Region 0 is the scheduler's group.
Host* FindLeaseHolder(Cluster& cluster, uint64_t region) {
  for (const RunningStore* running : cluster.running_stores().All()) {
    if (running->store == nullptr || running->is_scheduler() != (region == 0)) continue;
    const auto view = running->store->views().Find(region);
    if (view != nullptr && view->HoldsLease(running->environment.clock.Now())) {
      return &cluster.HostOf(running->process);
    }
  }
  return nullptr;
}

// Pauses `leader` during `meanwhile`. Then runs all `clients` at once, while the leader hears
// nothing from the others of its `group`, and so still believes in its lease.
void AskAfterPause(Cluster& cluster, Host& leader, const std::vector<Host*>& group,
                   const std::function<void()>& meanwhile,
                   const std::vector<std::function<void()>>& clients) {
  cluster.Log(Concat(leader.name(), " is paused until it is replaced"));
  std::function<void()> resume;
  RunInWorld(cluster, [&] { resume = PauseMachine(cluster, leader, /*misses_pause=*/true); });
  // The partition begins now, so that no message of the new leader waits for the old one.
  std::vector<std::vector<sim::NodeId>> sides(2);
  for (const Host* member : group) sides[member == &leader ? 0 : 1].push_back(member->node());
  RunInWorld(cluster, [&] { cluster.world().network().Partition(sides); });
  meanwhile();
  RunInWorld(cluster, resume);
  {
    const auto threads =
        MakeThreadExecutor({.threads = static_cast<int>(clients.size()), .name = "old-clients"});
    for (const auto& client : clients) threads->Post(client);
  }
  RunInWorld(cluster, [&] { cluster.world().network().RepairAll(); });
}

void ReadAtPausedStore(Cluster& cluster) {
  using Value = absl::StatusOr<std::optional<std::string>>;
  std::string written;
  const auto write = [&] {
    written += '+';
    const auto put = [&](blocking::Transaction& txn) {
      txn.Put(kPausedKey, written);
      return absl::OkStatus();
    };
    Insist(cluster, "write beside a pause", [&] {
      TKV_RETURN_IF_ERROR(blocking::Run(*OpenDatabase(cluster), put).status());
      return RawClient::Open(cluster.OptionsOfClient()).value()->Put(kPausedKey, written);
    });
  };
  std::vector<std::function<void()>> readers;
  const auto add_reader = [&](const char* name, std::function<Value()> get) {
    readers.emplace_back([&, name, get = std::move(get)] {
      Insist(cluster, Concat("finish ", name), [&]() -> absl::Status {
        TKV_ASSIGN_OR_RETURN(const auto value, get());
        if (value != written) Found(name, " has missed a write, because a clock missed a pause");
        return absl::OkStatus();
      });
    });
  };
  add_reader("a read from a snapshot", [database = OpenDatabase(cluster)]() -> Value {
    TKV_ASSIGN_OR_RETURN(const blocking::Snapshot now, blocking::Read(*database));
    return now.Get(kPausedKey);
  });
  add_reader("a lone read",
             [database = OpenDatabase(cluster)] { return blocking::Get(*database, kPausedKey); });
  const std::shared_ptr<RawClient> raw = RawClient::Open(cluster.OptionsOfClient()).value();
  add_reader("a raw read", [raw] { return raw->Get(kPausedKey); });

  write();
  for (const auto& reader : readers) reader();  // Now they know the leader.
  const auto status = ReadClusterStatus(cluster.OptionsOfClient());
  const RegionLeader* region = status.ok() ? status->FindKey(kPausedKey) : nullptr;
  Host* leader = region != nullptr ? FindLeaseHolder(cluster, region->region_id) : nullptr;
  if (leader == nullptr || TrustsClock(cluster, *leader)) return;
  AskAfterPause(cluster, *leader, cluster.stores(), write, readers);
}

// AnswerWatch notices a timestamp that is older than an earlier one.
void AskPausedScheduler(Cluster& cluster) {
  const auto taker = [&cluster]() -> std::function<void()> {
    return [&cluster, database = OpenDatabase(cluster)] {
      Insist(cluster, "take a timestamp beside a pause",
             [&] { return blocking::Read(*database).status(); });
    };
  };
  const std::function<void()> old_client = taker();
  old_client();
  Host* leader = FindLeaseHolder(cluster, 0);
  if (leader == nullptr || TrustsClock(cluster, *leader)) return;
  AskAfterPause(cluster, *leader, cluster.schedulers(), taker(), {old_client});
}

}  // namespace

bool TrustsClock(Cluster& cluster, Host& server) {
  // A server that is starting may not have drawn its settings yet.
  return !server.process().is_serving || cluster.settings().Of(server).raft.lease;
}

std::function<void()> PauseMachine(Cluster& cluster, Host& host, bool misses_pause) {
  cluster.world().Pause(host.node());
  return [&cluster, &host, misses_pause, began = host.machine().clock().Now()] {
    if (misses_pause) {
      cluster.Log(Concat("the clock of ", host.name(), " has missed the pause"));
      host.process().MissPause(host.machine().clock().Now() - began);
    }
    cluster.world().Resume(host.node());
  };
}

void CheckReadsAtPausedLeaders(Cluster& cluster) {
  ReadAtPausedStore(cluster);
  if (cluster.schedulers().size() > 1) AskPausedScheduler(cluster);
}

}  // namespace tinykv::simulation
