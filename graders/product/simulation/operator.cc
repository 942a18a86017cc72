#include "graders/product/simulation/operator.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "graders/product/simulation/clients/shift.h"
#include "graders/product/simulation/system/call.h"

namespace tinykv::simulation {
namespace {

constexpr uint64_t kAddedDiskBytes = 4 << 20;

}  // namespace

Operator::Operator(Cluster& cluster) : cluster_(cluster), database_(OpenDatabase(cluster)) {}

void Operator::WorkUntil(Duration end) {
  const Plan& plan = cluster_.plan();
  while (cluster_.Now() < end) {
    Rest(cluster_, std::chrono::seconds(5));
    const uint64_t choice = cluster_.random().Uniform(6);
    if (choice < 2 && plan.Has(Feature::kBackup)) BackUp().IgnoreError();
    if (choice == 2) Diagnose();
    if (choice == 3) RunCtl(cluster_, "gc run --before 3s").IgnoreError();
    if (choice == 4 && cluster_.random().OneIn(3)) RunCtl(cluster_, "compact").IgnoreError();
  }
}

void Operator::Restore(const std::function<void(bool is_early)>& reopen) {
  if (backup_.empty()) Insist(cluster_, "back up", [this] { return BackUp(); });
  Delete("", "");
  Insist(cluster_, "delete the raw keys", [this] { return DeleteRawKeys(); });
  // A restore needs space, so the operator first gets that of the deleted data back.
  Insist(cluster_, "free the disks", [this] {
    if (!cluster_.HasFullDisk()) return absl::OkStatus();
    TKV_RETURN_IF_ERROR(RunCtl(cluster_, "gc run --before 1s"));
    TKV_RETURN_IF_ERROR(RunCtl(cluster_, "compact"));
    return cluster_.HasFullDisk() ? Unavailable("a disk is still full") : absl::OkStatus();
  });

  // New data would make a repeated command refuse, and might use up the space.
  const bool reopens_early =
      !cluster_.random().OneIn(3) && !cluster_.plan().Has(Feature::kFullDisk);
  bool is_open = false;
  const auto observe = cluster_.network().on_success;
  cluster_.network().on_success = [&](const Call& call) {
    observe(call);
    if (reopens_early && call.path().ends_with("/Ingest") && !std::exchange(is_open, true))
      reopen(true);
  };
  std::string command = "restore " + backup_;
  Insist(cluster_, "restore a backup", [&] {
    const Duration began = cluster_.Now();
    absl::Status status = RunCtl(cluster_, std::exchange(command, "restore --resume " + backup_));
    if (status.ok()) cluster_.Note(Feature::kRestore, began);
    // The backup of full disks may not fit into the same ones.
    if (!status.ok() && cluster_.HasFullDisk()) {
      for (Host* store : std::vector(cluster_.stores())) {
        store->disk().SetCapacity(store->disk().space().capacity + kAddedDiskBytes);
      }
    }
    return status;
  });
  cluster_.network().on_success = observe;
  if (!is_open) reopen(false);

  Insist(cluster_, "read the restored data", [this]() -> absl::Status {
    TKV_ASSIGN_OR_RETURN(const blocking::Snapshot now, blocking::Read(*database_));
    TKV_ASSIGN_OR_RETURN(const Pairs restored, ReadRange(now, "a/", "a0"));
    const std::optional<std::string> key = FirstDifference(restored, backed_up_);
    if (key) Found("the restore of ", backup_, " differs from its snapshot at key ", Quote(*key));
    return absl::OkStatus();
  });
}

void Operator::Delete(const std::string& start, const std::string& end) {
  Insist(cluster_, Concat("delete the keys from ", Quote(start)),
         [&] { return TryToDelete(start, end); });
  // An attempt that has timed out may still be running.
  const auto deletes = [](const Call& call) { return call.path().ends_with("Range"); };
  Insist(cluster_, "see all deletions end", [&] {
    return cluster_.network().HasOpenCall(deletes) ? Unavailable("one is running")
                                                   : absl::OkStatus();
  });
}

absl::Status Operator::BackUp() {
  const Duration began = cluster_.Now();
  TKV_ASSIGN_OR_RETURN(const blocking::Snapshot now, blocking::Read(*database_));
  const std::string folder = Concat("/dev/null/backup-", ++attempts_);
  TKV_RETURN_IF_ERROR(RunCtl(cluster_, Concat("backup --to ", folder, " --at ", now.timestamp())));
  cluster_.Note(Feature::kBackup, began);
  if (!RunCtl(cluster_, "verify-backup " + folder).ok()) Found(folder, " is damaged");
  TKV_ASSIGN_OR_RETURN(backed_up_, ReadRange(now, "a/", "a0"));
  backup_ = folder;
  return absl::OkStatus();
}

// The doctor must notice a server that is down during the whole command.
void Operator::Diagnose() {
  std::vector<std::pair<const Host*, size_t>> down;
  for (Host* server : cluster_.servers()) {
    // The cluster may not know a new store yet.
    if (!server->is_up() && server->node() <= cluster_.plan().stores + cluster_.plan().schedulers) {
      down.emplace_back(server, server->starts());
    }
  }
  if (!RunCtl(cluster_, "doctor").ok()) return;
  for (const auto& [server, starts] : down) {
    if (server->starts() == starts)
      Found("the doctor finds no problem, but ", server->name(), " is down");
  }
}

absl::Status Operator::TryToDelete(const std::string& start, const std::string& end) {
  const bool has_ranges = cluster_.plan().Has(Feature::kRangeDeletion);
  if (has_ranges && cluster_.random().OneIn(2)) return DeleteRange(cluster_, start, end);
  for (bool is_empty = false; !is_empty;) {
    const auto commit = blocking::Run(*database_, [&](blocking::Transaction& txn) {
      TKV_ASSIGN_OR_RETURN(const auto pairs, txn.Scan(start, end, /*limit=*/500));
      for (const KeyValue& pair : pairs) txn.Delete(pair.key);
      is_empty = pairs.empty();
      return absl::OkStatus();
    });
    TKV_RETURN_IF_ERROR(commit.status());
  }
  return absl::OkStatus();
}

absl::Status Operator::DeleteRawKeys() {
  const std::unique_ptr<RawClient> client = RawClient::Open(cluster_.OptionsOfClient()).value();
  TKV_ASSIGN_OR_RETURN(const Pairs pairs, ReadRawKeys(*client));
  for (const auto& [key, value] : pairs) TKV_RETURN_IF_ERROR(client->Delete(key));
  return absl::OkStatus();
}

}  // namespace tinykv::simulation
