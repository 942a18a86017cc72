#include "tests/simulation/run.h"

#include <algorithm>
#include <chrono>
#include <deque>
#include <optional>

#include "common/client/cluster_status.h"
#include "tests/simulation/clients/bank.h"
#include "tests/simulation/clients/mirror.h"
#include "tests/simulation/clients/txn_client.h"
#include "tests/simulation/faults.h"
#include "tests/simulation/goals.h"
#include "tests/simulation/lasting/episodes.h"
#include "tests/simulation/mistakes/mistakes.h"
#include "tests/simulation/operator.h"
#include "tests/simulation/overload.h"
#include "tests/simulation/pauses.h"
#include "tests/simulation/rolling_change.h"
#include "tests/simulation/slow_reports.h"
#include "tests/simulation/slow_syncs.h"

namespace tinykv::simulation {
namespace {

// Run is the script of a simulation. It runs on the operator's machine, which has no faults.
class Run {
 public:
  explicit Run(Cluster& cluster) : cluster_(cluster) {}

  void Play() {
    Insist(cluster_, "start the cluster", [this] { return CheckCopies(cluster_); });
    Insist(cluster_, "get ready", [this] { return CheckReady(cluster_.servers()); });
    if (plan_.overload) return PlayOverload(cluster_);
    if (plan_.has_only_slow_syncs) return PlaySlowSyncs(cluster_);
    if (plan_.has_only_episodes) return PlayEpisodes(cluster_);
    // This kind of backup needs a cluster with one region.
    Reach("copy the first region", [this] { return RunCtl(cluster_, "backup first"); });
    WorkUnderFaults();
    if (plan_.Has(Feature::kUnequalSettings)) FinishRollingChange(cluster_);
    Pairs data = ReadEverything();
    Reach("split the large regions", [&] { return CheckSplits(cluster_, data); });
    Reach("warn of a full disk", [&] { return CheckWarningOfFullDisk(cluster_); });
    for (const Shift& shift : shifts_) {
      const std::string start = shift.prefix() + "table/";
      const std::string end = shift.prefix() + "table0";
      operator_.Delete(start, end);
      data.erase(data.lower_bound(start), data.lower_bound(end));
    }
    Reach("return the space of deleted data", [this] { return FreeSpace(); });
    if (plan_.Has(Feature::kAsyncCommit)) KeepAbandonedCommit(data);
    if (plan_.Has(Feature::kPessimistic)) {
      Reach("store a lock that was handed over",
            [this] { return CheckHandover(cluster_, *OpenDatabase(cluster_)); });
    }
    ReachGoalsWithoutTables();
    if (const auto key = FirstDifference(data, ReadEverything())) {
      Found("key ", Quote(*key), " has changed although no client has written it");
    }
    Reach("commit a transaction", [this] { return WriteInEachShift(); });
    Reach("finish long reads", [this] { return CheckLongReads(cluster_); });
    if (plan_.Has(Feature::kSerializable)) {
      Reach("commit a slow serializable transaction",
            [this] { return CheckNoStarvation(cluster_); });
      Reach("list a reservation", [this] { return CheckListedReservation(cluster_); });
      Reach("write during a long report", [this] { return CheckNoStallInVain(cluster_); });
      Reach("refuse a commit after a break", [this] { return CheckCommitAfterBreak(cluster_); });
    }
    if (plan_.Has(Feature::kPessimistic))
      Reach("lock several busy keys", [this] { return CheckLockOfBusyKeys(cluster_); });
    if (plan_.Has(Feature::kPause)) {
      CheckReadsAtPausedLeaders(cluster_);
      Reach("get healthy after the pauses", [this] { return CheckHealth(cluster_); });
    }
    if (plan_.Has(Feature::kRawKeys))
      Reach("refuse late raw puts", [this] { return CheckLateRawPuts(cluster_); });
    PlayEpisodes(cluster_);
  }

 private:
  void WorkUnderFaults() {
    const Duration end = cluster_.Now() + plan_.busy_time;
    if (plan_.seems_busy) Process::seem_busy_until = end;
    Faults& faults = faults_.emplace(cluster_, end);
    shifts_.emplace_back(cluster_, faults, "a/");
    if (plan_.Has(Feature::kChangeStream)) mirror_.emplace(cluster_, faults);
    if (plan_.Has(Feature::kContinuousBackup)) continuous_.emplace(cluster_, faults);
    OpenBank();
    if (plan_.Has(Feature::kRestore)) {
      operator_.WorkUntil(end - plan_.busy_time * 2 / 3);
      EndShift();
      operator_.Restore(continuous_ ? &*continuous_ : nullptr, [&] {
        shifts_.emplace_back(cluster_, faults, "b/", /*follows_restore=*/true);
        OpenBank();
      });
    }
    operator_.WorkUntil(std::max(end, cluster_.Now() + std::chrono::seconds(1)));
    EndShift();
    Insist(cluster_, "end the faults",
           [&] { return faults.are_over() ? absl::OkStatus() : Unavailable("one goes on"); });
    if (mirror_) mirror_->End();
    if (continuous_) continuous_->End();
  }

  void OpenBank() {
    if (continuous_) banks_.emplace_back(shifts_.back(), *faults_, *continuous_);
  }

  void EndShift() {
    if (continuous_) banks_.back().End();
    shifts_.back().End();
  }

  // Returns the keys of transactions, and after them the raw keys that do not expire.
  Pairs ReadEverything() {
    Pairs data;
    Insist(cluster_, "read all data", [&]() -> absl::Status {
      const std::shared_ptr<Database> database = OpenDatabase(cluster_);
      TKV_ASSIGN_OR_RETURN(const blocking::Snapshot now, blocking::Read(*database));
      TKV_ASSIGN_OR_RETURN(data, ReadRange(now, "", ""));
      const auto client = RawClient::Open(cluster_.OptionsOfClient()).value();
      for (const ColumnFamily family : kAllFamilies) {
        TKV_ASSIGN_OR_RETURN(const Pairs raw, ReadRawKeys(*client, family));
        for (const auto& [key, value] : raw) {
          if (key.find("expiring") == std::string::npos)
            data[Concat("raw ", NameOf(family), ' ', key)] = value;
        }
      }
      return absl::OkStatus();
    });
    return data;
  }

  void Reach(const std::string& goal, absl::FunctionRef<absl::Status()> check) {
    Insist(cluster_, goal, check, /*pause=*/std::chrono::seconds(3));
  }

  // A garbage collection does not know async commit, and rolls back the locks that it finds alive.
  void KeepAbandonedCommit(Pairs& data) {
    const Pairs written = {{"a/abandoned", "first"}, {"z/abandoned", "last"}};
    Reach("keep an abandoned async commit", [&]() -> absl::Status {
      absl::Status committed =
          AbandonCommit(cluster_, {written.begin(), written.end()}, Abandon::kAsyncLocks);
      Thread::Sleep(std::chrono::seconds(2));
      TKV_RETURN_IF_ERROR(RunCtl(cluster_, "gc run --before 1s"));
      return committed;
    });
    data.insert(written.begin(), written.end());
  }

  void ReachGoalsWithoutTables() {
    Reach("remove all locks", [this] {
      TKV_RETURN_IF_ERROR(CollectGarbage());
      return CheckNoLocks(cluster_);
    });
    const Duration late = cluster_.Now() + std::chrono::minutes(3);
    const auto merge = [&] {
      if (cluster_.Now() <= late) return CheckMerges(cluster_);
      // Without automatic collection, the last old versions can keep the regions too large.
      if (plan_.manual_gc) TKV_RETURN_IF_ERROR(FreeSpace());
      // The scheduler counts a region as at least 1 MiB, so a small disk may take no further one.
      for (Host* store : cluster_.stores()) store->disk().SetCapacity(Disk::kUsualBytes);
      return CheckMerges(cluster_);
    };
    if (plan_.Has(Feature::kMerge)) Reach("merge", merge);
    Reach("keep three copies", [this] { return CheckCopies(cluster_); });
    Reach("tell the regions", [this] { return CheckRoutes(cluster_); });
    Reach("remove a lost store", [this] { return RemoveLostStore(); });
    Reach("report the loads", [this] { return CheckLoads(cluster_); });
    Reach("read the safe point", [this] { return CheckSafePoints(cluster_); });
    Reach("read the history of the clocks", [this] { return CheckClockHistory(cluster_); });
    // The command also fails for a lost store.
    if (!plan_.Has(Feature::kLostStore))
      Reach("run check", [this] { return RunCtl(cluster_, "check"); });
    for (const char* command : {"locks", "operator list"}) {
      Reach(Concat("run ", command), [&] { return RunCtl(cluster_, command); });
    }
    Reach("get healthy", [this] { return CheckHealth(cluster_); });
  }

  absl::Status WriteInEachShift() {
    const auto write = [this](blocking::Transaction& txn) {
      for (const Shift& shift : shifts_) txn.Put(shift.prefix() + "last", "written");
      return absl::OkStatus();
    };
    return blocking::Run(*OpenDatabase(cluster_), write).status();
  }

  // The stores do this by themselves, unless they were told to leave it to the operator.
  absl::Status CollectGarbage() {
    return plan_.manual_gc ? RunCtl(cluster_, "gc run --before 1s") : absl::OkStatus();
  }

  absl::Status FreeSpace() {
    TKV_RETURN_IF_ERROR(CollectGarbage());
    // The command also fails for a lost store, but compacts the others.
    RunCtl(cluster_, "compact").IgnoreError();
    return CheckSpace(cluster_);
  }

  absl::Status RemoveLostStore() {
    TKV_ASSIGN_OR_RETURN(const ClusterStatus status, ReadClusterStatus(cluster_.OptionsOfClient()));
    for (const StoreCondition& store : status.stores) {
      if (cluster_.HasStoreAt(store.address)) continue;
      TKV_RETURN_IF_ERROR(RunCtl(cluster_, Concat("store offline ", store.store_id)));
    }
    return absl::OkStatus();
  }

  Cluster& cluster_;
  const Plan& plan_ = cluster_.plan();
  Operator operator_{cluster_};
  std::optional<Faults> faults_;
  std::deque<Shift> shifts_;
  std::optional<Mirror> mirror_;
  std::optional<ContinuousBackup> continuous_;
  std::deque<Bank> banks_;
};

}  // namespace

uint64_t Simulate(const Plan& plan, Coverage& coverage) {
  Cluster& cluster = *std::make_unique<Cluster>(plan, coverage).release();
  bool is_done = false;
  cluster.AddClient("operator", [&] {
    // The events of the world refer to the run until its end.
    plan.mistakes.empty() ? std::make_unique<Run>(cluster).release()->Play()
                          : PlayMistakes(cluster);
    is_done = true;
  });
  if (!cluster.world().RunUntil([&] { return is_done; }, std::chrono::hours(1))) {
    Found("a command of the operator has not ended");
  }
  cluster.Log(Concat("passed after ", cluster.world().events(), " events"));
  return cluster.world().trace().hash();
}

}  // namespace tinykv::simulation
