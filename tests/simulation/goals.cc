#include "tests/simulation/goals.h"

#include <algorithm>
#include <atomic>
#include <set>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "clients/ctl/cluster_time.h"
#include "common/base/key_codec.h"
#include "common/base/read_budget.h"
#include "common/client/cluster_status.h"
#include "common/client/key_at_bound.h"
#include "common/client/raw_client.h"
#include "common/storage/timestamp.h"
#include "database/client/cluster_caller.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage3-multiraft/scheduler/service/etcd_calls.h"
#include "tests/simulation/clients/shift.h"
#include "tests/simulation/system/call.h"
#include "tests/simulation/watches/answer_watch.h"
#include "tests/simulation/watches/running_stores.h"

namespace tinykv::simulation {
namespace {

constexpr int kCopies = 3;

// The shared keys and the raw keys of all shifts, and the stores' own records, need less than this.
constexpr uint64_t kRestBytesMax = 64 << 10;

// Returns the regions as the living stores see them.
absl::StatusOr<ClusterStatus> ReadRegions(Cluster& cluster) {
  TKV_ASSIGN_OR_RETURN(ClusterStatus status, ReadClusterStatus(cluster.OptionsOfClient()));
  std::erase_if(status.stores,
                [&](const StoreCondition& store) { return !cluster.HasStoreAt(store.address); });
  for (const StoreCondition& store : status.stores) TKV_RETURN_IF_ERROR(store.error);
  if (status.regions.empty()) return Unavailable("there is no region");
  return status;
}

absl::Status CheckCopiesOf(const RegionLeader& region, const ClusterStatus& status) {
  const std::string name = Concat("region ", region.region_id);
  if (region.store_id == 0) return Unavailable(name, " has no leader");
  std::set<uint64_t> missing;
  for (const metapb::Peer& peer : region.region.peers()) {
    if (peer.is_learner()) return Unavailable(name, " has a learner on store ", peer.store_id());
    missing.insert(peer.store_id());
  }
  if (missing.size() != kCopies) return Unavailable(name, " has ", Counted(missing.size(), "peer"));
  for (const StoreCondition& store : status.stores) {
    for (const kvrpcpb::PeerStatus& peer : store.status.peers()) {
      if (peer.region().id() != region.region_id) continue;
      if (missing.erase(store.store_id) == 0) {
        return Unavailable("store ", store.store_id, " keeps a removed peer of ", name);
      }
      if (peer.applied() < region.committed) {
        return Unavailable(name, " lags behind on store ", store.store_id);
      }
    }
  }
  return missing.empty() ? absl::OkStatus()
                         : Unavailable("store ", *missing.begin(), " lacks ", name);
}

absl::Status FindStrayData(lsm::DB& kv, const raftstore::Peers& peers) {
  for (lsm::ColumnFamilyId family = 0; family < kColumnFamilyNames.size(); ++family) {
    const auto at = kv.NewIterator({.fill_cache = false}, family);
    const auto has_key = [&](const auto& entry) {
      return entry.second->HasRegion() && raftstore::Contains(entry.second->region(), at->key());
    };
    for (at->SeekToFirst(); at->Valid(); at->Next()) {
      if (std::ranges::none_of(peers, has_key))
        return Unavailable("the record ", Quote(at->key()), " is outside of all regions");
    }
    TKV_RETURN_IF_ERROR(at->status());
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckCopies(Cluster& cluster) {
  TKV_ASSIGN_OR_RETURN(const ClusterStatus status, ReadRegions(cluster));
  for (const RegionLeader& region : status.regions)
    TKV_RETURN_IF_ERROR(CheckCopiesOf(region, status));
  for (const StoreCondition& store : status.stores) {
    for (const kvrpcpb::PeerStatus& peer : store.status.peers()) {
      if (status.LeaderOf(peer.region().id()) != nullptr) continue;
      return Unavailable("store ", store.store_id, " keeps the ended region ", peer.region().id());
    }
  }
  return absl::OkStatus();
}

absl::Status CheckRoutes(Cluster& cluster) {
  TKV_ASSIGN_OR_RETURN(const ClusterStatus status, ReadRegions(cluster));
  ranges::ClusterCaller caller(cluster.OptionsOfClient());
  schedulerpb::ScanRegionsRequest request;
  schedulerpb::ScanRegionsResponse told;
  const char* const path = "/schedulerpb.Scheduler/ScanRegions";
  TKV_RETURN_IF_ERROR(WaitFor(InlineExecutor(), caller.AskScheduler(path, request, told)));
  for (int i = 0; i < told.regions_size(); ++i) {
    metapb::Region& region = *told.mutable_regions(i);
    for (std::string* bound : {region.mutable_start_key(), region.mutable_end_key()}) {
      TKV_ASSIGN_OR_RETURN(*bound, KeyAtBound(*bound));
    }
    const RegionLeader* const real = status.LeaderOf(region.id());
    if (real == nullptr) return Unavailable("the scheduler keeps region ", region.id());
    const std::string known =
        Concat(region.ShortDebugString(), " led on store ", told.leaders(i).store_id());
    const std::string current =
        Concat(real->region.ShortDebugString(), " led on store ", real->store_id);
    if (known != current) return Unavailable("the scheduler has ", known, " instead of ", current);
  }
  if (std::ssize(status.regions) != told.regions_size()) {
    return Unavailable("the scheduler lacks a region");
  }
  // Our stores get their ids with another call. AnswerWatch checks that these are new.
  schedulerpb::AskSplitRequest split;
  *split.mutable_region() = told.regions(0);
  schedulerpb::AskSplitResponse ids;
  TKV_RETURN_IF_ERROR(WaitFor(InlineExecutor(),
                              caller.AskScheduler("/schedulerpb.Scheduler/AskSplit", split, ids)));
  if (ids.new_peer_ids_size() == split.region().peers_size()) return absl::OkStatus();
  return Unavailable("the scheduler gives the wrong number of ids for a split");
}

absl::Status CheckSplits(Cluster& cluster, const Pairs& data) {
  TKV_ASSIGN_OR_RETURN(const ClusterStatus status, ReadRegions(cluster));
  std::map<uint64_t, uint64_t> bytes_by_region;
  for (const auto& [key, value] : data) {
    const RegionLeader* const region = status.FindKey(key);
    if (region == nullptr) return Unavailable("no region has the key ", Quote(key));
    bytes_by_region[region->region_id] += value.size();
  }
  // A store only estimates the size.
  const uint64_t bytes_max = cluster.plan().region_bytes * 3 / 2;
  for (const auto& [id, bytes] : bytes_by_region) {
    if (bytes > bytes_max) return Unavailable("region ", id, " has ", bytes, " bytes of values");
  }
  return absl::OkStatus();
}

absl::Status CheckMerges(Cluster& cluster) {
  TKV_ASSIGN_OR_RETURN(const ClusterStatus status, ReadRegions(cluster));
  if (status.regions.size() == 1) return absl::OkStatus();
  return Unavailable("there are ", status.regions.size(), " regions");
}

absl::Status CheckRest(Cluster& cluster) {
  std::string first;
  // Each region reports every 10 s.
  for (const Duration end = cluster.Now() + std::chrono::seconds(25); cluster.Now() < end;
       Thread::Sleep(std::chrono::seconds(5))) {
    TKV_ASSIGN_OR_RETURN(const ClusterStatus status, ReadRegions(cluster));
    std::string regions;
    for (const RegionLeader& led : status.regions)
      regions += Concat(led.region.ShortDebugString(), " in term ", led.term, '\n');
    if (first.empty()) first = regions;
    if (regions != first) return Unavailable("the regions were\n", first, "and are\n", regions);
  }
  return absl::OkStatus();
}

absl::Status CheckNoStrayData(Cluster& cluster) {
  for (const RunningStore* running : cluster.running_stores().All()) {
    if (running->is_scheduler()) continue;
    std::optional<absl::Status> found;
    running->store->Inspect([&](const raftstore::Peers& peers) {
      found = FindStrayData(running->environment.engines.kv, peers);
    });
    Thread::Await([&] { return found.has_value(); });
    TKV_RETURN_IF_ERROR(Annotate(*found, running->process.name()));
  }
  return absl::OkStatus();
}

absl::Status CheckNoLocks(Cluster& cluster) {
  const std::unique_ptr<RawClient> client = RawClient::Open(cluster.OptionsOfClient()).value();
  TKV_ASSIGN_OR_RETURN(const auto locks, client->Records().Scan("", 1, ColumnFamily::kLock));
  return locks.empty() ? absl::OkStatus() : Unavailable(Quote(locks.front().key), " is locked");
}

absl::Status CheckHandover(Cluster& cluster, Database& database) {
  const std::string key = "handover/contended";
  const auto lock = [](Transaction& txn, const std::string& locked) {
    return WaitFor(InlineExecutor(), txn.GetForUpdate(locked)).status();
  };
  TKV_ASSIGN_OR_RETURN(auto first, WaitFor(InlineExecutor(), database.Begin()));
  TKV_ASSIGN_OR_RETURN(const auto next, WaitFor(InlineExecutor(), database.Begin()));
  TKV_RETURN_IF_ERROR(lock(*first, key));
  TKV_RETURN_IF_ERROR(lock(*next, "handover/primary"));  // Heartbeats would store this lock.
  // With orderly stops, the leader gets its signal while the lock is only in its memory.
  Host* leader = nullptr;
  if (cluster.plan().Has(Feature::kOrderlyStop)) {
    TKV_ASSIGN_OR_RETURN(const ClusterStatus status, ReadRegions(cluster));
    const RegionLeader* const region = status.FindKey(key);
    for (const StoreCondition& store : status.stores) {
      if (region == nullptr || store.store_id != region->store_id) continue;
      leader = *std::ranges::find(cluster.stores(), store.address, &Host::address);
    }
    if (leader == nullptr) return Unavailable(Quote(key), " has no leader");
  }
  const auto timer = MakeThreadExecutor({.name = "first"});
  timer->PostAfter(std::chrono::milliseconds(700), [ended = std::move(first)] {});
  TKV_RETURN_IF_ERROR(lock(*next, key));
  if (leader != nullptr) {
    cluster.Log(Concat("orderly stop of ", leader->name(), ", which has a lock in memory"));
    const size_t starts = leader->starts();
    leader->on_exit = [&cluster, leader] {
      cluster.world().After({}, [leader] { leader->Start(); });
    };
    leader->process().SendStopSignal();
    const auto is_back = [&] { return leader->starts() > starts && leader->process().is_serving; };
    if (!Thread::Await(is_back, std::chrono::minutes(1)))
      Found(leader->name(), " does not restart");
  }
  Thread::Sleep(std::chrono::seconds(1));
  const std::unique_ptr<RawClient> client = RawClient::Open(cluster.OptionsOfClient()).value();
  TKV_ASSIGN_OR_RETURN(const auto stored,
                       client->Records().Scan(EncodeBytes(key), 1, ColumnFamily::kLock));
  if (!stored.empty() && stored.front().key == EncodeBytes(key)) return absl::OkStatus();
  return Unavailable("the lock of ", Quote(key), " is not stored");
}

absl::Status CheckLateRawPuts(Cluster& cluster) {
  const std::string key = "late/raw";
  ClientOptions options = cluster.OptionsOfClient();
  options.batches_requests = false;  // The network delays only single calls.
  const std::unique_ptr<RawClient> client = RawClient::Open(options).value();
  const std::unique_ptr<RawClient> other = RawClient::Open(options).value();
  auto& delay_of = cluster.network().delay_of;
  const absl::Cleanup restore = [&delay_of, usual = delay_of] { delay_of = usual; };
  for (const bool gives_up : {false, true}) {
    TKV_RETURN_IF_ERROR(client->Put(key, "first"));
    // An attempt that loses its connection arrives within its timeout.
    const Duration arrival = cluster.Now() + (gives_up ? options.deadline + std::chrono::seconds(1)
                                                       : options.deadline / 5);
    bool holds = true;
    delay_of = [&](Call& call) {
      if (!holds || !call.path().ends_with("/RawPut")) return Duration::zero();
      holds = gives_up;
      if (!gives_up) cluster.world().After({}, [broken = call.connection()] { broken->Break(); });
      return std::max(arrival - cluster.Now(), Duration::zero());
    };
    const absl::Status late = client->Put(key, "late");
    delay_of = nullptr;
    if (!gives_up) TKV_RETURN_IF_ERROR(late);
    TKV_RETURN_IF_ERROR((gives_up ? other : client)->Put(key, "newest"));
    Thread::Sleep(std::max(arrival - cluster.Now(), Duration::zero()) + std::chrono::seconds(1));
    TKV_ASSIGN_OR_RETURN(const auto value, other->Get(key));
    if (value != "newest") Found("a late raw put has overwritten a newer value");
  }
  return client->Delete(key);
}

absl::Status CheckNoStarvation(Cluster& cluster) {
  const auto change = [](blocking::Transaction& txn) {
    for (const char* key : {"a/busy", "z/busy"}) txn.Put(key, Concat(txn.timestamp()));
    return absl::OkStatus();
  };
  const std::shared_ptr<Database> rival = OpenDatabase(cluster);
  const Duration began = cluster.Now();
  TKV_RETURN_IF_ERROR(blocking::Run(*rival, change).status());
  const Duration pause = std::chrono::milliseconds(30);
  const Duration slow =
      std::min<Duration>(3 * (cluster.Now() - began + pause), std::chrono::seconds(1));
  std::atomic<bool> is_over = false;
  absl::Status changed;
  auto thread = MakeThreadExecutor({.threads = 1, .name = "rival"});
  thread->Post([&] {
    while (!is_over.load()) {
      changed.Update(blocking::Run(*rival, change).status());
      Thread::Sleep(pause);
    }
  });
  const auto commit = blocking::RunWith(*OpenDatabase(cluster), IsolationLevel::kSerializable,
                                        [&](blocking::Transaction& txn) {
                                          TKV_RETURN_IF_ERROR(txn.Get("a/busy").status());
                                          TKV_RETURN_IF_ERROR(txn.Scan("z/b", "z/c").status());
                                          Thread::Sleep(slow);
                                          txn.Put("a/report", "written");
                                          return absl::OkStatus();
                                        });
  is_over = true;
  thread.reset();
  TKV_RETURN_IF_ERROR(commit.status());
  return changed;
}

absl::Status CheckLockOfBusyKeys(Cluster& cluster) {
  constexpr int kRivals = 4;
  const Keys keys = {"a/wanted/1", "a/wanted/2"};
  const std::shared_ptr<Database> rivals = OpenDatabase(cluster);
  // A rival is back in the queue before the other one releases their key.
  const Duration hold = std::chrono::milliseconds(100) + 8 * cluster.plan().network_delay;
  std::atomic<bool> is_over = false;
  auto threads = MakeThreadExecutor({.threads = kRivals, .name = "rival"});
  for (int i = 0; i < kRivals; ++i) {
    threads->Post([&, i] {
      const auto keep = [&](blocking::Transaction& txn) {
        absl::Status status = txn.Add(keys[i % 2], 1).status();
        Thread::Sleep(hold);
        return status;
      };
      while (!is_over.load() && blocking::Run(*rivals, keep).ok()) continue;
    });
    Thread::Sleep(hold / 2);
  }
  const auto commit = blocking::Run(*OpenDatabase(cluster), [&](blocking::Transaction& txn) {
    return txn.GetManyForUpdate(keys).status();
  });
  is_over = true;
  threads.reset();
  return commit.status();
}

absl::Status CheckLongReads(Cluster& cluster) {
  // A reverse scan and GetMany() need two seeks for each key, and so twice their budget.
  Keys keys;
  while (keys.size() * ReadBudget::kStepsOfSeek < ReadBudget::kSteps) {
    keys.push_back(Concat("a/long/", 10'000 + keys.size()));
  }
  const std::vector<KeyValue> both_ends = {{keys.back(), "last"}, {keys.front(), "first"}};
  const std::shared_ptr<Database> database = OpenDatabase(cluster);
  const auto write = [&](blocking::Transaction& txn) {
    for (const std::string& key : keys) txn.Delete(key);
    for (const KeyValue& pair : both_ends) txn.Put(pair.key, pair.value);
    return absl::OkStatus();
  };
  TKV_RETURN_IF_ERROR(blocking::Run(*database, write).status());
  TKV_ASSIGN_OR_RETURN(const blocking::Snapshot now, blocking::Read(*database));
  TKV_ASSIGN_OR_RETURN(const auto scanned, now.ScanReverse("a/long/", "a/long0"));
  if (scanned != both_ends) Found("a long scan finds ", Counted(scanned.size(), "pair"));
  TKV_ASSIGN_OR_RETURN(const Pairs read, now.GetMany(keys));
  if (read.size() != both_ends.size()) Found("a long read finds ", Counted(read.size(), "key"));
  return absl::OkStatus();
}

absl::Status CheckCommitAfterBreak(Cluster& cluster) {
  const std::string key = "a/doomed/key";
  const std::shared_ptr<Database> database =
      OpenDatabase(cluster, {.isolation = IsolationLevel::kSerializable});
  const auto create = [&](blocking::Transaction& txn) {
    txn.Put(key, "old");
    return absl::OkStatus();
  };
  TKV_RETURN_IF_ERROR(blocking::Run(*database, create).status());
  TKV_ASSIGN_OR_RETURN(const auto txn, WaitFor(InlineExecutor(), database->Begin()));
  TKV_RETURN_IF_ERROR(WaitFor(InlineExecutor(), txn->Get(key)).status());
  TKV_RETURN_IF_ERROR(DeleteRange(cluster, "a/doomed/", "a/doomed0"));
  txn->Put(cluster.random().OneIn(2) ? key : "z/copy", "copied");
  const auto commit = WaitFor(InlineExecutor(), database->Commit(*txn));
  if (commit.ok())
    Found("a serializable transaction has committed after the deletion of ", key,
          ", which it has read");
  return absl::IsAborted(commit.status()) ? absl::OkStatus() : commit.status();
}

absl::Status CheckSpace(Cluster& cluster) {
  // Each of the two engines may keep a log with the size of its memtable.
  const uint64_t bytes_max = 2 * (kRestBytesMax + cluster.plan().memtable_bytes);
  for (Host* store : cluster.stores()) {
    const sim::SimFileSystem& disk = store->machine().disk();
    if (disk.used_bytes() <= bytes_max) continue;
    std::string files;
    uint64_t manifests = 0;  // Each compaction adds to them, until they reach a limit of their own.
    for (const auto& [path, content] : disk.contents()) {
      files += Concat('\n', content.size(), ' ', path);
      if (absl::StrContains(path, "/MANIFEST-")) manifests += content.size();
    }
    if (disk.used_bytes() - manifests <= bytes_max) continue;
    return Unavailable(store->name(), " uses ", disk.used_bytes(), " bytes:", files);
  }
  return absl::OkStatus();
}

absl::Status CheckWarningOfFullDisk(Cluster& cluster) {
  if (!cluster.HasFullDisk()) return absl::OkStatus();
  const absl::Status findings = RunCtl(cluster, "doctor");
  if (absl::StrContains(findings.message(), "the disk is full")) return absl::OkStatus();
  return Unavailable("the doctor says: ", findings.ok() ? "no problem" : MessageOf(findings));
}

absl::Status CheckLoads(Cluster& cluster) {
  for (Host* store : cluster.stores()) {
    if (cluster.HasReportedLoad(*store, cluster.Now() - std::chrono::seconds(15))) continue;
    return Unavailable(store->name(), " does not report its load");
  }
  return absl::OkStatus();
}

absl::Status CheckSafePoints(Cluster& cluster) {
  ranges::ClusterCaller caller(cluster.OptionsOfClient());
  for (Host* member : cluster.schedulers()) {
    schedulerpb::GetGCSafePointRequest question;
    schedulerpb::GetGCSafePointResponse before;
    const char* const path = "/schedulerpb.Scheduler/GetGCSafePoint";
    TKV_RETURN_IF_ERROR(WaitFor(InlineExecutor(), caller.AskScheduler(path, question, before)));
    etcdserverpb::RangeRequest request;
    request.set_key(scheduler::kEtcdSafePointKey);
    etcdserverpb::RangeResponse response;
    TKV_RETURN_IF_ERROR(
        WaitFor(InlineExecutor(), caller.Send(member->address(), "/etcdserverpb.KV/Range", request,
                                              response, std::chrono::seconds(5))));
    const std::string text = response.kvs().empty() ? "0" : response.kvs(0).value();
    if (uint64_t told = 0; !absl::SimpleAtoi(text, &told) || told < before.safe_point()) {
      Found(member->name(), " tells the safe point ", text, " after ", before.safe_point());
    }
  }
  return absl::OkStatus();
}

absl::Status CheckClockHistory(Cluster& cluster) {
  if (!cluster.plan().mistakes.empty()) return absl::OkStatus();  // They lose its records.
  const std::map<int64_t, Duration> told_times = cluster.answers().told_times();
  const ClientOptions options = cluster.OptionsOfClient();
  TKV_ASSIGN_OR_RETURN(const ctl::Timeline timeline,
                       ctl::ReadTimeline(options, SystemClock(), cluster.newest_timestamp()));
  const Duration allowed = cluster.plan().scheduler_clock_error + std::chrono::seconds(1);
  for (const auto& [told_ms, when] : told_times) {
    const int64_t date_ms = cluster.world().clock().UnixMillis() -
                            (cluster.Now() - when) / std::chrono::milliseconds(1);
    const uint64_t told = static_cast<uint64_t>(told_ms) << kLogicalBits;
    if (std::chrono::milliseconds(told_ms - date_ms) > allowed &&
        ctl::DoubtAboutDate(told, timeline).empty()) {
      Found("the scheduler does not know that ", told, " was ", told_ms - date_ms, " ms ahead");
    }
  }
  return absl::OkStatus();
}

absl::Status CheckReady(const std::vector<Host*>& servers) {
  for (Host* server : servers) {
    if (server->is_up() && server->process().is_ready) continue;
    return Unavailable(server->name(), " is not ready");
  }
  return absl::OkStatus();
}

absl::Status CheckHealth(Cluster& cluster) {
  TKV_RETURN_IF_ERROR(CheckReady(cluster.servers()));
  for (Host* server : cluster.servers()) {
    if (!server->process().is_serving) return Unavailable(server->name(), " is not serving");
  }
  return RunCtl(cluster, "doctor");
}

}  // namespace tinykv::simulation
