#include "tests/simulation/rolling_change.h"

#include <algorithm>
#include <string>
#include <vector>

#include "common/client/cluster_status.h"
#include "tests/simulation/clients/shift.h"
#include "tests/simulation/clients/txn_client.h"
#include "tests/simulation/goals.h"
#include "tests/simulation/lasting/sickness.h"
#include "tests/simulation/settings.h"

namespace tinykv::simulation {
namespace {

// The trials use the keys from kTrialStart to kTrialEnd.
constexpr char kTrialStart[] = "limits/";
constexpr char kTrialEnd[] = "limits0";

void RestartWithUsualFlags(Cluster& cluster, Host& server) {
  Insist(cluster, "start " + server.name(), [&] {
    return server.process().is_serving ? absl::OkStatus() : Unavailable("it does not serve");
  });
  cluster.settings().EndChange(server);
  StopAndWait(server);
  RunInWorld(cluster, [&] { server.Start(); });
  Thread::Await([&] { return server.process().is_ready; }, std::chrono::seconds(10));
}

// Returns whether `store` has become the leader of the trials' keys.
bool MakeLeader(Cluster& cluster, const Host& store) {
  const auto status = ReadClusterStatus(cluster.OptionsOfClient());
  const RegionLeader* region = status.ok() ? status->FindKey(kTrialStart) : nullptr;
  if (region == nullptr) return false;
  const auto found = std::ranges::find(status->stores, store.address(), &StoreCondition::address);
  return found != status->stores.end() &&
         RunCtl(cluster, Concat("region transfer ", region->region_id, ' ', found->store_id)).ok();
}

// Returns the store with the lowest value of a limit, or null if none is below that of `changed`.
const Host* FindLowest(Cluster& cluster, const Host& changed,
                       uint64_t ServerConfig::Limits::*limit) {
  const auto limit_of = [&](const Host* store) {
    return cluster.settings().Of(*store).limits.*limit;
  };
  const Host* lowest = std::ranges::min(cluster.stores(), {}, limit_of);
  return limit_of(lowest) < limit_of(&changed) ? lowest : nullptr;
}

// Writes a value that is larger than the largest request of another store.
void TryLargeValue(Cluster& cluster, const Host& changed) {
  const Host* lowest = FindLowest(cluster, changed, &ServerConfig::Limits::message_bytes);
  if (lowest == nullptr || !MakeLeader(cluster, changed)) return;
  const std::string value(cluster.settings().Of(*lowest).limits.message_bytes, '.');
  const auto database = OpenDatabase(cluster);
  const auto put = [&](const std::string& bytes) {
    const auto write = [&](blocking::Transaction& txn) {
      txn.Put(Concat(kTrialStart, "large"), bytes);
      return absl::OkStatus();
    };
    return blocking::Run(*database, write).status();
  };
  // The client must know the leader, because a store with a lower limit would refuse the request.
  Insist(cluster, "write before a large value", [&] { return put("."); });
  const absl::Status written = put(value);  // It may be refused.
  cluster.Log(Concat("a put of ", value.size(), " bytes: ", written.ToString()));
  Insist(cluster, "write after a large value", [&] { return put("."); });
  Insist(cluster, "copy a large value to all replicas", [&] { return CheckCopies(cluster); });
}

// Leaves a lock whose key is longer than the longest one that another store accepts.
void TryLongKeys(Cluster& cluster, const Host& changed) {
  const Host* lowest = FindLowest(cluster, changed, &ServerConfig::Limits::key_bytes);
  if (lowest == nullptr || !MakeLeader(cluster, changed)) return;
  const std::string key =
      kTrialStart + std::string(cluster.settings().Of(*lowest).limits.key_bytes, 'k');
  const absl::Status written =
      AbandonCommit(cluster, {{key + '1', "first"}, {key + '2', "last"}}, Abandon::kSecondaries);
  if (!written.ok() || !MakeLeader(cluster, *lowest)) return;
  const auto database = OpenDatabase(cluster);
  Insist(cluster, "resolve the lock of a long key", [&]() -> absl::Status {
    TKV_ASSIGN_OR_RETURN(const blocking::Snapshot now, blocking::Read(*database));
    absl::Status read = ReadRange(now, kTrialStart, kTrialEnd).status();
    if (absl::IsInvalidArgument(read)) Found("a scan has failed: ", MessageOf(read));
    return read;
  });
}

// Cuts off the store with the longest election timeout while it leads. The watches check that its
// lease ends before that of the next leader begins.
void TryLongestTimeout(Cluster& cluster) {
  const auto timeout_of = [&](const Host* store) {
    const ServerConfig::Raft& raft = cluster.settings().Of(*store).raft;
    return std::chrono::milliseconds(raft.tick_ms * raft.election_ticks);
  };
  const auto [shortest, longest] = std::ranges::minmax(cluster.stores(), {}, timeout_of);
  if (timeout_of(shortest) == timeout_of(longest) || !MakeLeader(cluster, *longest)) return;
  Thread::Sleep(timeout_of(longest) / 2);  // So a round of heartbeats has begun its lease.
  std::vector<std::vector<sim::NodeId>> sides(2);
  for (const Host* store : cluster.stores())
    sides[store == longest ? 0 : 1].push_back(store->node());
  cluster.Log(Concat(longest->name(), " is cut off from the other stores"));
  RunInWorld(cluster, [&] { cluster.world().network().Partition(sides); });
  Thread::Sleep(timeout_of(longest));
  RunInWorld(cluster, [&] { cluster.world().network().RepairAll(); });
  Thread::Sleep(2 * timeout_of(longest));  // The next trial must see who leads now.
}

}  // namespace

void FinishRollingChange(Cluster& cluster) {
  for (Host* scheduler : cluster.schedulers()) RestartWithUsualFlags(cluster, *scheduler);
  const bool has_space = cluster.plan().disk_bytes == 0;
  for (Host* store : cluster.stores()) {
    RestartWithUsualFlags(cluster, *store);
    if (store != cluster.stores().front()) continue;
    TryLongestTimeout(cluster);
    if (!has_space) continue;
    TryLargeValue(cluster, *store);
    TryLongKeys(cluster, *store);
  }
  cluster.settings().EndChange();
  cluster.Note(Feature::kUnequalSettings, Duration(0));
  if (!has_space) return;
  const auto erase = [](blocking::Transaction& txn) {
    return txn.DeleteRange(kTrialStart, kTrialEnd);
  };
  Insist(cluster, "delete the large value and the long keys",
         [&] { return blocking::Run(*OpenDatabase(cluster), erase).status(); });
}

}  // namespace tinykv::simulation
